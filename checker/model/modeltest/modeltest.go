// Package modeltest uses a specification of package model in Go tests.
//
// [Check] checks the specification itself. [Drive] runs an implementation along its steps and
// compares the two. [Conform] validates a log that the implementation wrote.
package modeltest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/internal/conform"
	"github.com/quorate/quorate/checker/internal/machine"
	"github.com/quorate/quorate/checker/model"
	"github.com/quorate/quorate/checker/report"
)

// Check explores a model, and fails the test with a counterexample unless every property holds,
// every goal is reached and every action is taken. It gives up shortly before the test's deadline.
func Check[S any](t testing.TB, m *model.Model[S]) *model.Result {
	t.Helper()
	ctx, cancel := contextOf(t)
	defer cancel()
	r, err := m.Check(checker.Options{Context: ctx})
	switch {
	case r == nil:
		t.Fatal(err)
	case err != nil:
		t.Fatalf("%v\n\n%s", err, r)
	default:
		t.Logf("%s holds: %d states", r.Safety.Spec, r.Safety.Distinct)
	}
	return r
}

func contextOf(t testing.TB) (context.Context, context.CancelFunc) {
	if limited, ok := t.(interface{ Deadline() (time.Time, bool) }); ok {
		if deadline, ok := limited.Deadline(); ok {
			return context.WithDeadline(t.Context(), deadline.Add(-time.Until(deadline)/10))
		}
	}
	return context.WithCancel(t.Context())
}

func definition[S any](t testing.TB, m *model.Model[S]) *machine.Definition[S] {
	t.Helper()
	d := (*machine.Definition[S])(m)
	if err := d.Build(); err != nil {
		t.Fatal(err)
	}
	return d
}

// Logs holds the logs of one run: either one for each process, or a single combined log.
//
// A log has JSON lines, as from slog.NewJSONHandler. A line whose message names an action is an event
// of that action; other lines are skipped and counted. Each attribute of an event is compared with
// the first of these that has its name, ignoring case and underscores:
//
//   - the step's argument ("arg", or the name of its type), a field of it, or its "actor";
//   - a view of the state after the step;
//   - the acting actor's element of a field with the tag by=Actor, or a field of that element;
//   - a field of the state after the step;
//   - a field of the received message, which the group "body" names unambiguously.
//
// If an unknown message or attribute is one letter away from a name that the log never uses, there is
// no verdict. Values that an event omits are unconstrained. The model's bounds do not apply, but its invariants and
// step invariants do.
// A single log may instead be a trace in the Informal Trace Format, of at most 64 MiB.
type Logs struct {
	Files   []string
	Readers []io.Reader
	// Hidden are actions that may happen at any time without an event.
	Hidden []string
	// Stutter are messages that report the state without taking a step.
	Stutter []string
	// Ignore lists unknown messages and attributes that are not misspellings.
	Ignore []string
	// Skew is how far the timestamps of different logs may be off. Events that are closer than that
	// may have happened in any order.
	Skew time.Duration
	// MaxCandidates limits the number of states that the program may be in at one time. If it is exceeded, there is
	// no verdict. 0 means 100,000.
	MaxCandidates int
}

// Errors of [Validate].
var (
	ErrRejected  = errors.New("the log is not a behaviour of the model")
	ErrNoVerdict = errors.New("the log could not be validated")
)

// Conform fails the test unless the logs show a behaviour of the model. A rejection explains the
// first event that no step fits, and the nearest steps.
func Conform[S any](t testing.TB, m *model.Model[S], logs Logs) {
	t.Helper()
	ctx, cancel := contextOf(t)
	defer cancel()
	text, err := Validate(ctx, m, logs)
	if err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	t.Log(text)
}

// Validate is like [Conform] for use outside tests. It returns a report, and an error unless the logs are accepted.
func Validate[S any](ctx context.Context, m *model.Model[S], logs Logs) (string, error) {
	d := (*machine.Definition[S])(m)
	if err := d.Build(); err != nil {
		return "", err
	}
	var all []conform.Log
	for _, name := range logs.Files {
		f, err := os.Open(name)
		if err != nil {
			return "", err
		}
		defer f.Close()
		all = append(all, conform.Log{Name: name, Reader: f})
	}
	for i, r := range logs.Readers {
		all = append(all, conform.Log{Name: fmt.Sprint("log", i+1), Reader: r})
	}
	o := conform.Options{Hidden: logs.Hidden, Stutter: logs.Stutter, Ignore: logs.Ignore, Skew: logs.Skew, MaxCandidates: logs.MaxCandidates}
	if len(all) == 1 && conform.IsTrace(&all[0]) {
		return replay(ctx, d.Subject(0, 0), all[0], o)
	}
	r, err := conform.Run(ctx, d.LogSubject(), all, o)
	if err != nil {
		return "", err
	}
	return r.String(), map[conform.Verdict]error{conform.Rejected: ErrRejected, conform.NoVerdict: ErrNoVerdict}[r.Verdict]
}

func replay(ctx context.Context, m checker.Runnable, log conform.Log, o conform.Options) (string, error) {
	const most = 64 << 20
	if len(o.Hidden)+len(o.Stutter) > 0 {
		return "", fmt.Errorf("%s is an ITF trace, which lists every step: Hidden and Stutter apply only to JSON lines", log.Name)
	}
	text, err := io.ReadAll(io.LimitReader(log, most+1))
	if err == nil && len(text) > most {
		err = fmt.Errorf("an ITF trace may have at most %d MiB", most>>20)
	}
	var trace *report.ITF
	if err == nil {
		trace, err = report.ReadITF(bytes.NewReader(text))
	}
	if err != nil {
		return "", fmt.Errorf("%s: %w", log.Name, err)
	}
	r, err := m.Replay(ctx, trace, o.Limit())
	if err != nil {
		return "", fmt.Errorf("%w: %s: %w", ErrNoVerdict, log.Name, err)
	}
	var b strings.Builder
	if err = r.WriteText(&b); err == nil && !r.Accepted {
		err = ErrRejected
	}
	return b.String(), err
}
