package defects

import (
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/checksteps"
	"github.com/quorate/quorate/internal/shared/overlay"
	"github.com/quorate/quorate/internal/shared/planted"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// publishedFaults are modelled on published bugs and warnings. They were listed before the simulation got its histories and rushes.
var publishedFaults = []planted.Fault{
	{Name: "read-before-own-commit", What: "a new leader serves a read before it has committed a record (Ongaro 2014, 6.4)", Edits: []planted.Edit{
		in("reads.go", "r.nextRound() <= r.now && r.hw != UnknownOffset:", "r.nextRound() <= r.now:"),
		in("reads.go", "\tr.assert(r.hw > r.lead.epochStart, \"started a read before a record of the epoch was committed\")\n", ""),
		in("reads.go", "\t\trs.offset = r.hw\n", "\t\trs.offset = max(r.hw, r.highestHW)\n"),
	}},
	{Name: "leader-counts-unflushed", What: "a leader counts its unflushed records (Ongaro 2014, 10.2.1)", Edits: []planted.Edit{
		in("commit.go", "\thw := majorityOffset(l.scratch)\n", "\tif r.self >= 0 {\n\t\tl.scratch[r.self] = r.log.end\n\t}\n\thw := majorityOffset(l.scratch)\n"),
	}},
	{Name: "query-before-apply", What: "a query does not wait for the machine (etcd issue 741)", Edits: []planted.Edit{
		edit("impl/replicated/queries.go", "n.node.WaitApplied(ctx, offset))", "n.node.WaitApplied(ctx, min(offset, 0)))"),
	}},
	{Name: "corrupt-as-torn", What: "a complete but corrupt last batch is cut like a torn write (Alagappan et al. 2018)", Edits: []planted.Edit{
		edit("impl/internal/lastrun/lastrun.go", "case tail.Whole:", "case false:"),
	}},
	{Name: "lost-vote-ignored", What: "a node that has lost its vote starts without one (Alagappan et al. 2018)", Edits: []planted.Edit{
		edit("impl/internal/lastrun/lastrun.go", "if r.isNew || r.Election != nil {", "if true {"),
	}},
	{Name: "patch-too-short", What: "a repair takes a log for whole that ends too early (Alagappan et al. 2018)", Edits: []planted.Edit{
		edit("impl/recovery/repair.go", "if !candidate.contains(r.end) || ", "if len(candidate.batches) == 0 || "),
		edit("impl/recovery/repair.go", ".endingAt(r.end.end)", ""),
	}},
	{Name: "bootstrap-twice", What: "a later leader writes the bootstrap records again (KIP-1170)", Edits: []planted.Edit{
		activation("\tif version > 0 {\n", "\tif version > 0 && open {\n"),
	}},
	{Name: "foreign-fetch", What: "a Fetch of another cluster is served (KAFKA-10817)", Edits: []planted.Edit{
		edit("impl/wire/request.go", "r := kmsg.NewFetchRequest()\n\tr.Version = version\n\tif err := r.ReadFrom(b); err != nil {\n\t\treturn 0, err\n\t}\n\tif c.foreignCluster(req, r.ClusterID) {",
			"r := kmsg.NewFetchRequest()\n\tr.Version = version\n\tif err := r.ReadFrom(b); err != nil {\n\t\treturn 0, err\n\t}\n\tif c.foreignCluster(req, r.ClusterID) && false {"),
	}},
	{Name: "snapshot-merged", What: "a controller adds a snapshot to its state, instead of replacing that (KIP-630)", Edits: []planted.Edit{
		edit("impl/internal/controller/state.go", "\ts.image, s.log, s.last = m, log,",
			"\tif s.image.Version() > 0 {\n\t\tfor record := range m.All() {\n\t\t\ts.image.Replay(record, r.ID().End-1)\n\t\t}\n\t\tm = s.image\n\t}\n"+
				"\ts.image, s.log, s.last = m, log,"),
	}},
	{Name: "snapshot-without-sessions", What: "a snapshot omits the clients' sessions (Ongaro 2014, 6.3)", Edits: []planted.Edit{
		edit("impl/replicated/internal/session/snapshot.go", "for e := t.byUse.Front(); e != nil; e = e.Next() {\n\t\ts := e.Value.(*session)\n\t\tparts",
			"for e := t.byUse.Front(); false; e = e.Next() {\n\t\ts := e.Value.(*session)\n\t\tparts"),
	}},
	{Name: "answer-before-commit", What: "the controller answers before its records are committed (KIP-631)", Edits: []planted.Edit{
		edit("impl/internal/controller/pipeline.go", "\t\tgo p.write(r)\n\t}\n\treturn x.done\n", "\t\tgo p.write(r)\n\t}\n\tearly := make(chan error, 1)\n\tearly <- nil\n\treturn early\n"),
	}},
	{Name: "deposed-keeps-changes", What: "a deposed controller keeps its uncommitted changes (KIP-631)", Edits: []planted.Edit{
		edit("impl/internal/controller/pipeline.go", "\t\t\tr.failed = notWritten(err)\n",
			"\t\t\tp.c.state.mu.Lock()\n\t\t\tfor _, batch := range merge(group) {\n\t\t\t\tfor _, b := range batch {\n\t\t\t\t\tp.c.state.replay(b, p.c.state.last)\n\t\t\t\t}\n\t\t\t}\n"+
				"\t\t\tp.c.state.mu.Unlock()\n\t\t\tr.failed = notWritten(err)\n"),
	}},
}

func withSwitches(t *testing.T, list []planted.Fault) overlay.Files {
	files, err := planted.Switched(root(t), prepare(list...)...)
	require.NoError(t, err)
	return files
}

// simulator is the path of a tracegen that has defects behind switches.
type simulator string

func buildSimulator(t *testing.T, files overlay.Files) simulator {
	return simulator(planted.Build(t, "cmd/tracegen", files))
}

// run simulates one seed with a defect. It returns the run's failure, or "", and the CPU time.
func (s simulator) run(t *testing.T, defect string, damage bool, seed int) (failure string, cpu time.Duration) {
	args := []string{"sim", "-programs", "all", "-check", "-exact=false", "-shrink", "0", "-seeds", fmt.Sprint(seed), "-out", t.TempDir()}
	if damage {
		args = append(args, "-damage", "-ticks", "15000")
	}
	run := exec.Command(string(s), args...)
	run.Env = append(os.Environ(), planted.Switch+"="+defect)
	output, err := run.CombinedOutput()
	if err != nil {
		require.Equal(t, 1, run.ProcessState.ExitCode(), "%s", output)
		failure, _, _ = strings.Cut(string(output), "\nfiles: ")
	}
	return failure, run.ProcessState.UserTime() + run.ProcessState.SystemTime()
}

// seedsOfCheck returns the number of ordinary runs and of damage trials in make check.
func seedsOfCheck(t *testing.T) (ordinary, damage int) {
	steps, err := checksteps.OfImplementation(root(t))
	require.NoError(t, err)
	seeds := map[string]int{}
	for _, s := range steps {
		if _, rest, ok := strings.Cut(s.Command, " -seeds 1-"); ok {
			seeds[s.Name], err = strconv.Atoi(strings.Fields(rest)[0])
			require.NoError(t, err)
		}
	}
	ordinary, damage = seeds["programs"], seeds["damage"]
	require.Positive(t, min(ordinary, damage))
	return ordinary, damage
}

// TestPublishedFaults reports for each fault whether the runs of make check find it, or else a minute of further ones.
func TestPublishedFaults(t *testing.T) {
	testlevel.Require(t, testlevel.Release)
	tracegen := buildSimulator(t, withSwitches(t, publishedFaults))
	ordinary, trials := seedsOfCheck(t)
	var missedByCheck []string
	for _, d := range publishedFaults {
		t.Run(d.Name, func(t *testing.T) {
			var used time.Duration
			isFound := func(where string, damage bool, seed int) bool {
				failure, cpu := tracegen.run(t, d.Name, damage, seed)
				if used += cpu; failure != "" {
					isNamed := strings.Contains(failure, "trace check of") || strings.Contains(failure, "history check of")
					t.Logf("found by %s in %.0f CPU s; named by the specification or porcupine: %t\n%.300s", where, used.Seconds(), isNamed, failure)
				}
				return failure != ""
			}
			for seed := 1; seed <= max(ordinary, trials); seed++ {
				if seed <= ordinary && isFound("make check", false, seed) || seed <= trials && isFound("make check", true, seed) {
					return
				}
			}
			missedByCheck = append(missedByCheck, d.Name)
			for seed := 101; used < time.Minute; seed++ {
				if isFound("the campaign", false, seed) || isFound("the campaign", true, seed) {
					return
				}
			}
			if d.Name == "corrupt-as-torn" {
				t.Skip("missed, as internal/conformance/README.md says")
			}
			t.Errorf("no run fails, although %s", d.What)
		})
	}
	require.LessOrEqual(t, len(missedByCheck), 5, "make check finds fewer than internal/conformance/README.md says, and misses %v", missedByCheck)
}
