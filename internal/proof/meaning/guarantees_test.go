package meaning

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/catalogue"
	"github.com/quorate/quorate/spec/kraft/models"
	"github.com/quorate/quorate/spec/kraft/system"
)

// onStepsInScope shows the first steps of each model that the proof covers. out is zero if a step sends nothing.
func onStepsInScope(t *testing.T, show func(c *kraft.Ctx, old, now *Replica, got, out *Msg)) {
	newSpy(t).show = show
	for i := range models.Models {
		if m := &models.Models[i]; !m.Deep && excusedIn(m) == nil && !t.Failed() {
			_, err := catalogue.Subject(system.NewSystem(m, system.Variant{})).Run(checker.Options{
				Workers: 1, MaxDistinct: testlevel.Pick[uint64](200, 200, 20_000), KeepGoing: true, SkipValidation: true,
			})
			require.NoError(t, err, m.Name)
		}
	}
}

// [History] holds at first, when both histories are empty. So it always holds if a step extends g.Exposed just as the model's
// AdvanceHighWatermark extends its own, from each history that covers the replica's high watermark.
func TestHistoryIsThatOfTheModel(t *testing.T) {
	grown := 0
	onStepsInScope(t, func(c *kraft.Ctx, old, now *Replica, got, out *Msg) {
		var exposes Log
		actor, _ := Actor(old, now)
		Explain(func(action string, args ...any) {
			if action == "AdvanceHighWatermark" {
				exposes = args[0].(Log)
			}
		}, ConstantsOf(c), &actor, now, got, out)

		ahead := now.Log
		ahead.Append(kraft.Run{Count: 1, Epoch: now.Election.Epoch + 1})
		for end := max(old.HighWatermark, 0); end <= ahead.End() && !t.Failed(); end++ {
			g := kraft.Ghost{Exposed: upTo(ahead, end)}
			want := g.Exposed
			if exposes.End() > end {
				want, grown = exposes, grown+1
			}
			if kraft.Concerns(old, now) {
				g.Note(c.Quorum(), []*Replica{now}, old, now)
			}
			if !g.Exposed.SameAs(&want) {
				t.Errorf("after %s, the history has %v, and the model %v", c.Action, g.Exposed.Runs(), want.Runs())
			}
		}
	})
	assert.Greater(t, grown, 20)
}

func TestHelpersHoldInModels(t *testing.T) {
	transfers := 0
	onStepsInScope(t, func(c *kraft.Ctx, _, now *Replica, _, out *Msg) {
		if now.Fetching.Snapshot.End > 0 {
			transfers++
		}
		if name := kraft.BrokenHelper(now, out); name != "" && !t.Failed() {
			t.Errorf("%s breaks %s: %+v sends %+v", c.Action, name, now, out)
		}
	})
	assert.Positive(t, transfers)
	assert.Equal(t, "helpOfMessages", kraft.BrokenHelper(&Replica{}, &Msg{Kind: kraft.BeginQuorumEpoch}))
}
