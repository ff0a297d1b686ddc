package server

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/wire"
)

// distantOriginal is a voter whose address responds only after a long handshake.
type distantOriginal struct {
	home    Home
	process wire.Process
}

func (d distantOriginal) Home(wire.Process) Home     { return d.home }
func (d distantOriginal) Moved(wire.Process, string) {}

func (d distantOriginal) ProcessAt(ctx context.Context, _ string) wire.Process {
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
