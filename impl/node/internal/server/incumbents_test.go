package server

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/internal/node/host"
)

// distantOriginal is a voter whose address responds only after a long handshake.
type distantOriginal struct {
	home    Home
	process wire.Process
}

func (d distantOriginal) Home(wire.Process) Home     { return d.home }
func (d distantOriginal) Moved(wire.Process, string) {}

func (d distantOriginal) ProcessAt(ctx context.Context, _ string, _ time.Duration) wire.Process {
	select {
	case <-time.After(400 * time.Millisecond):
		return d.process
	case <-ctx.Done():
		return wire.Process{}
	}
}

// A static voter never counts as moved. Its followers must still wait for it, since they have just heard from it.
func TestCopyOfADistantStaticLeaderIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		original := distantOriginal{Home{Addr: "original:1", Led: time.Now()}, wire.Process{ID: 1, Replica: 7, Run: 1}}
		s := &Server{cfg: Config{Replicas: original, FetchTimeout: 2 * time.Second}}

		code, _ := s.judge(t.Context(), wire.Process{ID: 1, Replica: 7, Run: 2, Addr: "copy:1"})
		require.Equal(t, core.ErrorCode(wire.OtherProcessResponds), code)
	})
}

// address is the home of a voter. It drops all packets while it has no process.
type address struct {
	process wire.Process
	trip    time.Duration // of the link
	busy    time.Duration // how long the process takes to respond, after its host has accepted the connection
}

func (*address) Home(wire.Process) Home     { return Home{Addr: "home:1"} }
func (*address) Moved(wire.Process, string) {}

func (a *address) ProcessAt(ctx context.Context, _ string, toConnect time.Duration) wire.Process {
	if a.process.Run == 0 || a.trip > toConnect {
		host.Sleep(ctx, toConnect)
		return wire.Process{}
	}
	if host.Sleep(ctx, 2*a.trip+a.busy) != nil {
		return wire.Process{}
	}
	return a.process
}

// Only the restart of a process that was seen to end is spared the wait for a silent address, and no copy gains from that.
func TestWaitAfterTheLastConnection(t *testing.T) {
	const brief, busy, far = 250 * time.Millisecond, 200 * time.Millisecond, 20 * time.Millisecond
	process := func(run uint64, addr string) wire.Process {
		return wire.Process{ID: 1, Replica: 7, Run: run, Addr: addr}
	}
	first, restarted := process(1, "home:1"), process(2, "home:1")
	for name, row := range map[string]struct {
		// These are at the address when the first process's last connection has ended, and when the newcomer connects.
		afterwards, later wire.Process
		pause, trip       time.Duration
		newcomerAddr      string
		wait              time.Duration
		code              core.ErrorCode
	}{
		"a restart":                             {newcomerAddr: "home:1", wait: brief / 32},
		"a restart after a long time":           {newcomerAddr: "home:1", pause: goneFor, wait: brief},
		"another address":                       {newcomerAddr: "other:1", wait: brief},
		"the first had only closed connections": {newcomerAddr: "home:1", afterwards: first, wait: brief},
		"a clone of a busy, restarted original": {newcomerAddr: "home:1", later: restarted, wait: busy, code: wire.OtherProcessResponds},
		"a distant restart":                     {newcomerAddr: "home:1", trip: far, wait: 2 * far},
		"a clone of a distant, restarted original": {
			newcomerAddr: "home:1", later: restarted, trip: far, wait: 2*far + busy, code: wire.OtherProcessResponds,
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				home := &address{process: first, trip: row.trip}
				s := &Server{cfg: Config{Replicas: home, FetchTimeout: 8 * brief}}
				s.incumbents.byReplica = map[uint64]*incumbent{}
				s.judge(t.Context(), first)
				conn := &Conn{s: s}
				s.incumbents.add(conn, first)
				home.process, home.busy = row.afterwards, busy
				require.True(t, s.incumbents.remove(conn))
				s.checkGone(t.Context(), conn.incumbent)
				time.Sleep(row.pause)

				home.process = row.later
				began := time.Now()
				code, _ := s.judge(t.Context(), process(3, row.newcomerAddr))
				require.Equal(t, row.code, code)
				require.Equal(t, row.wait, time.Since(began))
			})
		})
	}
}

// vacated is the silent address of a voter that runs elsewhere now.
type vacated struct {
	address
	reported string
}

func (*vacated) Home(wire.Process) Home                { return Home{Addr: "home:1", IsElsewhere: true} }
func (v *vacated) Moved(p wire.Process, former string) { v.reported = former + " to " + p.Addr }

func TestMoveOfAVoterIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		home := new(vacated)
		s := &Server{cfg: Config{Replicas: home, FetchTimeout: 2 * time.Second}}
		code, _ := s.judge(t.Context(), wire.Process{ID: 1, Replica: 7, Run: 2, Addr: "new:1"})
		require.Equal(t, core.None, code)
		require.Equal(t, "home:1 to new:1", home.reported)
	})
}
