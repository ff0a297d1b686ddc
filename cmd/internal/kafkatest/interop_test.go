//go:build interop

package kafkatest

import (
	"errors"
	"flag"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/cmd/internal/campaign"
	"github.com/quorate/quorate/internal/kafkajars"
)

var kafkaBuilds = flag.String("kafka", "latest", "the builds to test, separated by commas")

// eachBuild runs a test with each build, mixed with the named others.
func eachBuild(t *testing.T, test func(*testing.T, Environment), with ...string) {
	for name := range strings.SplitSeq(*kafkaBuilds, ",") {
		t.Run(name[strings.LastIndexAny(name, `/\`)+1:], func(t *testing.T) {
			var e Environment
			for _, name := range append([]string{name}, with...) {
				software, err := Prepare(t.Context(), name, os.Stderr)
				if _, missing := errors.AsType[*kafkajars.MissingError](err); missing {
					t.Skip(err)
				}
				require.NoError(t, err)
				e.Software = append(e.Software, software)
			}
			test(t, e)
		})
	}
}

func openLab(t *testing.T, e Environment) *Lab {
	lab, end, err := e.Open(t.Context())
	require.NoError(t, err)
	t.Cleanup(func() { end() })
	return lab
}

// Each bug's script shows it in exactly the releases that are listed for it, and shows nothing new.
func TestBugsOnKafka(t *testing.T) {
	eachBuild(t, func(t *testing.T, e Environment) {
		lab := openLab(t, e)
		for _, bug := range Bugs {
			script, err := ParseScript(bug.Script())
			require.NoError(t, err, bug.Name)
			o, err := lab.Play(script)
			require.NoError(t, err)
			assert.Equal(t, bug.In(lab.Releases()), o.Shows(bug.Name) != nil, "%s in %s", bug.Name, lab.Releases())
			assert.False(t, o.HasNew(), "%s in %s: %v", bug.Name, lab.Releases(), o.Findings)
		}
	})
}

// Two JVMs, one of which writes logs and runs one schedule at a time, produce the same messages.
func TestSameRunInTwoJVMs(t *testing.T) {
	eachBuild(t, func(t *testing.T, e Environment) {
		digests := map[int]uint64{}
		c := Campaign{Environment: e, Workers: 1, Seeds: campaign.SeedsOf([][2]uint64{{1, 10}}, func() bool { return false })}
		c.Each = func(seed int, o *Outcome, _ *Summary) { digests[seed] = o.Digest }
		_, err := c.Run(t.Context())
		require.NoError(t, err)
		require.Len(t, digests, 10)
		lab := openLab(t, e)
		lab.Logs = t.TempDir()
		for seed, want := range digests {
			o, err := lab.Random(seed)
			require.NoError(t, err)
			assert.Equal(t, want, o.Digest, "seed %d", seed)
			o, err = lab.Play(o.Script)
			require.NoError(t, err)
			assert.Equal(t, want, o.Digest, "the script of seed %d", seed)
		}
	}, "quorate")
}
