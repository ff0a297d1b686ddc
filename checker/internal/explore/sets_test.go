package explore

import (
	"context"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/report"
)

// counters is a System whose processes count up to a limit, and may send one message on each of their connections. No message is
// delivered or lost. The ghost counts the messages. Its hooks let a test add properties and mistakes.
type counters struct {
	info  contract.Info
	limit uint16
	// peers is the number of messages that each process sends.
	peers uint8

	step    func(p *counter, next *contract.Step[counter, greeting])
	outline func(p *counter, of contract.Sight) counter
	one     func(p *counter, sent uint8) bool
	pair    func(a, b *counter) bool
	observe func(v *contract.View[counter]) bool
}

type (
	counter struct {
		Count      uint16
		Name, Sent uint8
	}
	greeting struct{ From, To uint8 }
)

func newCounters(processes int, limit uint16) *counters {
	return &counters{limit: limit, info: contract.Info{
		Name: "counters", Actions: []string{"Count", "Send"}, Processes: strings.Split("ABCDEFG", "")[:processes], Sets: true, AnyInFlight: true,
		Properties: []contract.Property{{Name: "OfStates"}, {Name: "OfSteps", Kind: contract.Always}},
	}}
}

func (s *counters) Info() *contract.Info { return &s.info }

func (s *counters) Init(yield func([]counter, []greeting, uint8)) {
	all := make([]counter, len(s.info.Processes))
	for i := range all {
		all[i].Name = uint8(i)
	}
	yield(all, nil, 0)
}

func (s *counters) Local(p *counter, _ contract.Budget, out *contract.Steps[counter, greeting]) {
	if p.Count < s.limit {
		step := out.Add()
		step.Next = counter{p.Count + 1, p.Name, p.Sent}
		if s.step != nil {
			s.step(p, step)
		}
	}
	if p.Sent < s.peers {
		step := out.Add()
		step.Instance.Action, step.Next, step.Observe = 1, counter{p.Count, p.Name, p.Sent + 1}, true
		step.Sends[0], step.SendN = greeting{p.Name, (p.Name + p.Sent + 1) % uint8(len(s.info.Processes))}, 1
	}
}

func (*counters) Deliver(*counter, *greeting, *contract.Steps[counter, greeting]) {}
func (*counters) Network(*greeting, *contract.Fates[greeting])                    {}

func (*counters) Route(m *greeting) contract.Route {
	return contract.Route{Dst: m.To, Conn: 1 + uint16(m.From)<<4 + uint16(m.To)}
}

func (s *counters) Outline(p *counter, of contract.Sight) counter {
	if s.outline != nil {
		return s.outline(p, of)
	}
	return *p
}

func (s *counters) Observe(sent *uint8, v *contract.View[counter]) contract.Props {
	*sent += v.P[v.Actor].Sent - v.Old.Sent
	return contract.Props(2).If(s.observe != nil && s.observe(v))
}

func (s *counters) CheckOne(p *counter, sent *uint8) contract.Props {
	return contract.Props(1).If(s.one != nil && s.one(p, *sent))
}

func (s *counters) CheckPair(a, b *counter) contract.Props {
	return contract.Props(1).If(s.pair != nil && s.pair(a, b))
}

func (*counters) DescribeProcess(p *counter) []contract.Field {
	return []contract.Field{{Path: "count", Value: fmt.Sprint(p.Count)}}
}

func (*counters) DescribeMessage(m *greeting) string                 { return fmt.Sprint(m.From, " to ", m.To) }
func (*counters) DescribeGhost(*uint8) []contract.Field              { return nil }
func (*counters) Env([]*counter, []*greeting, *uint8) map[string]any { return nil }

// symmetricCounters declares that all processes are interchangeable.
type symmetricCounters struct{ *counters }

func (symmetricCounters) Interchangeable() [][]uint8 { return [][]uint8{{0, 1}} }

func (symmetricCounters) PermuteProcess(perm contract.Perm, p *counter) counter {
	return counter{p.Count, perm[p.Name], p.Sent}
}

func (symmetricCounters) PermuteMessage(perm contract.Perm, m *greeting) greeting {
	return greeting{perm[m.From], perm[m.To]}
}

func (symmetricCounters) PermuteGhost(_ contract.Perm, sent *uint8) uint8 { return *sent }

// beyondWalks is a count that no random walk reaches, and that few of the states which are drawn from the sets have.
const beyondWalks = 3 * walkLength

func withoutCount(p *counter, _ contract.Sight) counter { return counter{Name: p.Name, Sent: p.Sent} }

func TestSetsCountMoreStatesThanCouldBeListed(t *testing.T) {
	s := newCounters(6, 39)
	s.outline = withoutCount
	r, err := Run(Interned(s), Options{})
	require.NoError(t, err)
	assert.Equal(t, report.Holds, r.Status)
	assert.EqualValues(t, 40*40*40*40*40*40, r.Distinct)
	assert.EqualValues(t, 1, r.Stuck)
	assert.Len(t, r.StuckTrace, 6*39+1)
	assert.Positive(t, r.Samples.Walked*r.Samples.Drawn)
	assert.Zero(t, r.Generated+r.Widest+uint64(r.Depth))
}

func TestSetsStopCountingAt64Bits(t *testing.T) {
	s := newCounters(7, 600)
	s.outline = withoutCount
	s.step = func(p *counter, step *contract.Step[counter, greeting]) { step.Next.Count %= s.limit }
	r, err := Run(Interned(s), Options{})
	require.NoError(t, err)
	assert.EqualValues(t, uint64(math.MaxUint64), r.Distinct)
	var text strings.Builder
	require.NoError(t, r.WriteText(&text))
	assert.Contains(t, text.String(), "at least 18,446,744,073,709,551,615 distinct states")
}

func TestCounterexampleWithMoreMessagesThanATupleHolds(t *testing.T) {
	const messages = contract.MaxMessages + 3
	for _, bySets := range []bool{true, false} {
		s := newCounters(4, 0)
		s.info.Sets, s.peers, s.one = bySets, 3, func(_ *counter, sent uint8) bool { return sent == messages }
		r, err := Run(Interned(s), Options{})
		require.NoError(t, err)
		require.Len(t, r.Violations, 1)
		trace := r.Violations[0].Trace
		require.Len(t, trace, messages+1)
		assert.Equal(t, messages, strings.Count(report.StateText(trace[messages].Fields), "in flight"))
	}
}

func TestSetsCheckEachProcessAndEachPair(t *testing.T) {
	const processes = 4
	for first := range uint8(processes) {
		for second := first; second < processes; second++ {
			s := newCounters(processes, 2)
			if first == second {
				s.one = func(p *counter, _ uint8) bool { return p.Name == first && p.Count == 2 }
			} else {
				s.pair = func(a, b *counter) bool {
					return *a == counter{Name: first, Count: 2} && *b == counter{Name: second, Count: 1}
				}
			}
			r, err := Run(Interned(s), Options{SkipValidation: true})
			require.NoError(t, err)
			assert.True(t, r.Caught(), "processes %d and %d", first, second)
		}
	}
}

func TestSetsCheckAProcessWithEachGhost(t *testing.T) {
	s := newCounters(2, 0)
	s.peers = 1
	// A has this state from the beginning, when the ghost is still 0.
	s.one = func(p *counter, sent uint8) bool { return *p == counter{} && sent == 1 }
	r, err := Run(Interned(s), Options{SkipValidation: true})
	require.NoError(t, err)
	assert.True(t, r.Caught())
}

// returningCounters lets A leave the key of its initial state, and return to it with a count.
type returningCounters struct{ *counters }

func (returningCounters) Local(p *counter, _ contract.Budget, out *contract.Steps[counter, greeting]) {
	if p.Name == 0 && p.Count == 0 {
		step := out.Add()
		step.Next, step.Observe = counter{Count: uint16(p.Sent), Sent: 1 - p.Sent}, true
	}
}

func TestSetsCheckALaterVisitOfAKey(t *testing.T) {
	s := newCounters(2, 0)
	s.outline = func(p *counter, of contract.Sight) counter {
		if of == contract.SightChecked {
			return *p
		}
		return withoutCount(p, of)
	}
	s.one = func(p *counter, _ uint8) bool { return p.Count == 1 }
	r, err := Run(Interned(returningCounters{s}), Options{SkipValidation: true})
	require.NoError(t, err)
	assert.True(t, r.Caught())
}

func TestSetsRefuseAnOutlineThatHidesAViolation(t *testing.T) {
	observeAll := func(_ *counter, step *contract.Step[counter, greeting]) { step.Observe = true }
	for name, mistake := range map[string]func(*counters){
		"CheckOne": func(s *counters) { s.one = func(p *counter, _ uint8) bool { return p.Count == beyondWalks } },
		"CheckPair": func(s *counters) {
			s.pair = func(a, b *counter) bool { return a.Count == beyondWalks-7 && b.Count == beyondWalks }
		},
		"Observe, of the actor": func(s *counters) {
			s.step, s.observe = observeAll, func(v *contract.View[counter]) bool { return v.Old.Count == beyondWalks }
		},
		"Observe, of two processes": func(s *counters) {
			s.peers, s.observe = 1, func(v *contract.View[counter]) bool { return v.P[0].Count > v.P[1].Count+beyondWalks/2 }
		},
		"Observe, of another process": func(s *counters) {
			s.peers, s.observe = 1, func(v *contract.View[counter]) bool { return v.P[1-v.Actor].Count == beyondWalks }
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newCounters(2, beyondWalks+1)
			if s.outline = withoutCount; name == "Observe, of the actor" {
				s.info.Processes = s.info.Processes[:1]
			}
			mistake(s)
			_, err := Run(Interned(s), Options{})
			method, _, _ := strings.Cut(name, ",")
			assert.ErrorContains(t, err, method+" reads a field that Outline leaves out")
		})
	}
}

func TestSetsBeginAgainAtALateObserve(t *testing.T) {
	s := newCounters(2, beyondWalks)
	s.outline = func(p *counter, _ contract.Sight) counter {
		return counter{Name: p.Name, Count: p.Count - p.Count%beyondWalks}
	}
	s.step = func(_ *counter, step *contract.Step[counter, greeting]) {
		step.Observe = step.Next.Count == beyondWalks
	}
	s.observe = func(v *contract.View[counter]) bool { return v.P[1-v.Actor].Count == beyondWalks }
	r, err := Run(Interned(s), Options{})
	require.NoError(t, err)
	require.Len(t, r.Violations, 1)
	assert.Len(t, r.Violations[0].Trace, 2*beyondWalks+1)
}

func TestSetsRefuseAFalseSymmetry(t *testing.T) {
	s := newCounters(2, 3)
	s.peers = 1
	s.step = func(p *counter, step *contract.Step[counter, greeting]) { step.Next.Count += 10 * uint16(p.Name) }
	_, err := Run(Interned(symmetricCounters{s}), Options{Symmetry: true})
	assert.ErrorContains(t, err, "symmetr")
}

// markedCounters begins with only one of the two states that its symmetry exchanges.
type markedCounters struct{ symmetricCounters }

func (markedCounters) Init(yield func([]counter, []greeting, uint8)) {
	yield([]counter{{Count: 1}, {Name: 1}}, nil, 0)
}

func TestSetsRefuseAnAsymmetricInitialState(t *testing.T) {
	_, err := Run(Interned(markedCounters{symmetricCounters{newCounters(2, 3)}}), Options{Symmetry: true})
	assert.ErrorContains(t, err, "an initial state is not initial")
}

func TestSetsLeaveOutALongPathToAStuckState(t *testing.T) {
	r, err := Run(Interned(newCounters(1, 5000)), Options{})
	require.NoError(t, err)
	assert.Equal(t, []any{report.Holds, uint64(1), 0}, []any{r.Status, r.Stuck, len(r.StuckTrace)})
}

// The phases after the last step make no nodes, and must still notice the end of the context.
func TestSetsCanBeCanceledInEachPhase(t *testing.T) {
	const limit = 2000
	for phase, hooks := range map[string]func(s *counters, cancel func()){
		"invariants": func(s *counters, cancel func()) {
			s.pair = func(a, _ *counter) bool {
				if a.Count > beyondWalks {
					cancel()
				}
				require.Less(t, a.Count, uint16(limit))
				return false
			}
		},
		"outlines": func(s *counters, cancel func()) {
			s.outline, s.pair = withoutCount, func(a, b *counter) bool {
				if b.Count > beyondWalks {
					cancel()
				}
				require.Less(t, b.Count, uint16(limit))
				return false
			}
		},
		"counterexample": func(s *counters, cancel func()) {
			s.one = func(p *counter, _ uint8) bool {
				if p.Count == limit && p.Name == 1 {
					cancel()
				}
				return p.Count == limit-1
			}
		},
	} {
		ctx, cancel := context.WithCancel(t.Context())
		s := newCounters(2, limit)
		hooks(s, cancel)
		r, err := Run(Interned(s), Options{Context: ctx})
		require.NoError(t, err, phase)
		assert.Equal(t, []any{report.Limit, "canceled", "open"}, []any{r.Status, r.LimitedBy, r.Properties[0].Verdict}, phase)
	}
}

func TestSetsLocateAPanic(t *testing.T) {
	s := newCounters(1, beyondWalks+1)
	s.step = func(p *counter, _ *contract.Step[counter, greeting]) {
		if p.Count == beyondWalks {
			panic("too far")
		}
	}
	_, err := Run(Interned(s), Options{})
	assert.ErrorContains(t, err, "too far")
	assert.ErrorContains(t, err, "sets_test.go")
	assert.ErrorContains(t, err, fmt.Sprint("A: count ", beyondWalks))
}

// large returns a System with a key for each of its four billion states.
func large() Spec[Tuple] {
	s := newCounters(2, math.MaxUint16)
	s.peers = 1
	return Interned(s)
}

func TestSetsEndAtTheirLimits(t *testing.T) {
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	for limit, opt := range map[string]Options{"memory": {Mem: 4 << 20}, "states": {MaxDistinct: 100}, "canceled": {Context: canceled}} {
		r, err := Run(large(), opt)
		require.NoError(t, err)
		assert.Equal(t, []any{report.Limit, limit, "open"}, []any{r.Status, r.LimitedBy, r.Properties[0].Verdict})
		assert.Nil(t, r.Samples)
	}
}

// cancelingWriter ends a search at its first line of progress.
type cancelingWriter struct {
	line   string
	cancel func()
}

func (w *cancelingWriter) Write(line []byte) (int, error) {
	w.line = string(line)
	w.cancel()
	return len(line), nil
}

func TestSetsShowProgress(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	progress := &cancelingWriter{cancel: cancel}
	_, err := Run(large(), Options{Context: ctx, Progress: progress, ProgressEvery: time.Millisecond})
	require.NoError(t, err)
	assert.Regexp(t, `^counters, by sets: \S+ states in .* sets, of which .* await a visit`, progress.line)
}

func TestSetsNameTheOptionsThatTheyRefuse(t *testing.T) {
	for name, opt := range map[string]Options{
		"-max-depth": {MaxDepth: 3}, "-order": {Order: report.DepthFirst}, "-counterexamples": {Counterexamples: 2},
		"-projected": {Projected: true}, "-explain": {Explain: true}, "-coverage": {Coverage: true}, "-fingerprint-bits": {FingerprintBits: 96},
		"-checkpoint": {Checkpoint: "x"}, "-resume": {Resume: "x"}, "-dir": {Dir: "x"}, "-parents": {ParentsOnDisk: true},
		"ranks": {Cluster: &rank{}}, "declares no symmetry": {Symmetry: true},
	} {
		_, err := Run(Interned(newCounters(2, 1)), opt)
		assert.ErrorContains(t, err, name)
	}
	s := newCounters(2, 1)
	s.info.AnyInFlight = false
	_, err := Run(Flat(s), Options{})
	assert.ErrorContains(t, err, "Interned")

	s.info.AnyInFlight, s.info.Sets = true, false
	_, err = Run(Interned(s), Options{Checkpoint: t.TempDir()})
	assert.ErrorContains(t, err, "checkpoints")
}
