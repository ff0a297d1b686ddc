package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/impl/replicated/simtest"
	"github.com/stretchr/testify/require"
)

// service is a running kv.
type service struct {
	t       *testing.T
	cfg     replicated.Config
	http    string
	backups string
	stop    func() error
	ended   chan struct{}
}

func (s *service) start() *service {
	ctx, cancel := context.WithCancel(context.Background())
	var err error
	ended := make(chan struct{})
	go func() { err = run(ctx, s.cfg, s.http, s.backups); close(ended) }()
	stop := func() error { cancel(); <-ended; return err }
	s.stop, s.ended = stop, ended
	s.t.Cleanup(func() { require.NoError(s.t, stop()) })
	return s
}

// do returns the status and body of a response. It retries while the service is down or has no leader.
func (s *service) do(method, path, body string, headers ...string) string {
	s.t.Helper()
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: time.Minute}
	for deadline := time.Now().Add(2 * time.Minute); ; time.Sleep(5 * time.Millisecond) {
		q, err := http.NewRequest(method, "http://"+s.http+path, strings.NewReader(body))
		require.NoError(s.t, err)
		for header := range slices.Chunk(headers, 2) {
			q.Header.Set(header[0], header[1])
		}
		r, err := client.Do(q)
		if err == nil {
			text, _ := io.ReadAll(r.Body)
			if r.Body.Close(); r.StatusCode < 500 {
				return strings.TrimSpace(fmt.Sprintf("%d %s", r.StatusCode, text))
			}
		}
		select {
		case <-s.ended:
			s.t.Fatalf("the service has ended: %v", s.stop())
		default:
		}
		require.True(s.t, time.Now().Before(deadline), "%s %s: %v", method, path, err)
	}
}

// TestService follows the walkthrough in docs/embedding.md.
func TestService(t *testing.T) {
	backups := filepath.Join(t.TempDir(), "backups")
	start := func(cfg replicated.Config) *service {
		cfg.Dir = t.TempDir()
		return (&service{t: t, cfg: cfg, http: loopback.Addr(t), backups: backups}).start()
	}
	all := []string{loopback.Addr(t), loopback.Addr(t), loopback.Addr(t)}
	one := start(replicated.Config{ID: 1, Addr: all[0], Join: all, Bootstrap: true})
	two := start(replicated.Config{ID: 2, Addr: all[1], Join: all, Bootstrap: true})
	three := start(replicated.Config{ID: 3, Addr: all[2], Join: all, Bootstrap: true})
	for _, s := range []*service{one, two, three} {
		s.do("GET", "/status", "") // it answers once it is a voter
	}
	require.Equal(t, "200", two.do("PUT", "/keys/colour", "red"))
	require.Equal(t, "200 red", three.do("GET", "/keys/colour", ""))
	require.Equal(t, "404 no such key", one.do("GET", "/keys/shape", ""))

	session := strings.TrimPrefix(two.do("POST", "/sessions", ""), "200 ")
	for _, s := range []*service{two, three} { // the retry is not a conflict
		require.Equal(t, "200", s.do("PUT", "/keys/colour?if=red", "blue", "Session", session, "Sequence", "1"))
	}
	require.Contains(t, one.do("PUT", "/keys/colour?if=red", "green"), "409")
	require.Contains(t, one.do("DELETE", "/keys/colour", "", "Session", session, "Sequence", "0"), "410")
	require.Contains(t, one.do("PUT", "/backups/..%2Fout", ""), "400")
	require.Contains(t, one.do("PUT", "/leader/9", ""), "422 node 9 is not a voter")
	require.Contains(t, one.do("GET", "/metrics", ""), "number_of_voters 3")

	require.Equal(t, "200", three.do("POST", "/snapshot", ""))
	require.NoError(t, three.stop())
	require.Equal(t, "200 blue", three.start().do("GET", "/keys/colour", ""))
	require.Equal(t, "200", three.do("PUT", "/backups/monday", ""))
	require.Equal(t, "200", two.do("DELETE", "/keys/colour", ""))
	require.Equal(t, "200", two.do("POST", "/leave", ""))

	restored := start(replicated.Config{ID: 1, Addr: loopback.Addr(t), Restore: filepath.Join(backups, "monday")})
	require.Equal(t, "200 blue", restored.do("GET", "/keys/colour", ""))
}

// The store is linearizable under simulated faults.
func TestSimulated(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	for seed := range uint64(5) {
		_, err := simtest.Run(simtest.Config{
			Seed: seed,
			New:  func() replicated.StateMachine { return newStore() },
			Next: func(r *rand.Rand) simtest.Op {
				if r.IntN(2) == 0 {
					return simtest.Op{Query: true, Input: []byte("key")}
				}
				put, _ := json.Marshal(command{Key: "key", Value: fmt.Append(nil, r.Int())})
				return simtest.Op{Input: put}
			},
			Model: porcupine.Model{
				Init: func() any { return "" },
				Step: func(state, input, output any) (bool, any) {
					op, result := input.(simtest.Op), string(output.([]byte))
					if op.Query {
						return result == state, state
					}
					var c command
					json.Unmarshal(op.Input, &c)
					return result == done, "=" + string(c.Value)
				},
			},
		})
		require.NoError(t, err)
	}
}

func TestStoreStopsAtALaterVersionsCommand(t *testing.T) {
	s := newStore()
	require.Panics(t, func() { s.Apply([]byte(`{"Key": "k", "IfMissing": true}`)) })
	require.Empty(t, s.values)
}

func TestDigestShowsADifferentValue(t *testing.T) {
	digest := func(values map[string][]byte) uint64 {
		hash, _ := (&store{values}).StateDigest()
		return hash
	}
	both := map[string][]byte{"a": []byte("1"), "b": []byte("2")}
	require.Equal(t, digest(both), digest(map[string][]byte{"b": []byte("2"), "a": []byte("1")}))
	require.NotEqual(t, digest(both), digest(map[string][]byte{"a": []byte("2"), "b": []byte("1")}))
}
