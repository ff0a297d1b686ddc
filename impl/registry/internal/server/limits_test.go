//go:build linux

package server_test

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/sr"
)

// Registering and comparing enums of 60,001 symbols takes less than 256 MiB and 5 s of CPU time.
func TestLargeEnum(t *testing.T) {
	const child = "REGISTRY_TEST_LIMITS"
	if os.Getenv(child) == "" {
		cmd := exec.Command(os.Args[0], "-test.run=^TestLargeEnum$")
		cmd.Env = append(os.Environ(), "GOGC=100", child+"=1")
		out, err := cmd.Output()
		require.NoError(t, err, string(out))
		_, text, _ := strings.Cut(string(out), "VmHWM:")
		peak, used := 0, cmd.ProcessState.UserTime()+cmd.ProcessState.SystemTime()
		_, err = fmt.Sscan(text, &peak)
		require.NoError(t, err)
		t.Logf("%d MiB, %v of a processor", peak>>10, used)
		require.Less(t, peak, 256<<10, "KiB")
		require.Less(t, used, 5*time.Second)
		return
	}
	var symbols strings.Builder
	for i := range 60_000 {
		fmt.Fprintf(&symbols, `"S%d",`, i)
	}
	c := quorum(t, 1, nil)[0].client
	register := func(last string) error {
		_, err := c.RegisterSchema(t.Context(), "s", sr.Schema{Schema: `{"type":"enum","name":"E","symbols":[` + symbols.String() + last + `]}`}, -1, -1)
		return err
	}
	require.NoError(t, register(`"A"`))
	require.NoError(t, register(`"A","B"`))
	require.ErrorContains(t, register(`"B"`), "incompatible")
	status, err := os.ReadFile("/proc/self/status")
	require.NoError(t, err)
	fmt.Print(string(status))
}
