package traces

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/internal/step"
	"github.com/stretchr/testify/require"
)

// Voter sets in a trace are compared with the specification: the added or removed voter, the contents of a
// KRaftVoters record, and the current set.
func TestVotersAreCompared(t *testing.T) {
	first := func(list [][]event.Event, is func(e *event.Event) bool) *event.Event {
		for _, events := range list {
			for i := range events {
				if is(&events[i]) {
					return &events[i]
				}
			}
		}
		t.Fatal("no such event")
		return nil
	}
	added := func(e *event.Event) bool { return e.Action == "AddVoter" }
	degradedRun := func(nodes []event.Node) []event.Node { return slices.Clone(nodes[1:]) }
	for _, c := range []struct {
		name  string
		is    func(e *event.Event) bool
		alter func(e *event.Event)
		says  string
	}{
		{"another is added", added, func(e *event.Event) { e.Args.Voter = &event.Node{ID: e.State.Voters[0].ID, Dir: "dir"} }, "NotInVoterSet"},
		{"nobody is added", added, func(e *event.Event) { e.Args.Voter = nil }, "args.voter: specification a voter, trace none"},
		{"the record lacks a voter", added, func(e *event.Event) { e.Log.Appended[0].Voters = degradedRun(e.Log.Appended[0].Voters) }, "log.appended"},
		{"the set in force lacks a voter", added, func(e *event.Event) { e.State.Voters = degradedRun(e.State.Voters) }, "state.voters"},
		{"a fetched record lacks a voter", func(e *event.Event) bool {
			return e.Action == "HandleFetchResponse" && e.Log != nil && step.HasVoters(e.Log.Appended) && e.Log.Truncated < 0
		}, func(e *event.Event) {
			for i := range e.Recv.Records {
				if r := &e.Recv.Records[i]; r.Kind == event.KRaftVoters {
					r.Voters = degradedRun(r.Voters)
				}
			}
		}, ".records: specification"},
		{"a restart reads another set", func(e *event.Event) bool { return e.Action == "Restart" && e.Inc > 1 && len(e.State.Voters) > 1 },
			func(e *event.Event) { e.State.Voters = degradedRun(e.State.Voters) }, "state.voters"},
	} {
		t.Run(c.name, func(t *testing.T) {
			list := read(t, generate(4, changing, 3000, false))
			c.alter(first(list, c.is))
			res, err := Validate(events(list), Options{Run: changing})
			require.NoError(t, err)
			require.Equal(t, Rejected, res.Verdict)
			require.Contains(t, res.Rejection.Text(), c.says)
		})
	}
}

func events(list [][]event.Event) (inputs []Input) {
	for _, events := range list {
		inputs = append(inputs, Events("node", events))
	}
	return inputs
}

// Voters in a static run, nodes outside the run, and a node that returns with another directory are reported as
// malformed.
func TestInvalidVoters(t *testing.T) {
	static := *changing
	static.KRaftVersion = 0
	two := *changing
	two.KRaftVersion = 2
	nodes := []RunNode{{ID: 1, Dir: "other"}}
	elsewhere := *changing
	elsewhere.Nodes = nodes
	for _, c := range []struct {
		name  string
		run   *Run
		alter func(e *event.Event)
		says  string
	}{
		{"static", &static, func(*event.Event) {}, "static (kraftVersion 0)"},
		{"version 2", &two, func(*event.Event) {}, "kraftVersion 2: want 0 or 1"},
		{"another directory than said", &elsewhere, func(*event.Event) {}, `has directory "dir", but the run's description has "other"`},
		{"another directory than before", changing, func(e *event.Event) { e.State.Voters[0].Dir = "new" }, "a new directory is a new replica, which needs its own id for validation"},
		{"a stranger", changing, func(e *event.Event) { e.State.Voters[0].ID = 99 }, "state.voters: node 99 is not in the run"},
		{"a strange subject", changing, func(e *event.Event) { e.Args.Voter = &event.Node{ID: 99} }, "args.voter: node 99 is not in the run"},
		{"a record without voters", changing, func(e *event.Event) {
			e.Log = &event.LogChange{Truncated: -1, Appended: []event.Run{{Epoch: 1, Kind: event.KRaftVoters, Count: 1}}}
		}, "1 KRaftVoters records with 0 voters"},
	} {
		t.Run(c.name, func(t *testing.T) {
			list := read(t, generate(4, changing, 300, false))
			c.alter(&list[0][0])
			_, err := Validate(events(list), Options{Run: c.run})
			require.ErrorContains(t, err, c.says)
		})
	}
}

// A copy of an event shares no memory with the original.
func TestCopyEvent(t *testing.T) {
	made := func() *event.Event {
		return &event.Event{Args: event.Args{Voter: &event.Node{ID: 1}}, Send: []event.Message{{Records: []event.Run{{Voters: []event.Node{{ID: 1}}}}}}}
	}
	e := made()
	c := copyEvent(e)
	require.Equal(t, e, c)
	c.Args.Voter.ID, c.Send[0].Records[0].Voters[0].ID = 2, 2
	require.Equal(t, made(), e)
}

// Kafka's observers refuse pre-votes once they have fetched. That refusal is tolerated, but a refusal by a follower
// that has not fetched is not.
func TestObserverRefuses(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	refusing := func(refuses func(*kraft.Replica) bool) (tolerated, rejected int) {
		for seed := uint64(80); seed < 120; seed++ { // an observer receives a pre-vote request in only a few of these runs
			g := newGenerator(seed, changing)
			clean := g.ctx.Rules.MayGrant
			g.ctx.Rules.MayGrant = func(c *kraft.Ctx, r *kraft.Replica, m *kraft.Msg) bool { return clean(c, r, m) && !refuses(r) }
			res, err := Validate(g.walk(3000), Options{Run: changing})
			require.NoError(t, err)
			tolerated += res.Stats.Tolerated[ObserverRefuses]
			if res.Verdict != Accepted {
				rejected++
			}
		}
		return tolerated, rejected
	}
	tolerated, rejected := refusing(func(r *kraft.Replica) bool { return r.HasFetched })
	require.Zero(t, rejected)
	require.Positive(t, tolerated)
	_, rejected = refusing(func(r *kraft.Replica) bool { return r.Role == kraft.Follower })
	require.Positive(t, rejected)
}

// The only recorded node never leads, and sees another voter leave.
func TestRemovedVoterIsMissing(t *testing.T) {
	checked := 0
	for seed := range uint64(20) {
		own := read(t, generate(seed, changing, 1500, false))[0]
		end := slices.IndexFunc(own, func(e event.Event) bool {
			return e.State.Role == "Leader" || len(e.State.Voters) == 2
		})
		if end < 0 || own[end].State.Role == "Leader" {
			continue
		}
		run := *changing
		run.Unlogged = &Unlogged{Nodes: []int32{2, 3, 4, 5}}
		res, err := Validate(events([][]event.Event{own[:end+1]}), Options{Run: &run})
		require.NoError(t, err)
		require.Nil(t, res.Rejection)
		require.Subset(t, res.Stats.MissingVoters, []int32{2, 3})
		checked++
	}
	require.Positive(t, checked)
}
