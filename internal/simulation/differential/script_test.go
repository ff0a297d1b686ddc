package differential

import (
	"flag"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/traces/metadatalog"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var scripts = flag.Uint64("scripts", 2, "the number of scripts for each profile in TestScriptsLeaveValidLogs")

// TestScriptsLeaveValidLogs sends scripted requests to kraftd, some of them late, and checks its log against the
// specification. Unlike a comparison with Kafka, it goes on after an intended difference.
func TestScriptsLeaveValidLogs(t *testing.T) {
	bag := slices.Concat(subjects[0][:7], subjects[1], subjects[1], subjects[2], []string{"startBroker", "enableFeatures"})
	for _, p := range Profiles {
		if !slices.Contains([]string{"default", "tuned", "3.3"}, p.Name) {
			continue
		}
		t.Run(p.Name, func(t *testing.T) {
			addr := loopback.Addr(t)
			dir, _ := start(t, 1, []string{addr}, p, p.Settings())
			side, err := Open(p, addr, dir, false)
			require.NoError(t, err)
			defer side.Close()
			for seed := range *scripts {
				side.reset()
				r := rand.New(rand.NewPCG(seed, 0))
				var waiting []kmsg.Request
				for range 400 {
					waiting = append(waiting, Requests(Step{bag[r.IntN(len(bag))], r.Uint64()}, side.m, side.next)...)
					for len(waiting) > 0 && r.IntN(5) > 0 {
						side.exchangeWithHeartbeats(call{q: waiting[0]}) // an invalid request may close the connection
						side.tail()
						waiting = waiting[1:]
					}
				}
			}
			report, err := metadatalog.Check(dir)
			require.NoError(t, err)
			var text strings.Builder
			require.NoError(t, report.WriteText(&text))
			require.True(t, report.Accepted(), text.String())
			require.Greater(t, int(report.Records), 50*int(*scripts))
			t.Logf("%d records were checked", report.Records)
		})
	}
}
