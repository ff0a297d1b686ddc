//go:build interop

package interop

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

// TestDoctorDuringRestarts restarts each node of a Kafka cluster in turn, and keeps asking the doctor, which must never
// name a cause. The injector asks at only one moment of a restart.
func TestDoctorDuringRestarts(t *testing.T) {
	testlevel.RequireUnlessSet(t, testlevel.Release, "doctor.dir")
	if *doctorDir == "" {
		t.Skip("needs -doctor.dir")
	}
	_, err := quorate() // building it later would prolong a stop
	require.NoError(t, err)
	classes := archiveClasses(t)
	for _, shape := range [][2]int{{3, 0}, {1, 2}, {3, 1}} {
		name := fmt.Sprintf("%d-controllers-%d-brokers", shape[0], shape[1])
		t.Run(name, func(t *testing.T) {
			c := newTarget(t, filepath.Join(*doctorDir, name), *doctorSeed, "-XX:SharedArchiveFile="+classes)
			c.build(shape[0], shape[1], false)
			c.run(c.members...)
			newWorkload(c)
			for _, m := range c.members {
				require.NoError(t, m.process.Process.Signal(syscall.SIGTERM))
				c.assertNoCause(m, c.savedInput())
				require.NoError(t, m.process.WaitWithin(waitTimeout))
				m.settings["log.retention.hours"] = "200"
				c.launch(m)
				eventually(t, "the doctor finds nothing wrong", func() bool {
					defer time.Sleep(300 * time.Millisecond)
					healthy := c.assertNoCause(m, append(c.liveInput(), c.savedInput()...))
					c.assertNoCause(m, c.savedInput())
					c.assertNoCause(m, []string{filepath.Join(c.dir, "console")})
					return healthy && c.logged(m, "Kafka Server started") == m.starts
				})
			}
		})
	}
}

// assertNoCause asks the doctor while a node restarts, and reports whether it finds nothing wrong.
func (c *target) assertNoCause(m *member, input []string) bool {
	program, err := quorate()
	require.NoError(c, err)
	out, _ := exec.Command(program, append([]string{"doctor", "-json"}, input...)...).Output() // the exit code repeats the verdict
	var report struct {
		Verdict  string
		Findings []struct {
			Summary  string
			Evidence []struct{ Text string }
		}
	}
	require.NoError(c, json.Unmarshal(out, &report))
	assert.Empty(c, report.Findings, "at %s, while node %d restarts, from %s", time.Now().Format(time.StampMilli), m.id, input)
	return report.Verdict == "healthy"
}
