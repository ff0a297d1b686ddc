package node

import (
	"math"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/traces/event"
	"github.com/stretchr/testify/require"
)

// distantCluster starts three nodes that reach each other through proxies with a delay.
func distantCluster(t *testing.T, adjust func(*Config)) *cluster {
	var voters []Voter
	var proxies []net.Listener
	for id := range core.ReplicaID(3) {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		require.NoError(t, err)
		t.Cleanup(func() { l.Close() })
		voters, proxies = append(voters, Voter{ID: id + 1, Addr: l.Addr().String()}), append(proxies, l)
	}
	c := newCluster(t, 3, true, func(cfg *Config) {
		cfg.Voters = voters
		cfg.Core = core.Config{} // with shorter timeouts than the defaults, the delayed votes of a busy machine all come too late
		adjust(cfg)
	})
	for i, l := range proxies {
		go loopback.Delay(l, c.voters[i].Addr, 3*time.Millisecond)
	}
	return c
}

// Distant voters park several fetches, unless one end does not support that, and all get the same log.
func TestPipelining(t *testing.T) {
	t.Parallel() // its cases are not, since their writers would starve each other
	ca := newAuthority(t, "ca")
	for name, adjust := range map[string]func(*Config){
		"tcp":   func(*Config) {},
		"tls":   func(cfg *Config) { cfg.TLS = ca.tls("node", "127.0.0.1", ClientAuthNone) },
		"mixed": func(cfg *Config) { cfg.DisablePipelining = cfg.ID == 3 },
		"off":   func(cfg *Config) { cfg.DisablePipelining = true },
	} {
		t.Run(name, func(t *testing.T) {
			c := distantCluster(t, adjust)
			write := func() {
				var writers sync.WaitGroup
				for w := range 8 {
					writers.Go(func() {
						time.Sleep(time.Duration(w) * time.Millisecond) // spreads the writes over a round trip
						for range 3 {
							c.append(strings.Repeat("x", 1<<(2*w+3)))
						}
					})
				}
				writers.Wait()
			}
			for deadline := time.Now().Add(time.Minute); ; {
				write()
				leader := c.leader()
				if c.config(leader).DisablePipelining && name == "mixed" {
					c.kill(leader)
					c.leader()
					c.start(leader)
				} else if name == "off" || c.nodes[leader].Network().Requests > core.MaxFetchWindow/2 {
					break
				}
				require.True(t, time.Now().Before(deadline), "no window was opened")
			}
			write()
			leader := c.leader()
			c.kill(leader)
			write()
			c.start(leader)
			c.converge()
			for i, n := range c.nodes {
				require.Equal(t, c.nodes[0].values.from(0, 0, math.MaxInt), n.values.from(0, 0, math.MaxInt))
				n.Kill()
				pipelined := slices.ContainsFunc(readTrace(t, c.config(i).Trace), func(e event.Event) bool {
					return e.Action == "HandleFetchResponse" && e.Recv.LastEpoch != 0
				})
				require.False(t, pipelined && c.config(i).DisablePipelining)
			}
			c.checkTraces()
		})
	}
}
