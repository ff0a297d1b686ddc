package replicated

import (
	"runtime"
	"testing"
	"time"
	"weak"

	"github.com/stretchr/testify/require"
)

func TestFirstStateEndsWithItsMachine(t *testing.T) {
	type machine struct{ StateMachine }
	first := &savedState{snapshot: make([]byte, 1<<20)}
	kept := weak.Make(first)
	noteUsed(new(machine), first)
	require.Eventually(t, func() bool {
		runtime.GC()
		return kept.Value() == nil
	}, 10*time.Second, 10*time.Millisecond, "no later Open may be needed to release it")
}
