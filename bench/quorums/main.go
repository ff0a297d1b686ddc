// Command quorums compares the commit latency and throughput of several replicated logs on one machine: Quorate,
// etcd/raft, hashicorp/raft, and "floor", a baseline that writes to three disks without consensus.
//
//	go run . -n 200 -for 60ms
//	go run . -dir /dev/shm -clients 1,256 -only quorate,etcd
//	go run . -delay 25ms -pause 200ms -clients 32 -for 4s
//	go run . -voters 5 -only quorate -against /path/to/an/older/build
//	go run . -kill -n 7
//
// Each quorum is three processes (or -voters) on loopback, with the writers in the leader's process. Quorums run in alternation,
// and medians are printed. On a busy machine, use many short turns and read the last column, which compares each
// turn with our adjacent one. With -kill it measures the time without a leader after kill -9, and with -stop after
// SIGSTOP. It exits with 1 if a quorum fails, and with 2 if it cannot run.
//
// With -delay, the nodes reach each other through proxies in this process. With -pause, writes arrive at
// random times (a Poisson process) whether or not earlier ones have finished, and latency counts from the
// intended arrival. All quorums get the same arrivals.
//
// It is a separate module, to keep the other libraries out of the main module's dependencies.
package main

import (
	"errors"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// config is the configuration of a node.
type config struct {
	ID     int      // from 1
	Addrs  []string // the address at which peers reach each node
	Listen string
	Dir    string
	Quick  bool   // use 100 ms timeouts instead of the defaults
	Trace  string // the trace directory, or empty for no trace
}

// node is a replica of a quorum.
type node interface {
	// propose returns when the value is committed, and applied here.
	propose(value []byte) error
	leads() bool
}

// quorums lists the implementations to measure, with their printed names.
var quorums = []struct {
	name  string
	start func(config) (node, error)
}{
	{"quorate", startQuorate},
	{plain, startPlain},
	{"etcd", startEtcd},
	{"hashicorp", startHashicorp},
	{"floor", startFloor},
}

// plain is our node with one fetch in flight, as in Kafka. It runs by default only with -delay.
const plain = "quorate-plain"

// other ends the names of the quorums that the program in -against runs.
const other = "-other"

const maxVoters = 9

func main() {
	serveIfNode()
	var o options
	flag.StringVar(&o.dir, "dir", os.TempDir(), "directory for the nodes' files; flushes cost nothing on a tmpfs")
	flag.StringVar(&o.trace, "trace", "", "directory for Quorate's traces, for quorate trace check; default: no traces")
	flag.IntVar(&o.times, "n", 5, "number of runs of each quorum, in alternation; the median is reported")
	flag.IntVar(&o.voters, "voters", 3, "number of nodes in each quorum")
	flag.StringVar(&o.against, "against", "", "another build of this `program`, which also runs each quorum")
	flag.IntVar(&o.size, "bytes", 100, "size of each value in bytes")
	flag.DurationVar(&o.lasts, "for", 700*time.Millisecond, "duration of each run")
	flag.DurationVar(&o.delay, "delay", 0, "one-way network delay between the nodes")
	flag.DurationVar(&o.pause, "pause", 0, "mean time between the writes of one writer; default: each follows the previous one")
	flag.BoolVar(&o.quick, "quick", false, "with -kill or -stop, use timeouts of 100 ms")
	clients := flag.String("clients", "1,16,256", "comma-separated numbers of concurrent writers")
	only := flag.String("only", "", "comma-separated quorums to measure; default: all")
	kill := flag.Bool("kill", false, "measure the time without a leader after kill -9")
	stop := flag.Bool("stop", false, "measure the time without a leader after SIGSTOP")
	flag.Parse()
	err := o.choose(*only, *clients)
	switch {
	case err != nil:
	case flag.NArg() > 0:
		err = fmt.Errorf("unexpected argument %q", flag.Arg(0))
	case o.voters < 3 || o.voters > maxVoters:
		err = fmt.Errorf("-voters must be 3 to %d", maxVoters)
	case o.delay < 0 || o.pause < 0:
		err = errors.New("-delay and -pause must not be negative")
	case o.times < 1 || o.size < 8 || o.lasts <= 0 || *kill && *stop:
		err = errors.New("invalid flags: -n must be at least 1, -bytes at least 8 and -for positive, and -kill and -stop cannot be combined")
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "quorums:", err)
		os.Exit(2)
	}
	switch {
	case *kill:
		err = o.failovers(syscall.SIGKILL)
	case *stop:
		err = o.failovers(syscall.SIGSTOP)
	default:
		err = o.commits()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "quorums:", err)
		os.Exit(1)
	}
}

// options holds the settings of a run.
type options struct {
	dir, trace, against string
	times, size, voters int
	lasts, delay, pause time.Duration
	quick               bool
	names               []string
	clients             []int
}

func (o *options) choose(only, clients string) error {
	var known []string
	for _, q := range quorums {
		known = append(known, q.name)
	}
	o.names = slices.DeleteFunc(slices.Clone(known), func(name string) bool { return name == plain && o.delay == 0 })
	if only != "" {
		o.names = strings.Split(only, ",")
	}
	for _, name := range o.names {
		if !slices.Contains(known, name) {
			return fmt.Errorf("unknown quorum %q; known: %s", name, strings.Join(known, ", "))
		}
	}
	if o.against != "" {
		for _, name := range o.names {
			o.names = append(o.names, name+other)
		}
	}
	for text := range strings.SplitSeq(clients, ",") {
		n, err := strconv.Atoi(text)
		if err != nil || n < 1 {
			return fmt.Errorf("invalid number of writers %q: want positive numbers, separated by commas", text)
		}
		o.clients = append(o.clients, n)
	}
	return nil
}

// turnsPerStart is the number of turns after which the processes are restarted. The placement of its files on
// disk makes a quorum about 4 % faster or slower for as long as it runs.
const turnsPerStart = 20

// commits measures commits and prints a table. CPU time and allocations are per commit, summed over all nodes.
func (o *options) commits() error {
	fmt.Printf("| | writers | commits/s | p50 µs | p99 µs | CPU µs | allocations | p50 to ours |\n|---|---:|---:|---:|---:|---:|---:|---:|\n")
	for _, n := range o.clients {
		runs := make([][]result, len(o.names))
		for left := o.times; left > 0; left -= turnsPerStart {
			if err := o.runTurns(min(left, turnsPerStart), n, runs); err != nil {
				return err
			}
		}
		for i, name := range o.names {
			of := func(field func(result) float64) float64 { return median(runs[i], field) }
			fmt.Printf("| %s | %d | %.0f | %.0f | %.0f | %.1f | %.1f | %s |\n", name, n,
				of(func(r result) float64 { return r.Rate }), of(func(r result) float64 { return r.P50 }), of(func(r result) float64 { return r.P99 }),
				of(func(r result) float64 { return r.CPU }), of(func(r result) float64 { return r.Allocs }), o.ratioToQuorate(runs, i))
		}
	}
	return nil
}

// runTurns starts the quorums, runs the given number of turns, and appends each quorum's results to runs.
func (o *options) runTurns(turns, writers int, runs [][]result) error {
	var up []*quorum
	for _, name := range o.names {
		q, err := o.start(name)
		if err != nil {
			return err
		}
		defer q.end()
		up = append(up, q)
	}
	for range turns {
		seed := rand.Uint64()
		for i, q := range up {
			r, err := q.measure(request{Clients: writers, Size: o.size, Lasts: o.lasts, Pause: o.pause, Seed: seed})
			if err != nil {
				return fmt.Errorf("%s: %w", o.names[i], err)
			}
			runs[i] = append(runs[i], r)
		}
	}
	return nil
}

// ratioToQuorate formats the ratio of a quorum's p50 to Quorate's: the median over the rounds and its 95 % confidence
// interval. A quorum of the other build is compared with the same quorum of this one.
func (o *options) ratioToQuorate(runs [][]result, i int) string {
	quorateNode := slices.Index(o.names, quorums[0].name)
	if own, ok := strings.CutSuffix(o.names[i], other); ok {
		quorateNode = slices.Index(o.names, own)
	}
	if quorateNode < 0 || quorateNode == i {
		return ""
	}
	ratios := make([]float64, o.times)
	for k := range ratios {
		ratios[k] = runs[i][k].P50 / runs[quorateNode][k].P50
	}
	slices.Sort(ratios)
	off := int(math.Ceil(0.98 * math.Sqrt(float64(o.times)))) // half-width of the interval, in ranks
	low, high := max(0, o.times/2-off), min(o.times-1, o.times/2+off)
	return fmt.Sprintf("%.2f (%.2f to %.2f)", median(ratios, func(v float64) float64 { return v }), ratios[low], ratios[high])
}

// failovers measures how long there is no leader after a signal.
func (o *options) failovers(signal syscall.Signal) error {
	runs := map[string][]float64{}
	for range o.times {
		for _, name := range o.names {
			if strings.HasPrefix(name, "floor") {
				continue // this quorum has a fixed leader
			}
			q, err := o.start(name)
			if err != nil {
				return err
			}
			took, err := q.failover(signal)
			q.end()
			if err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			runs[name] = append(runs[name], float64(took.Milliseconds()))
		}
	}
	fmt.Printf("| %s | median ms | least | most |\n|---|---:|---:|---:|\n", signal)
	for _, name := range o.names {
		if ms := runs[name]; len(ms) > 0 {
			fmt.Printf("| %s | %.0f | %.0f | %.0f |\n", name, median(ms, func(v float64) float64 { return v }), slices.Min(ms), slices.Max(ms))
		}
	}
	return nil
}

func median[T any](of []T, field func(T) float64) float64 {
	var values []float64
	for _, v := range of {
		values = append(values, field(v))
	}
	slices.Sort(values)
	return (values[(len(values)-1)/2] + values[len(values)/2]) / 2
}
