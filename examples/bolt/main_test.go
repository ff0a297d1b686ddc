package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"
	"go.etcd.io/bbolt"

	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/impl/replicated/simtest"
	"github.com/quorate/quorate/impl/snapshot"
)

// The tests leave out InitialMmapSize, so that writes do wait for snapshots.

// process is a service that a test starts and stops.
type process struct {
	service
	t    *testing.T
	url  string
	stop func() error
}

func newProcess(t *testing.T, cfg replicated.Config) *process {
	cfg.Logger, cfg.SnapshotBytes = slog.New(slog.DiscardHandler), 64<<10
	cfg.Tune = func(c *node.Config) { // a new node then gets the leader's database, instead of its log
		c.Log.SegmentBytes, c.Retention = 64<<10, snapshot.Retention{MaxBytes: 1, MaxMs: -1}
	}
	return &process{t: t, node: cfg, dir: t.TempDir()}
}

// start returns at once. Requests wait in the listener until the node is open.
func (p *process) start() *process {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(p.t, err)
	ctx, cancel := context.WithCancel(context.Background())
	ended, s := make(chan error, 1), p.service
	go func() { ended <- s.run(ctx, listener) }()
	stop := sync.OnceValue(func() error {
		cancel()
		return <-ended
	})
	p.url, p.stop = "http://"+listener.Addr().String(), stop
	p.t.Cleanup(func() { require.NoError(p.t, stop()) })
	return p
}

// do returns the status and the body of a response. It repeats a request that has had no effect.
func (p *process) do(method, path, body string) (result string) {
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: 2 * time.Minute}
	for deadline := time.Now().Add(2 * time.Minute); time.Now().Before(deadline); {
		request, err := http.NewRequest(method, p.url+path, strings.NewReader(body))
		require.NoError(p.t, err)
		response, err := client.Do(request)
		require.NoError(p.t, err)
		text, err := io.ReadAll(response.Body)
		require.NoError(p.t, err)
		response.Body.Close()
		result = strings.TrimSpace(fmt.Sprintf("%d %s", response.StatusCode, text))
		if response.StatusCode != http.StatusServiceUnavailable {
			break
		}
	}
	return result
}

// grow writes so much that bbolt remaps its file, and the nodes trim their logs.
func (p *process) grow(prefix string) {
	for i := range 8 {
		require.Equal(p.t, "200", p.do("PUT", fmt.Sprint("/keys/", prefix, i), strings.Repeat("x", 64<<10)))
	}
}

func TestService(t *testing.T) {
	addrs := []string{loopback.Addr(t), loopback.Addr(t), loopback.Addr(t)}
	var all []*process
	for id, addr := range addrs {
		all = append(all, newProcess(t, replicated.Config{ID: id, Addr: addr, Join: addrs, Bootstrap: true}).start())
	}
	require.Equal(t, "200", all[0].do("PUT", "/keys/colour", "red"))
	require.Equal(t, "200 red", all[1].do("PUT", "/keys/colour", "green"))
	require.Equal(t, "200", all[0].do("PUT", "/keys/caf%E9", "not UTF-8"))
	require.Equal(t, "200 not UTF-8", all[1].do("GET", "/keys/caf%E9", ""))
	require.Equal(t, "404 no such key", all[2].do("GET", "/keys/shape", ""))
	require.Contains(t, all[2].do("PUT", "/keys/"+strings.Repeat("k", bbolt.MaxKeySize+1), ""), "400 a key must have")

	for i, p := range all {
		require.NoError(t, p.stop())
		all[(i+1)%len(all)].grow(fmt.Sprint("without", i, "-"))
		p.node.Bootstrap = false
		require.Equal(t, "200 green", p.start().do("GET", "/keys/colour", ""))
	}
	observer := newProcess(t, replicated.Config{ID: 9, Addr: loopback.Addr(t), Join: addrs, Observer: true}).start()
	require.Equal(t, "200 green", observer.do("GET", "/keys/colour", ""))

	require.Equal(t, "200", all[1].do("PUT", "/backups/monday", ""))
	require.Equal(t, "200 green", all[1].do("PUT", "/keys/colour", "blue"))
	backup := filepath.Join(all[1].dir, "backups", "monday")
	restored := newProcess(t, replicated.Config{Addr: loopback.Addr(t), Restore: backup}).start()
	require.Equal(t, "200 green", restored.do("PUT", "/keys/colour", "white"))
}

// A read transaction that stayed open would block the next write that makes the file grow, and Close.
func TestInterruptedBackupsEndTheirTransactions(t *testing.T) {
	dir := t.TempDir()
	machine, err := openStore(filepath.Join(dir, "state.db"), nil)
	require.NoError(t, err)
	n, err := replicated.Open(t.Context(), replicated.Config{
		Dir: filepath.Join(dir, "node"), Addr: loopback.Addr(t), Bootstrap: true, Machine: machine, Logger: slog.New(slog.DiscardHandler),
	})
	require.NoError(t, err)
	_, err = n.Apply(t.Context(), put("key", "value"))
	require.NoError(t, err)

	err = context.DeadlineExceeded
	for timeout := 20 * time.Microsecond; err != nil; timeout += timeout / 16 {
		require.ErrorIs(t, err, context.DeadlineExceeded)
		ctx, cancel := context.WithTimeout(t.Context(), timeout)
		err = n.Backup(ctx, filepath.Join(dir, "backup"))
		cancel()
	}
	require.NoError(t, n.Close())
	require.Zero(t, machine.db.Stats().OpenTxN)
	require.NoError(t, machine.Close())
}

func put(key, value string) []byte {
	encoded, _ := json.Marshal(command{Key: []byte(key), Value: []byte(value)})
	return encoded
}

func TestSimulated(t *testing.T) {
	for seed := range uint64(2) {
		dir := t.TempDir()
		report, err := simtest.Operate(simtest.Config{
			Seed: seed, Duration: 2 * time.Second, Model: register,
			New: func() replicated.StateMachine {
				own, err := os.MkdirTemp(dir, "")
				require.NoError(t, err)
				machine, err := openStore(filepath.Join(own, "state.db"), &bbolt.Options{NoSync: true}) // no real power fails
				require.NoError(t, err)
				t.Cleanup(func() { require.NoError(t, machine.Close()) })
				return machine
			},
			Next: func(r *rand.Rand) simtest.Op {
				if r.IntN(3) == 0 {
					return simtest.Op{Query: true, Input: []byte("key")}
				}
				return simtest.Op{Input: put("key", fmt.Sprintf("%0500d", r.Int()))}
			},
			State: func(m replicated.StateMachine) []byte { return m.Query([]byte("key")) },
		})
		require.NoError(t, err)
		require.Positive(t, report.StatesCompared)
	}
}

// register specifies one key. Its state is the result of a query.
var register = porcupine.Model{
	Init: func() any { return string(missing) },
	Step: func(state, input, output any) (bool, any) {
		isRight, op := string(output.([]byte)) == state, input.(simtest.Op)
		var c command
		if op.Query || json.Unmarshal(op.Input, &c) != nil {
			return isRight, state
		}
		return isRight, string(found) + string(c.Value)
	},
}

func TestStoreStopsAtALaterVersionsCommand(t *testing.T) {
	s, err := openStore(filepath.Join(t.TempDir(), "state.db"), nil)
	require.NoError(t, err)
	defer s.Close()
	empty, _ := s.StateDigest()
	_, err = s.ApplyBatch([]int64{1, 2}, [][]byte{put("key", "value"), []byte(`{"Key": "aw==", "IfMissing": true}`)})
	require.ErrorContains(t, err, "upgrade this node")
	index, err := s.Index()
	require.NoError(t, err)
	require.Zero(t, index, "the upgraded node must get both commands again")

	_, err = s.ApplyBatch([]int64{1}, [][]byte{put("key", "value")})
	require.NoError(t, err)
	written, _ := s.StateDigest()
	require.NotEqual(t, empty, written)
}
