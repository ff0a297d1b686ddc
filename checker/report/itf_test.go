package report_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/ask"
	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/internal/sample"
	"github.com/quorate/quorate/checker/report"
)

func itfOf(t *testing.T, b report.Behaviour) string {
	t.Helper()
	var out bytes.Buffer
	require.NoError(t, b.WriteITF(&out))
	return out.String()
}

// A written trace reads back as the same states and is accepted, with both engines.
func TestITFRoundTrip(t *testing.T) {
	seeds := uint64(20)
	if testing.Short() {
		seeds = 4
	}
	for _, sys := range []*sample.Relay{
		busyRelay(),
		{Processes: 2, InFlight: 2, MaxSeq: 3, Immediate: true, Budgets: [4]uint8{0, 1, 0, 0}},
	} {
		for seed := range seeds {
			b := report.Behaviour{Title: "relay", Processes: sys.Info().Processes, Trace: walk(explore.Interned(sys), 30, seed)}
			text := itfOf(t, b)
			f, err := report.ReadITF(strings.NewReader(text))
			require.NoError(t, err)
			require.Len(t, f.States, len(b.Trace))
			for i, s := range b.Trace {
				said := map[string]string{}
				for _, x := range f.States[i] {
					said[x.Path] = x.Value
				}
				network, _ := report.MessagesOf(report.NetworkPart, s.Fields)
				assert.ElementsMatch(t, network, f.Network[i])
				for _, x := range s.Fields {
					if !strings.HasPrefix(x.Path, "network.") {
						assert.Equal(t, x.Value, said[x.Path], "state %d, %s", i, x.Path)
					}
				}
			}
			for _, r := range []*ask.Replayed{replayed(t, explore.Interned(sys), text), replayed(t, explore.Flat(sys), text)} {
				require.True(t, r.Accepted, "seed %d: %+v", seed, r.Rejection)
				require.Len(t, r.Trace, len(b.Trace))
				for i := range b.Trace {
					assert.Equal(t, b.Trace[i].Fields, r.Trace[i].Fields)
				}
			}
		}
	}
}

func replayed[S any](t *testing.T, spec explore.Spec[S], text string) *ask.Replayed {
	t.Helper()
	f, err := report.ReadITF(strings.NewReader(text))
	require.NoError(t, err)
	r, err := ask.Replay(t.Context(), spec, f, 10_000)
	require.NoError(t, err)
	return r
}
