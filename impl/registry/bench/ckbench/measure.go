package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/registry"
	"github.com/quorate/quorate/impl/registry/internal/journal"
	"github.com/quorate/quorate/impl/registry/internal/objects"
	"github.com/quorate/quorate/impl/registry/internal/state"
)

// sample holds the raw measurements of a shape.
type sample struct {
	shape
	raw, stored int64
	// These have one entry for each checkpoint.
	total, work, capture, pause []time.Duration
	// Latencies of writes and reads, when idle and during a checkpoint.
	writeIdle, writeDuring, readIdle, readDuring []time.Duration
	// Start times from the whole journal, and from an image plus a tail of records.
	without, with time.Duration
	tail          int64
}

// result summarizes a sample.
type result struct {
	Rows, Payload, Factor int
	Raw, Stored           int64
	Checkpoints           int
	// Medians of the checkpoints, and the longest transaction during any.
	Total, Work, Capture, Pause                  time.Duration
	WriteIdle, WriteDuring, ReadIdle, ReadDuring latency
	Without, With                                time.Duration
	Tail                                         int64
	// Load is the load average at the time of the measurement.
	Load string
}

func (r *result) shape() shape { return shape{r.Rows, r.Payload, r.Factor} }

func (r *sample) result() result {
	return result{
		Rows: r.rows, Payload: r.payload, Factor: r.factor, Raw: r.raw, Stored: r.stored, Checkpoints: len(r.total),
		Total: median(r.total), Work: median(r.work), Capture: median(r.capture), Pause: quantile(r.pause, 1),
		WriteIdle: latencyOf(r.writeIdle), WriteDuring: latencyOf(r.writeDuring), ReadIdle: latencyOf(r.readIdle), ReadDuring: latencyOf(r.readDuring),
		Without: r.without, With: r.with, Tail: r.tail, Load: load(),
	}
}

// latency summarizes N calls: the median, the 99th percentile, the maximum, and the number of slow ones.
type latency struct {
	N              int
	P50, P99, P100 time.Duration
	Slow           int
}

// slow is a latency that no write should reach.
const slow = 50 * time.Millisecond

func latencyOf(d []time.Duration) latency {
	l := latency{N: len(d), P50: quantile(d, 0.5), P99: quantile(d, 0.99), P100: quantile(d, 1)}
	for _, took := range d {
		if took > slow {
			l.Slow++
		}
	}
	return l
}

// enough is the number of reads for a meaningful 99th percentile. Periods with and without a checkpoint alternate
// and are equally long, so other load affects both alike.
const (
	enough = 3000
	fewest = 3  // the minimum number of checkpoints, unless a single one yields ten times enough reads
	most   = 40 // checkpoints
	// Bounds on a period without a checkpoint.
	shortTurn, longTurn = 200 * time.Millisecond, 20 * time.Second
)

// filler is text that compresses about as well as schemas do.
func filler(r *rand.Rand, size int) string {
	words := []string{`"name":`, `"type":`, `"string",`, `"long",`, `{"fields":[`, `"record",`, `"doc":"`, `"null",`}
	var b strings.Builder
	for b.Len() < size {
		b.WriteString(words[r.IntN(len(words))])
		fmt.Fprintf(&b, "%x", r.Uint32())
	}
	return b.String()[:size]
}

// history writes the journal that produces a shape. Each row gets as many records as the shape's factor, by
// registering and deleting its schema repeatedly.
func history(ctx context.Context, k *journal.KRaft, s shape) error {
	r := rand.New(rand.NewPCG(1, uint64(s.rows*s.factor)))
	var batch [][]byte
	size := 0
	flush := func() error {
		if len(batch) == 0 {
			return nil
		}
		_, err := k.AppendAll(ctx, batch)
		batch, size = batch[:0], 0
		return err
	}
	add := func(op state.Op) error {
		b, err := op.Encode()
		if err != nil {
			return err
		}
		batch, size = append(batch, b), size+len(b)
		if len(batch) >= 500 || size > 500_000 {
			return flush()
		}
		return nil
	}
	for row := range s.rows {
		subject := fmt.Sprintf("subject-%07d", row)
		for n := range s.factor {
			op := state.Op{Type: state.OpRegister, Subject: subject, SchemaType: "AVRO", Schema: fmt.Sprintf("%d %d ", row, n) + filler(r, s.payload)}
			switch left := s.factor - n - 1; {
			case left == 0 || left%3 == 0:
			case left%3 == 2:
				op = state.Op{Type: state.OpDeleteVersion, Subject: subject}
			default:
				op = state.Op{Type: state.OpDeleteVersion, Subject: subject, Version: (n + 1) / 3, Permanent: true}
			}
			if err := add(op); err != nil {
				return err
			}
		}
	}
	return flush()
}

// measure measures a shape, and checks that a restore has the same rows as a full replay.
func measure(ctx context.Context, dir string, s shape) (r sample, err error) {
	r.shape = s
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return r, err
	}
	k, err := journal.OpenKRaft(node.Config{
		ID: 1, Dir: filepath.Join(dir, "journal"), ClusterID: "bench", Listener: l, Voters: []node.Voter{{ID: 1, Addr: l.Addr().String()}},
	}, nil)
	if err != nil {
		return r, err
	}
	defer k.Kill()
	store, err := objects.NewDir(filepath.Join(dir, "images"))
	if err != nil {
		return r, err
	}
	if _, err := k.ID(ctx); err != nil {
		return r, err
	}
	if err := history(ctx, k, s); err != nil {
		return r, fmt.Errorf("write the journal: %w", err)
	}
	cfg := registry.Config{Dir: filepath.Join(dir, "a"), Journal: k, Objects: store}
	began := time.Now()
	a, err := start(ctx, cfg)
	if err != nil {
		return r, err
	}
	defer a.Close()
	r.without = time.Since(began)
	if err := r.load(ctx, a); err != nil {
		return r, err
	}
	// Append a tail and start with it. The load's last write may still be in flight.
	bounds, err := k.Bounds(ctx)
	if err != nil {
		return r, err
	}
	if err := a.WaitApplied(ctx, bounds.End-1); err != nil {
		return r, err
	}
	last, err := a.Checkpoint(ctx)
	if err != nil {
		return r, err
	}
	r.raw, r.stored = last.Raw, last.Size
	r.tail = int64(min(10_000, max(100, s.records()/10)))
	if err := history(ctx, k, shape{rows: int(r.tail), payload: s.payload, factor: 1}); err != nil {
		return r, err
	}
	// Wait until the first instance has applied the tail, so that the start runs alone.
	if bounds, err = k.Bounds(ctx); err != nil {
		return r, err
	}
	if err := a.WaitApplied(ctx, bounds.End-1); err != nil {
		return r, err
	}
	want, err := a.DB().Digest(ctx)
	if err != nil {
		return r, err
	}
	cfg.Dir = filepath.Join(dir, "b")
	settle()
	times := make([]time.Duration, starts)
	for n := range times {
		began := time.Now()
		b, err := start(ctx, cfg)
		if err != nil {
			return r, err
		}
		times[n] = time.Since(began)
		if n == starts-1 {
			err = restored(ctx, b, r.tail, want)
		}
		if err := errors.Join(err, b.Close(), os.RemoveAll(cfg.Dir)); err != nil {
			return r, err
		}
	}
	r.with = median(times)
	return r, nil
}

// starts is the number of measured starts from a checkpoint, each in an empty directory. One is too short to
// measure reliably.
const starts = 5

// restored checks that an instance started from an image, and has the same rows as a full replay.
func restored(ctx context.Context, i *registry.Instance, tail int64, want string) error {
	if i.Began().From == nil || i.Replayed() != tail {
		return fmt.Errorf("the instance replayed %d records, but the tail has %d", i.Replayed(), tail)
	}
	got, err := i.DB().Digest(ctx)
	if err == nil && got != want {
		err = errors.New("the rows differ from those of a full replay")
	}
	return err
}

func start(ctx context.Context, cfg registry.Config) (*registry.Instance, error) {
	i, err := registry.Start(cfg)
	if err != nil {
		return nil, err
	}
	select {
	case <-i.Ready():
		return i, nil
	case <-i.Done():
		return nil, errors.Join(i.Err(), errors.New("the instance did not start"))
	case <-ctx.Done():
		return nil, errors.Join(ctx.Err(), i.Close())
	}
}

// load measures the latencies of a writer and a reader, without and with checkpoints.
func (r *sample) load(ctx context.Context, a *registry.Instance) error {
	running, cancel := context.WithCancel(ctx) // an abandoned write might still take effect
	var mu sync.Mutex
	var during bool
	var failed error
	keep := func(idle, busy *[]time.Duration, began time.Time) {
		took := time.Since(began)
		mu.Lock()
		defer mu.Unlock()
		if during {
			*busy = append(*busy, took)
		} else {
			*idle = append(*idle, took)
		}
	}
	var wg sync.WaitGroup
	loop := func(every time.Duration, f func(n int) error) {
		tick := time.NewTicker(every)
		defer tick.Stop()
		for n := 0; ; n++ {
			select {
			case <-running.Done():
				return
			case <-tick.C:
			}
			if err := f(n); err != nil && ctx.Err() == nil {
				mu.Lock()
				failed = err
				mu.Unlock()
				return
			}
		}
	}
	text := filler(rand.New(rand.NewPCG(3, 3)), r.payload)
	settle()
	wg.Go(func() {
		loop(5*time.Millisecond, func(n int) error {
			began := time.Now()
			_, _, err := a.Write(ctx, state.Op{Type: state.OpRegister, Subject: "load", SchemaType: "AVRO", Schema: fmt.Sprint(n, text, r.total)})
			keep(&r.writeIdle, &r.writeDuring, began)
			return err
		})
	})
	wg.Go(func() {
		random := rand.New(rand.NewPCG(4, 4))
		loop(2*time.Millisecond, func(int) error {
			began := time.Now()
			_, err := a.DB().Version(ctx, fmt.Sprintf("subject-%07d", random.IntN(r.rows)), 0, false)
			keep(&r.readIdle, &r.readDuring, began)
			return err
		})
	})
	defer wg.Wait()
	defer cancel()
	count := func(reads *[]time.Duration) int {
		mu.Lock()
		defer mu.Unlock()
		return len(*reads)
	}
	more := func() bool {
		n := count(&r.readDuring)
		return len(r.total) == 0 || n < enough && len(r.total) < most || n < 10*enough && len(r.total) < fewest
	}
	for more() {
		mu.Lock()
		during = true
		mu.Unlock()
		began := time.Now()
		c, err := a.Checkpoint(ctx)
		took := time.Since(began)
		mu.Lock()
		during = false
		r.total, r.work, r.capture, r.pause = append(r.total, took), append(r.work, took-c.Rested), append(r.capture, c.Capture), append(r.pause, a.Pause())
		err = errors.Join(err, failed)
		mu.Unlock()
		if err != nil {
			return err
		}
		time.Sleep(min(max(took, shortTurn), longTurn))
	}
	for count(&r.readIdle) < enough && ctx.Err() == nil {
		time.Sleep(shortTurn)
	}
	return nil
}

// quantile returns a quantile of durations, or 0 if there are none.
func quantile(d []time.Duration, q float64) time.Duration {
	if len(d) == 0 {
		return 0
	}
	s := slices.Sorted(slices.Values(d))
	return s[min(int(q*float64(len(s))), len(s)-1)]
}

func median(d []time.Duration) time.Duration { return quantile(d, 0.5) }
