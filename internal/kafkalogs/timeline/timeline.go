package timeline

// This file has the history of a quorum, as its logs show it.

import (
	"time"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
)

// Timeline is the history of a quorum according to the lines that its nodes log by default.
type Timeline struct {
	// From and To are the times of the first and the last entry, or zero if entries have none. In logs
	// without dates, times are in the year 1970.
	From time.Time `json:"from,omitzero"`
	To   time.Time `json:"to,omitzero"`
	// Voters are the voters that the logs name, and Nodes the nodes that wrote the logs.
	Voters []int32 `json:"voters"`
	Nodes  []int32 `json:"nodes"`
	// Elections are the epochs that began, in order.
	Elections []Election `json:"elections"`
	// Leaderless are the periods without a leader.
	Leaderless []Leaderless `json:"leaderless"`
	// Leader is the leader at the end of the logs. It is -1 if there is no leader or the logs do not show one.
	Leader int32 `json:"leader"`
	// Signs are all symptoms in order, including every ERROR line.
	Signs []Symptom `json:"signs"`
	// Recurring are the other messages that carry an error and repeat until the end of their node's log. In a
	// short excerpt, they need not repeat.
	Recurring []Symptom `json:"recurring,omitempty"`
	// Findings are the causes that still hold at the end, the likely root cause first.
	Findings []Finding `json:"findings"`
	// First is the first symptom of Findings[0] or, without findings, of the first outage. It is nil
	// if nothing went wrong.
	First *Symptom `json:"first,omitempty"`
	// Unread lists the files that have no log entry, although they were named explicitly or are named like logs.
	Unread []string `json:"unread,omitempty"`
	// Truncated reports whether events before From were dropped, because there were more than MaxFacts.
	Truncated bool `json:"truncated,omitempty"`
	// Logs are the files that have entries.
	Logs []string `json:"-"`
	// Entries counts the entries of all logs.
	Entries int `json:"-"`
	// States holds the state of each node at the end of its log, and Conditions those of brokers, directories,
	// partitions and a migration.
	States     map[int32]*NodeState `json:"-"`
	Conditions []Condition          `json:"-"`
	// Rivals is nil unless two processes with one node id lead at the end of their logs.
	Rivals *Rivals `json:"-"`
	// Warnings are the messages below ERROR that carry an error, since their node's last start, whether or not they
	// repeat.
	Warnings []Symptom `json:"-"`
	// Complaints are the latest errors of Kafka, its start scripts and the JVM, with all their exceptions.
	Complaints []Complaint `json:"-"`

	roles bool // some line shows a role
}

// Finding is a cause with its evidence and the next step.
type Finding = diagnosis.Finding

// Empty reports whether the logs have no line about a quorum and no error.
func (a *Timeline) Empty() bool { return len(a.Voters)+len(a.Elections)+len(a.Signs) == 0 && !a.roles }

// Election describes the election for one epoch, according to the logs.
type Election struct {
	Epoch int32 `json:"epoch"`
	// At is the time at which the first node entered the epoch.
	At time.Time `json:"at,omitzero"`
	// Candidates are the nodes that ran for election. Granted and Refused are the nodes that logged granting or
	// refusing a vote to another node.
	Candidates []int32 `json:"candidates"`
	Granted    []int32 `json:"granted,omitempty"`
	Refused    []int32 `json:"refused,omitempty"`
	// Leader is the winner, or -1, and Led the time at which it began to lead.
	Leader int32     `json:"leader"`
	Led    time.Time `json:"led,omitzero"`

	order int // position of the result among all facts
}

// Leaderless is a period without a leader.
type Leaderless struct {
	From time.Time `json:"from,omitzero"`
	To   time.Time `json:"to,omitzero"`
	// Start and End report whether the period includes the start or the end of the logs.
	Start bool `json:"start,omitempty"`
	End   bool `json:"end,omitempty"`
	// PreVotes counts the rounds of pre-votes in the period (KIP-996). A node that gets no majority of pre-votes
	// does not become a candidate, so no epoch begins.
	PreVotes int `json:"preVotes,omitempty"`

	from, to int // positions among all facts
}

// Long returns the duration of the period.
func (l *Leaderless) Long() time.Duration { return l.To.Sub(l.From) }

// Kind is the kind of a symptom.
type Kind string

// Kinds of symptoms.
const (
	Started     Kind = "started"
	Stopped     Kind = "stopped"            // on request
	Killed      Kind = "killed"             // at the last line before another start; for kraftd, at that start
	Resigned    Kind = "resigned"           // as leader
	Stood       Kind = "stood for election" // only in Timeline.First
	Unheard     Kind = "leader not heard"   // a follower's fetch timeout expired
	Unfollowed  Kind = "majority not heard" // a leader resigned for lack of fetches
	Unreachable Kind = "node not reached"   // Text gives the reason
	Refused     Kind = "refused"            // by another node
	Fault       Kind = "fault"              // any other error
	Reported    Kind = "reported"           // a problem that is logged below ERROR
	Waiting     Kind = "waiting"            // for the high watermark, which only a leader can give
)

// Symptom is a log line about something other than roles or votes. Repeated lines form one symptom.
type Symptom struct {
	At    time.Time `json:"at,omitzero"`
	Node  int32     `json:"node"` // -1 if unknown
	Kind  Kind      `json:"kind"`
	Epoch int32     `json:"epoch,omitempty"`
	Peer  int32     `json:"peer"` // -1 if there is none, or only its address is known
	Text  string    `json:"text,omitempty"`
	// Exception is the exception that was logged with the line, followed by its root cause.
	Exception string `json:"exception,omitempty"`
	// Cause is the cause that the symptom indicates, if known.
	Cause diagnosis.Cause `json:"cause,omitempty"`
	// Fatal reports whether the symptom ends the process. Ongoing reports whether it still holds at the end of the
	// logs.
	Fatal   bool `json:"fatal,omitempty"`
	Ongoing bool `json:"ongoing,omitempty"`
	// Count is the number of lines, and Last is the time of the last line.
	Count int       `json:"count"`
	Last  time.Time `json:"last,omitzero"`
	File  string    `json:"file"`
	Line  int64     `json:"line"`

	order int // position among all facts, since logs may have no times
	// address is where the node tried to reach the peer.
	address string
}

// Address returns the host and the port at which the node tried to reach the peer, or empty strings.
func (s *Symptom) Address() (host, port string) { return splitAddress(s.address) }
