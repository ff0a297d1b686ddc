package explore_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/models"
)

// WithLinks never omits a state in which the network has a free slot, so it changes no verdict.
func TestReductionKeepsStatesWithFreeSlot(t *testing.T) {
	if testing.Short() {
		t.Skip("skipped in short mode; other tests cover the engines under the race detector")
	}
	for _, name := range []string{"commit", "vote-restart"} {
		t.Run(name, func(t *testing.T) {
			m, ok := models.ModelNamed(name)
			require.True(t, ok)
			variants := []kraft.Variant{{}}
			for i := range models.Mutations {
				if mutation := &models.Mutations[i]; mutation.Model == name {
					variants = append(variants, kraft.Variant{Mutation: mutation})
				}
			}
			for _, v := range variants {
				whole := explore.ReachOf(kraft.NewSystem(m, v), explore.WholeSearch)
				part := explore.ReachOf(kraft.NewSystem(m, v), explore.WithLinks)
				assert.LessOrEqual(t, part.States, whole.States)
				part.States = whole.States
				assert.Equal(t, whole, part)
			}
		})
	}
}

// BenchmarkReduction measures the factor by which each reduction shrinks the state space, and how many states with
// a free network slot it loses.
//
//	go test -run '^$' -bench Reduction -benchtime 1x ./checker/internal/explore
func BenchmarkReduction(b *testing.B) {
	for i := range models.Models {
		m := &models.Models[i]
		if pin, ok := m.Pin(); !ok || pin.Distinct > 600_000 {
			continue
		}
		b.Run(m.Name, func(b *testing.B) {
			for range b.N {
				whole := explore.ReachOf(kraft.NewSystem(m, kraft.Variant{}), explore.WholeSearch)
				b.ReportMetric(float64(whole.States), "states")
				for mode, name := range map[int]string{explore.OnlyReceivers: "receivers", explore.WithLinks: "links", explore.DropUseless: "useless"} {
					part := explore.ReachOf(kraft.NewSystem(m, kraft.Variant{}), mode)
					b.ReportMetric(float64(whole.States)/float64(part.States), "x-"+name)
					if mode != explore.DropUseless {
						b.ReportMetric(float64(whole.WithFreeSlot)-float64(part.WithFreeSlot), "lost-"+name)
					}
				}
			}
		})
	}
}
