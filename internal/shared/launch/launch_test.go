package launch

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const roleVariable = "LAUNCH_TEST_ROLE"

func child(role string) *exec.Cmd {
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), roleVariable+"="+role)
	return cmd
}

func TestMain(m *testing.M) {
	switch os.Getenv(roleVariable) {
	case "":
		os.Exit(m.Run())
	case "fail":
		fmt.Print("out ")
		fmt.Fprint(os.Stderr, "err ")
		os.Exit(3)
	case "parent":
		cmd := child("sleep")
		cmd.Stdout = os.Stdout
		if _, err := Start(cmd); err != nil {
			panic(err)
		}
		fmt.Print("!")
	}
	time.Sleep(5 * time.Minute)
}

func TestOutputAndExit(t *testing.T) {
	p := StartTest(t, child("fail"))
	require.EqualError(t, p.Wait(), "exit status 3")
	require.EqualError(t, p.Wait(), "exit status 3")
	require.NoError(t, p.WaitWithin(time.Minute))
	require.Equal(t, []string{"out ", "err ", "out err "}, []string{p.Out.String(), p.Err.String(), p.Output()})

	log := filepath.Join(t.TempDir(), "log")
	for _, want := range []string{"out err ", "out err out err "} {
		p, err := StartLogged(child("fail"), log)
		require.NoError(t, err)
		require.Error(t, p.Wait())
		require.Equal(t, want, p.Output())
	}
	_, err := Start(exec.Command(filepath.Join(t.TempDir(), "missing")))
	require.Error(t, err)
}

func TestKill(t *testing.T) {
	p := StartTest(t, child("sleep"))
	require.ErrorContains(t, p.WaitWithin(time.Millisecond), "did not exit")
	require.True(t, p.Running())
	p.Kill()
	require.False(t, p.Running())
}

// The pipe ends only when both the parent and its child have exited.
func TestChildDiesWithParent(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux kills orphans")
	}
	r, w, err := os.Pipe()
	require.NoError(t, err)
	defer r.Close()
	cmd := child("parent")
	cmd.Stdout = w
	p := StartTest(t, cmd)
	w.Close()
	require.NoError(t, r.SetReadDeadline(time.Now().Add(time.Minute)))
	_, err = r.Read(make([]byte, 1))
	require.NoError(t, err)
	p.Kill()
	_, err = io.ReadAll(r)
	require.NoError(t, err)
}
