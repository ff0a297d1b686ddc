package programs

import (
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestWatchdog(t *testing.T) {
	verdict := func(script string, cpuLimit time.Duration, done chan struct{}) error {
		child := exec.Command("/bin/sh", "-c", script)
		input, err := child.StdinPipe()
		require.NoError(t, err)
		defer input.Close()
		require.NoError(t, child.Start())
		defer child.Wait()
		defer child.Process.Kill()
		return watch(child.Process.Pid, cpuLimit, time.Millisecond, done)
	}
	require.ErrorIs(t, verdict("read line", time.Hour, nil), errBlocked)
	require.ErrorIs(t, verdict("while :; do :; done", 2*clockTick, nil), errSpins)

	// A process that gets no CPU has no verdict, however long that lasts.
	done := make(chan struct{})
	time.AfterFunc(20*sleepingPolls*time.Millisecond, func() { close(done) })
	require.NoError(t, verdict("kill -STOP $$", time.Hour, done))
}
