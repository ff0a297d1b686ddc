package explore

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/report"
)

// inBothEngines runs a test with each mistake, by sets and by listing the states.
func inBothEngines(t *testing.T, mistakes map[string]func(*counters), test func(t *testing.T, method string, s *counters)) {
	for method, mistake := range mistakes {
		for _, bySets := range []bool{false, true} {
			t.Run(fmt.Sprint(method, ", sets ", bySets), func(t *testing.T) {
				s := newCounters(2, 150)
				s.info.Sets, s.info.AnyInFlight = bySets, bySets
				s.step = func(_ *counter, step *contract.Step[counter, greeting]) { step.Observe = true }
				mistake(s)
				test(t, method, s)
			})
		}
	}
}

// Each mistake matters in one late state of 22,801.
func TestBothEnginesRefuseAWrongOutline(t *testing.T) {
	inBothEngines(t, map[string]func(*counters){
		"CheckOne":  func(s *counters) { s.one = func(p *counter, _ uint8) bool { return p.Count == 149 } },
		"CheckPair": func(s *counters) { s.pair = func(a, b *counter) bool { return a.Count == 143 && b.Count == 131 } },
		"Observe": func(s *counters) {
			s.observe = func(v *contract.View[counter]) bool { return v.P[1-v.Actor].Count == 149 }
		},
	}, func(t *testing.T, method string, s *counters) {
		s.outline = withoutCount
		_, err := Run(Interned(s), Options{Workers: 2})
		assert.ErrorContains(t, err, method+" reads a field that Outline leaves out")
	})
}

// twins declares the processes of counters interchangeable.
type twins struct{ *counters }

func (twins) Interchangeable() [][]uint8 { return [][]uint8{{0, 1}} }
func (twins) PermuteProcess(p contract.Perm, c *counter) counter {
	return counter{c.Count, p[c.Name], c.Sent}
}
func (twins) PermuteMessage(p contract.Perm, m *greeting) greeting {
	return greeting{p[m.From], p[m.To]}
}
func (twins) PermuteGhost(_ contract.Perm, sent *uint8) uint8 { return *sent }

// The search visits only one of the two arrangements, so each property is tried for both.
func TestBothEnginesNoticeAPropertyOfOneProcess(t *testing.T) {
	for name := range uint8(2) {
		is := func(p, other *counter) bool { return p.Name == name && p.Count == 143 && other.Count == 131 }
		inBothEngines(t, map[string]func(*counters){
			"CheckOne": func(s *counters) {
				s.limit = 1
				s.one = func(p *counter, _ uint8) bool { return p.Name == name && p.Count == 1 }
			},
			"CheckPair": func(s *counters) { s.pair = func(a, b *counter) bool { return is(a, b) || is(b, a) } },
			"Observe": func(s *counters) {
				s.observe = func(v *contract.View[counter]) bool { return is(v.P[v.Actor], v.P[1-v.Actor]) }
			},
		}, func(t *testing.T, _ string, s *counters) {
			if r, err := Run(Interned(twins{s}), Options{Symmetry: true}); err != nil {
				assert.ErrorContains(t, err, "invalid symmetry")
			} else {
				assert.Equal(t, report.Violated, r.Status)
			}
		})
	}
}

func TestRememberedGoal(t *testing.T) {
	search := func(from contract.Source) (*report.Result, error) {
		s := newCounters(2, 20)
		s.info.Sets, s.info.Sources = false, map[string]contract.Source{"name": from}
		spec := Erase(Interned(s))
		return Search(spec, Options{Workers: 1}, Remembered(spec, []string{"name"}, func(state State) contract.Props {
			return contract.Props(1).If(spec.Describe(state)[0].Value == "19")
		}))
	}
	r, err := search(contract.FromProcesses)
	require.NoError(t, err)
	assert.Len(t, r.Witness, 20)
	// The race detector makes a sync.Pool drop every fourth cache. A search that loses it at the goal has no wrong answer to refuse.
	for try := 0; try < 20 && err == nil; try++ {
		_, err = search(contract.FromGhost)
	}
	assert.ErrorContains(t, err, "Info.Sources does not give")
}
