package simtest

import (
	"bytes"
	"log/slog"
	"runtime"
	"sync/atomic"
	"time"
)

const (
	// firstPatience is how long a call may take before it is taken to wait for a view. It is long, since most machines
	// never do, and expect one call at a time. laterPatience applies once a call has waited that long beside a view.
	firstPatience, laterPatience = time.Second, 5 * time.Millisecond
	// reportAfter is the time after which a call that still has not returned is logged.
	reportAfter = 10 * time.Second
)

// watchdog ends the waits of a machine for its own views, and names a call that is blocked by anything else. It uses the real clock.
type watchdog struct {
	releaseViews func() (released int)
	// goroutine is the first words of the stack trace of the goroutine that makes the calls.
	goroutine   []byte
	hasReleased atomic.Bool
}

// newWatchdog must be called on the goroutine that makes the calls.
func newWatchdog(releaseViews func() int) *watchdog {
	trace := make([]byte, 64)
	header, _, _ := bytes.Cut(trace[:runtime.Stack(trace, false)], []byte("["))
	return &watchdog{releaseViews: releaseViews, goroutine: header}
}

// watch makes a call. Whatever the watchdog does to the machines has ended when it returns.
func (w *watchdog) watch(call func()) {
	patience := firstPatience
	if w.hasReleased.Load() {
		patience = laterPatience
	}
	returned, ended := make(chan struct{}), make(chan struct{})
	release := time.AfterFunc(patience, func() {
		defer close(ended)
		w.releaseUntil(returned)
	})
	report := time.AfterFunc(reportAfter, w.report)
	defer report.Stop()
	call()
	close(returned)
	if !release.Stop() {
		<-ended
	}
}

// releaseUntil keeps releasing views, since the call may capture one before it executes a command.
func (w *watchdog) releaseUntil(returned <-chan struct{}) {
	for {
		if w.releaseViews() > 0 {
			w.hasReleased.Store(true)
		}
		select {
		case <-returned:
			return
		case <-time.After(laterPatience):
		}
	}
}

func (w *watchdog) report() {
	all := make([]byte, 16<<20)
	all = all[:runtime.Stack(all, true)]
	for trace := range bytes.SplitSeq(all, []byte("\n\n")) {
		if bytes.HasPrefix(trace, w.goroutine) {
			slog.Warn("simtest: a call has not returned, and no other call is made meanwhile", "after", reportAfter, "stack", string(trace))
		}
	}
}
