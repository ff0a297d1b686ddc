package main

import "github.com/quorate/quorate/checker/command"

// help holds the KRaft-specific additions to the help of each command.
var help = map[string]command.Help{
	"": {About: `Check a change of the protocol: quorate check visits every reachable state of small
  models, and shows a short counterexample to each violated property.
Validate a recorded run: quorate trace check compares each step of the nodes with the
  specification, and quorate history check tests that the clients saw a linearizable log.
Measure fetches and commits: in a clone, run go test -run '^$' -bench Overview ./bench`},
	"check": {About: `. Then remove each guard and effect
in turn, to find those that no property depends on.
In a working copy that differs from the release, the plain command judges the edit instead.
It runs the proof and the models, and ends with PROVED (0), HARMFUL (1) or OPEN (3).`, Example: `  quorate check
  quorate check -module election
  quorate check -mutate KAFKA-12619 -format html -o counterexample.html
  quorate check -model flush -drop-guard SendFetch.LogFlushed
  quorate check -model 'figure8*,election' -report junit -o report.xml
  quorate check -model election -set epochs=3 -set in-flight=1
  quorate check -file docs/models/election.toml
  quorate check -model flush -mutate KAFKA-10533 -counterexamples 3
  quorate check -model reads -witness ReadServed
  quorate check -model figure8 -mutate KAFKA-12619 -explain
  quorate check -model commit -why LeaveResigned
  quorate check -model four-epochs -workers 2 -progress -profile cpu`},
	"live": {About: `: for example, that a leader is
eventually elected, that followers catch up, and that appends, bootstrap, cluster-id
discovery and kafkasql checkpoints complete.`, Example: `  quorate live
  quorate live -model live-prevote
  quorate live -mutate etcd-8243
  quorate live -model live-kafkasql-t -mutate damaged-counts-as-recent
  quorate live -mutate KAFKA-15489 -format html -o bug.html`},
	"find": {About: `KRaft models define replicas (id, role, epoch, leader, voted, hw, end, lastEpoch,
flushed, epochStart, reading, log), messages (kind, response, from, to, epoch, error,
preVote, granted, offset, diverging, records, late), and the record counts exposed and
chosen. A predicate can also use the last step: its action and process, a value before
it (was.exposed), and changed("A.role"), or changed("role") for any replica. If a model
performs a whole exchange in one step, action and process are those of its first part.`, Example: `  quorate find 'any(replicas, .role == "Follower" && .voted not in ["", .leader, .id])'
  quorate find -model commit 'any(replicas, .role == "Leader" && .hw > 1)'
  quorate find -model election 'count(replicas, .role == "Candidate") > 1'
  quorate find -model truncation 'any(messages, .diverging)'
  quorate find -model figure8 'action == "BecomeLeader" and process == "A" then action == "BecomeLeader" and process == "C"'
  quorate find -model divergence 'exposed == 1 then changed("log") while never changed("epoch")'
  quorate find -model commit 'eventually(chosen == 1) and never(was.exposed < exposed)'`},
	"diff": {About: "Without -fields it compares\nepoch, leader, voted, log and highWatermark.", Example: `  quorate diff -model four base drop=BecomeLeader.HasMajority
  quorate diff -model figure8 base mutation=KAFKA-12619 -format html -o difference.html
  quorate diff -model vote-restart base mutation=vote-forgotten+on=B
  quorate diff -model commit records=1 records=2 -count
  quorate diff -model upgrade pre-vote=none pre-vote=all -fields epoch,leader,voted
  quorate diff -model commit base drop=SendFetch.LogFlushed -fields log,flushed -actions BecomeLeader`},
	"why": {About: `Models of the module election report every guard and bound that disables a step. Those
of bootstrap, clusterid and kafkasql report the steps that a single guard disables. The
other modules have no named guards.`, Example: `  quorate why -model commit Resign
  quorate why -model vote-restart BecomeLeader
  quorate why -model commit BecomeLeader -at 'any(replicas, .role == "Candidate")'
  quorate why -model figure8 Append -at 'exposed == 1 then changed("log")'
  quorate why -model figure8 -mutate KAFKA-12619 BecomeLeader -step 12`},
	"simulate": {Example: `  quorate simulate -model unbounded -mutate KAFKA-12619
  quorate simulate -model four-epochs -seconds 60
  quorate simulate -model crashes -swarm -seconds 60 -seed 7
  quorate simulate -model figure8 -mutate KAFKA-12619
  quorate simulate -model figure8 -mutate KAFKA-12619 -format html -o bug.html
  quorate simulate -model figure8 -seed 1 -behaviour 812
  quorate simulate -model flush -weight Crash=0.1 -weight Drop=0 -behaviours 10000`},
	"graph": {Example: `  quorate graph -model 2pc3 | dot -Tsvg > 2pc3.svg
  quorate graph -model single -format json > single.json`},
	"replay": {Example: `  quorate check -mutate KAFKA-12619 -format itf -o bug.itf.json
  quorate replay bug.itf.json -model figure8 -mutate KAFKA-12619
  quorate replay bug.itf.json -model figure8
  quorate replay bug.itf.json -model figure8 -vars A,C -format html -o bug.html`},
	"models": {Example: `  quorate models
  quorate models figure8
  quorate models -all`},
	"bugs": {Example: `  quorate bugs
  quorate bugs -list
  quorate bugs show KAFKA-12619`},
	"bugs show": {Example: `  quorate bugs show KAFKA-12619
  quorate bugs show KAFKA-12619 -format html -o KAFKA-12619.html`},
}
