//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"
)

const limited = "QUORATE_TEST_LIMITS"

// Expensive small files, huge files and endless devices are either rejected at once or decided in little memory.
// Each case runs in a process that must stay below 256 MiB and 5 s of CPU time.
func TestLimits(t *testing.T) {
	if line := os.Getenv(limited); line != "" {
		if strings.Contains(line, " -exact") {
			limitAddressSpace((192 + 16) << 20) // the checker's reserve for the Go runtime, plus room for a few levels
		}
		if strings.Contains(line, " -checkpoint ") { // limit the file size so that no checkpoint fits
			require.NoError(t, syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Cur: 4096, Max: 4096}))
		}
		fmt.Println("exit", program.Run(context.Background(), strings.Fields(line), os.Stdout, os.Stdout))
		status, _ := os.ReadFile("/proc/self/status") // getrusage would include the memory of the parent process
		_, peak, _ := strings.Cut(string(status), "VmHWM:")
		fmt.Println("peak", strings.Fields(peak)[0])
		os.Exit(0)
	}
	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		return path
	}
	const header = `{"v":1,"type":"history","run":"r","clock":"ns"}` + "\n"
	z, err := zstd.NewWriter(nil)
	require.NoError(t, err)
	pack := func(text string) string { return string(z.EncodeAll([]byte(text), nil)) }
	lines := pack(strings.Repeat(`{"type":"read","client":1,"call":1,"return":2,"outcome":"ok","offset":0,"value":""}`+"\n", 100_000))
	dense := write("dense.ndjson.zst", pack(header)+strings.Repeat(lines, 300))
	info, err := os.Stat(dense)
	require.NoError(t, err)
	require.Less(t, info.Size(), int64(300_000), "30 million lines")

	oneKey := func(values, width int) string { // each value is put, and then read
		var keys strings.Builder
		keys.WriteString(strings.Replace(header, `"run"`, `"object":"key-value","run"`, 1))
		r := rand.New(rand.NewPCG(1, 2))
		for i := range 9900 {
			fmt.Fprintf(&keys, `{"type":"%s","client":%d,"call":%d,"return":%d,"outcome":"ok","key":"a","value":"%d"}`+"\n",
				[]string{"put", "get"}[i%2], i, i+r.IntN(width), i+width+r.IntN(width), i/2%values)
		}
		return keys.String()
	}
	large, err := os.Create(filepath.Join(dir, "large"))
	require.NoError(t, err)
	require.NoError(t, large.Truncate(500<<20))
	require.NoError(t, large.Close())
	long := write("long.ndjson.zst", "\x28\xb5\x2f\xfd\x00\xa8\x11\x00\x00{}") // --long=31
	run := filepath.Join("..", "..", "traces", "recorded", "seed-3")

	for _, c := range []struct {
		name, line, want string
		exit             int
	}{
		{"30 million lines", "history check " + dense, "expands to more than 32 MiB and more than 250 times its size", 2},
		{"all at once", "history check " + write("all.ndjson", oneKey(9900, 1e9)), "failed: linearizable", 0},
		{"wide overlap", "history check " + write("wide.ndjson", oneKey(500, 2000)), "failed: linearizable", 0},
		{"long window", "history check " + long, "the zstd window is larger than 128 MiB (--long=28 and above)", 2},
		{"endless history", "history check /dev/zero", "/dev/zero:1: byte 0: the line is longer than 16777216 bytes", 2},
		{"large trace", "trace check " + large.Name(), "large: no events", 2},
		{"endless run", "trace check -run /dev/zero " + run, "/dev/zero: larger than 1048576 bytes", 2},
		{"large run", "trace check -run " + large.Name() + " " + run, "large: larger than 1048576 bytes", 2},
		{"endless models", "check -file /dev/zero", "/dev/zero: the file exceeds the limit of 1048576 bytes", 2},
		{"large models", "check -file " + large.Name(), "large: the file exceeds the limit of 1048576 bytes", 2},
		{"endless replay", "replay -model election /dev/zero", "/dev/zero: the file exceeds the limit of 8388608 bytes", 2},
		{"no memory", "check -model five-epochs -exact", "out of memory", 3}, // whole states exhaust the memory fastest
		{"full disk", "check -model flush -checkpoint-every 1ns -checkpoint " + t.TempDir(), "failed, but the search continues", 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			cmd := exec.Command(os.Args[0], "-test.run=^TestLimits$")
			cmd.Env = append(os.Environ(), "GOGC=100", limited+"="+c.line)
			out, err := cmd.CombinedOutput()
			require.NoError(t, err, string(out))
			said, text, ok := strings.Cut(string(out), fmt.Sprintf("\nexit %d\npeak ", c.exit))
			require.True(t, ok, said)
			require.Contains(t, said, c.want)
			peak, err := strconv.Atoi(strings.TrimSpace(text))
			require.NoError(t, err)
			used := cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
			t.Logf("%d MiB, %v of a processor", peak>>10, used)
			require.Less(t, peak, 256<<10, "KiB")
			require.Less(t, used, 5*time.Second)
		})
	}
}

// limitAddressSpace acts like ulimit -v: it lets this process map only the given number of additional bytes.
func limitAddressSpace(bytes uint64) {
	status, _ := os.ReadFile("/proc/self/statm")
	var pages uint64
	_, err := fmt.Sscan(string(status), &pages)
	limit := pages*uint64(os.Getpagesize()) + bytes
	if err = errors.Join(err, syscall.Setrlimit(syscall.RLIMIT_AS, &syscall.Rlimit{Cur: limit, Max: limit})); err != nil {
		panic(err)
	}
}
