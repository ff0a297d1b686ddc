package main

// This file injects faults into a run of real processes.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/node/host"
	"github.com/quorate/quorate/traces/history"
)

// Kinds of faults that can be injected into a run.
const (
	faultKill  = "kill"  // kill -9, and a start
	faultPause = "pause" // SIGSTOP, and SIGCONT
	faultFull  = "full"  // no space left on the disk of a node, which ends, and starts when there is
	faultCut   = "cut"   // nothing arrives, of one or both directions between two groups of nodes
	faultDrop  = "drop"  // some messages do not arrive, between any nodes
	faultDelay = "delay" // messages arrive late, between any nodes
)

var (
	allFaults     = []string{faultKill, faultPause, faultFull, faultCut, faultDrop, faultDelay}
	networkFaults = []string{faultCut, faultDrop, faultDelay}
)

func isOfNetwork(fault string) bool { return slices.Contains(networkFaults, fault) }

// parseFaults parses a comma-separated list of faults, or the word "all".
func parseFaults(list string) ([]string, error) {
	if list == "all" {
		return slices.Clone(allFaults), nil
	}
	var faults []string
	for f := range strings.SplitSeq(list, ",") {
		if !slices.Contains(allFaults, f) {
			return nil, fmt.Errorf("-faults: unknown fault %q: want all, %s", f, strings.Join(allFaults, ", "))
		}
		if !slices.Contains(faults, f) {
			faults = append(faults, f)
		}
	}
	return faults, nil
}

// errNoFault reports that a fault cannot be injected on this system.
var errNoFault = errors.New("not supported on this system")

// chaos injects the faults of a run. Process faults are injected one at a time, and so are network faults. The two
// sequences run concurrently.
type chaos struct {
	c      *processes
	load   *load
	long   bool // some processes stay down until they need a snapshot
	counts map[string]int
}

// run injects count faults over a period, in an order determined by the seed.
func (x *chaos) run(ctx context.Context, seed uint64, faults []string, count int, span time.Duration) error {
	var process, network []string
	for _, f := range faults {
		if isOfNetwork(f) {
			network = append(network, f)
		} else {
			process = append(process, f)
		}
	}
	// Divide the faults between processes and network in proportion to the number of fault kinds.
	n := count * len(process) / max(1, len(process)+len(network))
	var wg sync.WaitGroup
	var mu sync.Mutex
	var failed error
	part := func(stream uint64, kinds []string, n int) {
		if len(kinds) == 0 || n == 0 {
			return
		}
		random := rand.New(rand.NewPCG(seed, stream))
		slot := span / time.Duration(n+1)
		for i := range n {
			// Pick a random time in the slot that leaves time for a restart and an election.
			until := x.load.began.Add(time.Duration(i)*slot + slot/2 + time.Duration(random.Int64N(int64(slot)/2+1)))
			if host.Sleep(ctx, time.Until(until)) != nil {
				return
			}
			err := x.fault(ctx, kinds[i%len(kinds)], random, slot)
			mu.Lock()
			failed = cmp.Or(failed, err)
			x.counts[kinds[i%len(kinds)]]++
			mu.Unlock()
			if err != nil {
				return
			}
		}
	}
	wg.Go(func() { part(1, process, n) })
	wg.Go(func() { part(3, network, count-n) })
	wg.Wait()
	if failed != nil {
		return failed
	}
	<-ctx.Done()
	return nil
}

// fault injects one fault, which lasts no longer than its time slot.
func (x *chaos) fault(ctx context.Context, kind string, random *rand.Rand, slot time.Duration) error {
	from := x.load.now()
	lasts := min(between(random, 200, 2500), slot)
	note := ""
	var err error
	switch kind {
	case faultKill:
		return x.kill(ctx, random)
	case faultPause:
		i := random.IntN(len(x.c.all))
		note = fmt.Sprintf("node %d", i+1)
		if err = x.c.signal(i, stopSignal); err == nil {
			host.Sleep(ctx, lasts)
			err = x.c.signal(i, continueSignal)
		}
	case faultFull:
		i := random.IntN(len(x.c.all))
		note = fmt.Sprintf("node %d", i+1)
		err = x.full(ctx, i, lasts)
	default:
		note = x.disturb(kind, random)
		host.Sleep(ctx, lasts)
		x.c.net.heal()
	}
	x.load.mark(history.Mark{What: kind, From: from, To: x.load.now(), Note: note})
	return err
}

// between returns a random duration from least to most milliseconds.
func between(random *rand.Rand, least, most int) time.Duration {
	return time.Duration(least+random.IntN(most-least)) * time.Millisecond
}

// kill kills and restarts one node. Half of the kills hit the leader, and one in six hits all nodes.
func (x *chaos) kill(ctx context.Context, random *rand.Rand) error {
	victims := []int{random.IntN(len(x.c.all))}
	leader := x.load.leader(ctx)
	switch {
	case random.IntN(6) == 0:
		victims = random.Perm(len(x.c.all))
	case leader >= 0 && random.IntN(2) == 0:
		victims[0] = leader
	}
	from := x.load.now()
	for _, v := range victims {
		x.c.kill(v)
		if v == leader {
			x.load.mark(history.Mark{What: history.LeaderChange, From: from, To: from, Note: fmt.Sprintf("node %d led", v+1)})
		}
	}
	down := between(random, 50, 650)
	if x.long && random.IntN(3) == 0 {
		down += 3 * time.Second // long enough to need a snapshot
	}
	if host.Sleep(ctx, down) != nil {
		return nil
	}
	for _, v := range victims {
		if err := x.c.start(v); err != nil {
			return err
		}
		x.load.mark(history.Mark{What: "crash", From: from, To: x.load.now(), Note: fmt.Sprintf("node %d", v+1)})
	}
	return nil
}

// disturb injects a network fault and returns its description.
func (x *chaos) disturb(kind string, random *rand.Rand) (note string) {
	n := len(x.c.all)
	if kind != faultCut {
		c := condition{loss: 0.05 + 0.4*random.Float64()}
		note = fmt.Sprintf("%.0f %% of all messages", 100*c.loss)
		if kind == faultDelay {
			c = condition{delay: between(random, 20, 600)}
			note = fmt.Sprintf("all messages, by up to %v", c.delay)
		}
		x.c.net.set(c)
		return note
	}
	// Half of the time, the leader is among the isolated nodes.
	side := random.Perm(n)[:1+random.IntN(max(1, n-1))]
	way := random.IntN(3)
	in, out := way != 1, way != 0 // cut traffic into the isolated side, out of it, or both
	var ids []string
	for a := range n {
		if !slices.Contains(side, a) {
			continue
		}
		ids = append(ids, fmt.Sprint(a+1))
		for b := range n {
			if !slices.Contains(side, b) {
				x.c.net.links[a][b].set(condition{cut: out})
				x.c.net.links[b][a].set(condition{cut: in})
			}
		}
	}
	return [...]string{"to", "from", "to and from"}[way] + " nodes " + strings.Join(ids, ", ")
}

// full fills a node's disk for a while. A node that writes during that time must exit with a disk-full error, and
// is restarted. Any other exit counts as unexpected.
func (x *chaos) full(ctx context.Context, i int, d time.Duration) error {
	p := x.c.all[i]
	x.c.mu.Lock()
	p.filled = true
	x.c.mu.Unlock()
	if err := p.disk.fill(); err != nil {
		return err
	}
	host.Sleep(ctx, d)
	if err := p.disk.free(); err != nil {
		return err
	}
	host.Sleep(ctx, 300*time.Millisecond) // the process may be about to exit
	return x.c.start(i)
}

// text returns the number of faults of each kind, and lists the kinds that could not be injected.
func (x *chaos) text(w *network) string {
	var parts []string
	for _, f := range allFaults {
		if n := x.counts[f]; n > 0 {
			parts = append(parts, fmt.Sprintf("%s %d", f, n))
		}
	}
	s := ""
	if len(parts) > 0 {
		s = " faults: " + strings.Join(parts, ", ") + ";"
	}
	if w != nil {
		s += fmt.Sprintf(" messages passed %d, dropped %d, delayed %d;", w.passed.Load(), w.dropped.Load(), w.delayed.Load())
	}
	return s
}
