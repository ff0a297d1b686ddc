//go:build interop

package interop

// This file records the cases on which the doctor is scored: real Kafka clusters, each with one random change.
// Recording takes long and scoring does not, so TestInjectScore reads the cases from -doctor.dir in a
// run of its own.

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

// injection is the ground truth of one seed: what was changed, and whether that broke the cluster.
type injection struct {
	Cluster string
	Node    int
	// Kind is "process", "link", "setting", "file", "request" or "procedure", and Change describes the change.
	Kind, Change string
	// Broken is what the injector or else the client found wrong at the end, or empty.
	Broken string
	// Causes count as naming a request. InProgress is set if the doctor is asked in the middle of routine work.
	Causes     []string
	InProgress bool
}

var (
	injectSeeds      = flag.Int("doctor.seeds", 60, "number of seeds for TestInject, from -doctor.seed")
	injectProcedures = flag.Int("doctor.procedures", 4, "every Nth seed of TestInject retires a broker or migrates to kraftd; 0 for none")
)

// TestInject makes one random change to a Kafka cluster for each seed. It saves the truth, the files, and the doctor's
// answers while the cluster still runs. It skips seeds that are already recorded.
func TestInject(t *testing.T) {
	testlevel.RequireUnlessSet(t, testlevel.Release, "doctor.dir")
	if *doctorDir == "" {
		t.Skip("needs -doctor.dir")
	}
	program, err := quorate()
	require.NoError(t, err)
	classes := archiveClasses(t)
	for seed := *doctorSeed; seed < *doctorSeed+*injectSeeds; seed++ {
		dir := filepath.Join(*doctorDir, fmt.Sprint("seed-", seed))
		if _, err := os.Stat(filepath.Join(dir, "truth.json")); err == nil {
			continue
		}
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			c := newTarget(t, dir, seed, "-XX:SharedArchiveFile="+classes)
			var client *workload
			var truth injection
			if every := *injectProcedures; every > 0 && seed%every == 0 {
				client, truth = c.followProcedure(seed / every)
			} else {
				c.start()
				client = newWorkload(c)
				if c.IntN(5) < 2 {
					truth = client.administer()
				} else {
					truth = c.inject()
				}
			}
			if !truth.InProgress {
				client.judge(&truth)
			}
			live := append([]string{"doctor", "-json"}, c.liveInput()...)
			for name, args := range map[string][]string{"live": live, "all": slices.Concat(live, c.savedInput())} {
				out, _ := exec.Command(program, args...).Output() // the exit code repeats the verdict
				require.NoError(t, os.WriteFile(filepath.Join(dir, name+".json"), out, 0o644))
			}
			c.freeze()
			text, err := json.Marshal(truth)
			require.NoError(t, err)
			require.NoError(t, os.WriteFile(filepath.Join(dir, "truth.json"), text, 0o644))
		})
	}
}

// judge waits for a change to take effect, and records whether the cluster is broken.
func (w *workload) judge(truth *injection) {
	time.Sleep(12 * time.Second)
	err := w.check()
	for _, m := range w.members {
		if !m.process.Running() {
			truth.Broken = fmt.Sprintf("node %d is not running", m.id)
		}
	}
	if err != nil && truth.Broken == "" { // a busy machine can delay one check
		if err := w.check(); err != nil {
			truth.Broken = err.Error()
		}
	}
}
