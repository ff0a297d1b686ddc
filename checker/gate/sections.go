package gate

// This file runs the sections of a suite. A search by sets uses one core, and other sections end with few, so on a machine with many
// cores later sections begin early, each on a gate of its own. Only a pass is taken over from there. After a failure the sections
// run one by one, so a report is the same with any number of cores.

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"runtime"
	"strings"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/checker"
)

// Part is a section of a suite.
type Part struct {
	Title string
	Run   func(*Gate) error
	// ReadsResults is set if the part needs the results of earlier ones, and so cannot begin early.
	ReadsResults bool
}

// workersPerLane is the number of workers for each part that runs early. More parts would take cores from the longest search.
const workersPerLane = 4

// Sections runs parts, and prints them in their order, until one fails with an error, is cut or refutes a change.
func (g *Gate) Sections(parts []Part) error {
	ctx, cancel := context.WithCancel(cmp.Or(g.Options.Context, context.Background()))
	defer cancel()
	early := g.beginEarly(ctx, parts)
	for i, p := range parts {
		if g.Wrong > 0 {
			cancel()
		} else if e := &early[i]; !e.claim() && e.passes() {
			g.takeOver(e)
			continue
		}
		if err := g.Section(p.Title, p.Run); err != nil || g.Cut || g.Refuted {
			return err
		}
	}
	return nil
}

// earlyPart is a part that may begin before its turn. Whoever claims it first runs it.
type earlyPart struct {
	isClaimed atomic.Bool
	done      chan struct{}
	passed    *Gate // nil unless the part has passed
	out       strings.Builder
	records   []func() // the calls of Gate.Record, which wait for the part's turn
}

// beginEarly starts the goroutines that run all but the first part ahead of their turn, until ctx ends.
func (g *Gate) beginEarly(ctx context.Context, parts []Part) []earlyPart {
	early := make([]earlyPart, len(parts))
	for i := range early {
		early[i].done = make(chan struct{})
	}
	if g.Deep || !isPlainSearch(&g.Options) { // large models, and limits on memory, need the machine for themselves
		return early
	}
	blank := Gate{Options: g.Options, Full: g.Full, Brief: g.Brief, SwarmSeed: g.SwarmSeed, SwarmEffort: g.SwarmEffort, Record: g.Record}
	blank.Options.Context, blank.Options.Progress = ctx, nil
	for range cmp.Or(g.Options.Workers, runtime.GOMAXPROCS(0)) / workersPerLane {
		go func() {
			for i := 1; i < len(parts) && ctx.Err() == nil; i++ {
				if !parts[i].ReadsResults && early[i].claim() {
					early[i].run(blank, parts[i])
				}
			}
		}()
	}
	return early
}

func (e *earlyPart) claim() bool { return e.isClaimed.CompareAndSwap(false, true) }

// passes waits for the part, and reports whether it has passed.
func (e *earlyPart) passes() bool {
	<-e.done
	return e.passed != nil
}

func (e *earlyPart) run(own Gate, p Part) {
	defer close(e.done)
	defer func() { _ = recover() }() // An earlier part may report the cause. Otherwise this one panics again in its turn.
	own.Out = &e.out
	if record := own.Record; record != nil {
		own.Record = func(c *Case, r *checker.Result, v Verdict) { e.records = append(e.records, func() { record(c, r, v) }) }
	}
	if err := own.Section(p.Title, p.Run); err == nil && own.Outcome() == Holds && !own.Refuted && own.Moved == nil {
		e.passed = &own
	}
}

// takeOver adds the output and the results of a part that has passed.
func (g *Gate) takeOver(e *earlyPart) {
	io.WriteString(g.Out, e.out.String())
	for _, record := range e.records {
		record()
	}
	from := e.passed
	g.explored += from.explored
	g.Refined += from.Refined
	g.Lives += from.Lives
	g.Confirmed += from.Confirmed
	addAll(&g.Results, from.Results)
	addAll(&g.Progress, from.Progress)
	addAll(&g.Walked, from.Walked)
}

func addAll[V any](to *map[string]V, from map[string]V) {
	if *to == nil {
		*to = map[string]V{}
	}
	maps.Copy(*to, from)
}

// Section runs one part of a suite. If Brief is set, it prints the part's tables only on a failure other than moved
// pins, and otherwise prints one line.
func (g *Gate) Section(title string, part func(*Gate) error) error {
	if !g.Brief {
		return part(g)
	}
	var tables strings.Builder
	out, wrong, moved, began := g.Out, g.Wrong, g.movedFailures, time.Now()
	fmt.Fprintf(out, "%-48s", title)
	g.Out = &tables
	err := part(g)
	g.Out = out
	switch {
	case err == nil && g.Wrong > wrong && g.Wrong-wrong == g.movedFailures-moved && !g.Cut:
		fmt.Fprintf(out, "ok  %5.1f s, but pins moved\n", time.Since(began).Seconds())
	case err != nil || g.Wrong > wrong:
		fmt.Fprintf(out, "FAILED\n\n%s\n", tables.String())
	case g.Cut:
		fmt.Fprintln(out, "limit reached")
	default:
		fmt.Fprintf(out, "ok  %5.1f s\n", time.Since(began).Seconds())
	}
	return err
}
