package simcluster

// This file writes the log of a run, which merges the output of all processes in virtual time.

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"

	"github.com/quorate/quorate/internal/simulation/simhost"
)

// Logf adds a line to the log.
func (c *Cluster) Logf(format string, args ...any) {
	fmt.Fprintf(logWriter{c: c}, "== "+format+"\n", args...)
}

// Output returns the standard error of a process, or of the simulation itself if p is nil. It needs no lock.
func (c *Cluster) Output(p *simhost.Process) io.Writer { return logWriter{c, p} }

// TakeDefaultLogger directs the default logger of package slog, which controllers use, to the run's log.
func (c *Cluster) TakeDefaultLogger() {
	slog.SetDefault(slog.New(slog.NewTextHandler(c.Output(nil), nil)))
}

// logWriter writes lines with the time since the start, until its process or the run has ended.
type logWriter struct {
	c *Cluster
	p *simhost.Process
}

func (w logWriter) Write(line []byte) (int, error) {
	if w.c.ctx.Err() != nil || w.p != nil && w.p.Dead() {
		return len(line), nil
	}
	text := line
	if bytes.HasPrefix(text, []byte("time=")) {
		_, text, _ = bytes.Cut(text, []byte(" "))
	}
	w.c.logMu.Lock()
	defer w.c.logMu.Unlock()
	w.c.noteWarning(w.p, text)
	_, err := fmt.Fprintf(w.c.Log, "%8.3f %s", w.c.Now().Seconds(), text)
	return len(line), err
}
