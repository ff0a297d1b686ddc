package peers

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node/internal/lifecycle"
	"github.com/stretchr/testify/require"
)

// An unreachable peer is tried less and less often.
func TestReconnectBackoff(t *testing.T) {
	for timeout, want := range map[core.Ticks][2]time.Duration{
		0: {50 * time.Millisecond, 500 * time.Millisecond}, 1000: {50 * time.Millisecond, 500 * time.Millisecond},
		150: {50 * time.Millisecond, 75 * time.Millisecond}, 20: {10 * time.Millisecond, 10 * time.Millisecond}, 60_000: {50 * time.Millisecond, 500 * time.Millisecond},
	} {
		least, most := Backoff(core.Config{ElectionTimeout: timeout})
		require.Equal(t, want, [2]time.Duration{least, most})
	}
	var captured bytes.Buffer
	group := lifecycle.New(slog.New(slog.NewTextHandler(&captured, nil)))
	n := NewPool(Config{Addresses: new(AddressBook)}, group, nil)
	d := new(dialState)
	for i, want := range []time.Duration{50, 100, 200, 400, 500, 500} {
		began := time.Now()
		n.dialed(d, 2, "h:1", fmt.Errorf("attempt %d", i/3))
		wait := d.next.Sub(began)
		require.GreaterOrEqual(t, wait, want*time.Millisecond*8/10)
		require.LessOrEqual(t, wait, want*time.Millisecond*12/10+time.Second)
	}
	require.Equal(t, 2, strings.Count(captured.String(), `addr=h:1 error="attempt`), "the same failure is logged once")
	require.NoError(t, d.wait(group.Ctx))
	require.False(t, time.Now().Before(d.next))
	n.dialed(d, 2, "h:1", nil)
	require.NoError(t, d.wait(group.Ctx))
	require.Contains(t, captured.String(), "connected again")
	group.Fail(nil)
	d.next = time.Now().Add(time.Hour)
	require.Error(t, d.wait(group.Ctx))
}

func TestConnectionRestartsTheBackoff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		group := lifecycle.New(slog.New(slog.DiscardHandler))
		defer group.Fail(lifecycle.ErrStopped)
		pool, d, refused := NewPool(Config{Addresses: new(AddressBook)}, group, nil), new(dialState), errors.New("refused")
		for _, outcome := range []error{refused, refused, refused, nil, refused} {
			pool.dialed(d, 2, "h:1", outcome)
		}
		least, _ := Backoff(core.Config{})
		require.LessOrEqual(t, time.Until(d.next), least*12/10)
	})
}
