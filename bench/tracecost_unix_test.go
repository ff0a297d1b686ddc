//go:build unix

package bench

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log/slog"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/internal/shared/launch"
	"github.com/quorate/quorate/traces/event"
)

// BenchmarkTraceCost measures the additional CPU time per commit, user and system, when all three nodes of a quorum
// record a trace. Clients are connections from another process, or callers in this one, whose commits cost a third
// as much. Two quorums, of which one records, run in short alternating turns, so that background load affects both
// equally; they swap roles halfway. It prints the mean difference over pairs of turns, in percent of the mean cost
// without a trace, with its 95 % confidence interval.
func BenchmarkTraceCost(b *testing.B) {
	slog.SetLogLoggerLevel(slog.LevelError) // each new voter warns of its empty log
	defer slog.SetLogLoggerLevel(slog.LevelInfo)
	for _, load := range []costLoad{
		{"clients", costClients, costAppends}, {"callers", costClients, costAppends}, {"callers", 1, costAppends / 8},
	} {
		b.Run(fmt.Sprintf("%s=%d", load.who, load.writers), func(b *testing.B) {
			for range b.N {
				traceCost(b, load)
			}
		})
	}
}

// costLoad is some clients or callers, and the appends that they make together in one turn.
type costLoad struct {
	who              string
	writers, appends int
}

func (l costLoad) turn(b *testing.B, leader *node.Node) turn {
	if l.who == "clients" {
		return connections(b, leader)
	}
	return callers(b, leader, l.writers, l.appends)
}

const (
	costPairs   = 240
	costClients = 256
	costAppends = 1 << 12 // appends per turn
	// quantile is the 97.5 % quantile of Student's t distribution with costPairs - 1 degrees of freedom.
	quantile = 1.970
)

// turn makes the clients of a quorum perform their appends.
type turn func()

func traceCost(b *testing.B, load costLoad) {
	var quorums [2][]*node.Node
	var turns [2]turn
	for i := range quorums {
		var leader *node.Node
		leader, quorums[i] = startNodesWith(b, func(cfg *node.Config) {
			cfg.Machine, cfg.ClientListen = discard{}, "127.0.0.1:0"
		})
		turns[i] = load.turn(b, leader)
		turns[i]()
	}
	cost := func(quorum int) float64 {
		began := processorTime(b)
		turns[quorum]()
		return float64(processorTime(b) - began)
	}
	dir := b.TempDir()
	var off, more []float64
	var events int64
	for half := range 2 {
		silent, traced := half, 1-half
		for i, n := range quorums[traced] {
			require.NoError(b, n.StartTrace(context.Background(), filepath.Join(dir, fmt.Sprintf("%d-%d%s", half, i, event.BinaryExt))))
		}
		for pair := range costPairs / 2 {
			var with, without float64
			if pair%2 == 0 {
				without, with = cost(silent), cost(traced)
			} else {
				with, without = cost(traced), cost(silent)
			}
			off, more = append(off, without), append(more, with-without)
		}
		for _, n := range quorums[traced] {
			_, k := n.Tracing()
			events += k
			require.NoError(b, n.StopTrace())
		}
	}
	base, _ := interval(off)
	mean, half := interval(more)
	appends := float64(load.appends)
	perCommit := float64(events) / appends / costPairs
	b.Logf("%d %s, %d pairs of turns of %d commits: %.2f µs of CPU a commit without a trace; with one %+.2f %%, of 95 %% [%.2f, %.2f]; %.2f events a commit, %.0f ns a commit",
		load.writers, load.who, costPairs, load.appends, base/appends/1e3,
		100*mean/base, 100*(mean-half)/base, 100*(mean+half)/base, perCommit, mean/appends)
	b.ReportMetric(100*mean/base, "%more-cpu")
	b.ReportMetric(100*half/base, "±%")
	b.ReportMetric(base/appends, "off-ns/commit")
	b.ReportMetric(perCommit, "events/commit")
	b.ReportMetric(0, "ns/op")
}

// callers returns a turn whose clients call the leader directly in this process.
func callers(b *testing.B, leader *node.Node, writers, appends int) turn {
	value := values(1)[0]
	return func() {
		var all sync.WaitGroup
		for range writers {
			all.Go(func() {
				for range appends / writers {
					if _, _, err := leader.Propose(context.Background(), [][]byte{value}); err != nil {
						b.Error(err)
						return
					}
				}
			})
		}
		all.Wait()
	}
}

// clientsVariable is the environment variable that makes the test binary run as the clients of the node at the
// given address. Each line on standard input starts a turn, and a line on standard output reports its end.
const clientsVariable = "QUORATE_BENCH_CLIENTS"

func init() {
	addr := os.Getenv(clientsVariable)
	if addr == "" {
		return
	}
	if err := serveTurns(addr); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

func serveTurns(addr string) error {
	var all [costClients]*node.Client
	for i := range all {
		var err error
		if all[i], err = node.DialClient(context.Background(), addr); err != nil {
			return err
		}
	}
	ask := &node.Request{Op: "append", Value: values(1)[0]}
	for in := bufio.NewScanner(os.Stdin); in.Scan(); {
		var wg sync.WaitGroup
		errs := make(chan error, len(all))
		for _, c := range all {
			wg.Go(func() {
				for range costAppends / costClients {
					p, err := c.Do(context.Background(), ask)
					if err == nil {
						err = p.Err()
					}
					if err != nil {
						errs <- err
						return
					}
				}
			})
		}
		wg.Wait()
		select {
		case err := <-errs:
			return err
		default:
			fmt.Println("done")
		}
	}
	return nil
}

// connections returns a turn whose clients run in another process, each with its own connection to the leader.
func connections(b *testing.B, leader *node.Node) turn {
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), clientsVariable+"="+leader.ClientAddr().String())
	cmd.Stderr = os.Stderr
	in, err := cmd.StdinPipe()
	require.NoError(b, err)
	out, err := cmd.StdoutPipe()
	require.NoError(b, err)
	launch.StartTest(b, cmd)
	lines := bufio.NewReader(out)
	return func() {
		_, err := io.WriteString(in, "turn\n")
		require.NoError(b, err)
		line, err := lines.ReadString('\n')
		require.NoError(b, err)
		require.Equal(b, "done\n", line)
	}
}

// processorTime returns the CPU time of this process.
func processorTime(b *testing.B) time.Duration {
	var u syscall.Rusage
	require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &u))
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// interval returns the mean of costPairs values and the half-width of its 95 % confidence interval.
func interval(of []float64) (mean, half float64) {
	for _, x := range of {
		mean += x / float64(len(of))
	}
	var squares float64
	for _, x := range of {
		squares += (x - mean) * (x - mean)
	}
	return mean, quantile * math.Sqrt(squares/float64(len(of)-1)/float64(len(of)))
}

// discard is a state machine that keeps nothing, so that memory does not grow.
type discard struct{}

func (discard) Apply(node.Batch) error                             { return nil }
func (discard) Snapshot() (func(node.SnapshotWriter) error, error) { return nil, node.ErrNoSnapshot }
func (discard) Load(node.SnapshotReader) error                     { return nil }
func (discard) LeaderChange(node.Leadership)                       {}
