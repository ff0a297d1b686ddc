package programs

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// A run whose virtual clock has stopped either spins or sleeps. Both are told from the state of its threads, so a busy
// machine changes no verdict.

const (
	// spinLimit is the CPU time after which a run counts as spinning. A usual one takes less than a second.
	spinLimit = time.Minute
	// A child is blocked if sleepingPolls looks in a row find it asleep, without any use of the CPU.
	pollEvery, sleepingPolls = 500 * time.Millisecond, 6
	// giveUpAfter applies where the system does not show threads. It is no verdict on the run.
	giveUpAfter = 15 * time.Minute
	// clockTick is the unit of CPU times in /proc.
	clockTick = 10 * time.Millisecond
)

var (
	errSpins     = errors.New("the virtual clock has stopped: a goroutine spins")
	errBlocked   = errors.New("the virtual clock has stopped: a goroutine waits for a sync.Mutex whose holder is blocked")
	errNoVerdict = fmt.Errorf("the run has no verdict after %v", giveUpAfter)
)

// watch returns nil when done is closed, or earlier the reason why a process should be ended.
func watch(pid int, cpuLimit, every time.Duration, done <-chan struct{}) error {
	began, asleep, last := time.Now(), 0, time.Duration(0)
	for {
		select {
		case <-done:
			return nil
		case <-time.After(every):
		}
		cpu, sleeps, known := threadsOf(pid)
		asleep++
		if !sleeps || cpu != last {
			asleep, last = 0, cpu
		}
		switch {
		case !known && time.Since(began) > giveUpAfter+cpuLimit:
			return errNoVerdict
		case cpu > cpuLimit:
			return errSpins
		case asleep >= sleepingPolls:
			return errBlocked
		}
	}
}

// threadsOf returns the CPU time of a process, and whether all its threads sleep. One that waits for the CPU or for a disk,
// or is stopped, does not.
func threadsOf(pid int) (cpu time.Duration, sleeps, known bool) {
	const state, user, system = 0, 11, 12 // the fields after the name
	files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", pid))
	sleeps = true
	for _, file := range files {
		text, _ := os.ReadFile(file) // the thread may have ended
		fields := strings.Fields(string(text[strings.LastIndexByte(string(text), ')')+1:]))
		if len(fields) <= system {
			continue
		}
		for _, field := range []int{user, system} {
			ticks, _ := strconv.Atoi(fields[field])
			cpu += time.Duration(ticks) * clockTick
		}
		sleeps, known = sleeps && fields[state] == "S", true
	}
	return cpu, sleeps && known, known
}
