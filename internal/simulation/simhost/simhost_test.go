package simhost

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"path"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/internal/node/host"
)

func newWorld() *World {
	return NewWorld(1, Hardware{Latency: time.Millisecond, Flush: time.Millisecond, Window: 16 << 10})
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func connect(from, to *host.Host) (l host.Listener, client, server net.Conn) {
	l = must(to.Listen("127.0.0.1:0"))
	client = must(from.Dial(context.Background(), "tcp", l.Addr().String()))
	return l, client, must(l.Accept())
}

func read(c net.Conn, within time.Duration) error {
	c.SetReadDeadline(time.Now().Add(within))
	_, err := c.Read(make([]byte, 1))
	return err
}

// The same calls have the same outcomes on the real operating system and on a simulated one.
func TestLikeOS(t *testing.T) {
	check := func(t *testing.T, h *host.Host, dir string) {
		l, client, server := connect(h, h)
		_, err := h.Listen(l.Addr().String())
		require.ErrorIs(t, err, syscall.EADDRINUSE)
		require.ErrorIs(t, read(server, time.Millisecond), os.ErrDeadlineExceeded)
		client.SetWriteDeadline(time.Now().Add(50 * time.Millisecond))
		written, err := client.Write(make([]byte, 64<<20))
		require.ErrorIs(t, err, os.ErrDeadlineExceeded, "the peer does not read")
		client.Close()
		require.ErrorIs(t, read(client, time.Minute), net.ErrClosed)
		server.SetDeadline(time.Time{})
		require.EqualValues(t, written, must(io.Copy(io.Discard, server)))
		server.Close()
		l.Close()
		_, err = l.Accept()
		require.ErrorIs(t, err, net.ErrClosed)

		require.NoError(t, fs.MkdirAll(h.FS, dir))
		unlock := must(h.Lock(dir))
		_, err = h.Lock(dir)
		require.Error(t, err)
		require.True(t, h.InUse(dir))
		unlock()
		require.False(t, h.InUse(dir))
		f := must(h.FS.Open(path.Join(dir, ".lock")))
		f.Close()
		_, err = f.WriteAt([]byte("a"), 0)
		require.ErrorIs(t, err, os.ErrClosed)
		require.ErrorIs(t, h.FS.Remove(dir), syscall.ENOTEMPTY)
		require.NoError(t, fs.RemoveAll(h.FS, dir))
		require.False(t, fs.Exists(h.FS, dir))
	}
	check(t, host.OS, t.TempDir())
	synctest.Test(t, func(t *testing.T) { check(t, newWorld().NewComputer("a").Start().Host, "/dir") })
}

func TestNetworkFaults(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		a, b := w.NewComputer("a"), w.NewComputer("b")
		from := a.Start().Host
		l, client, server := connect(from, b.Start().Host)
		a.Cut(b, time.Minute)
		must(client.Write([]byte("a")))
		must(server.Write([]byte("b")))
		require.NoError(t, read(client, time.Second), "the other direction works")
		require.ErrorIs(t, read(server, time.Second), os.ErrDeadlineExceeded)
		require.NoError(t, read(server, time.Minute))

		a.Inject(Throttled, time.Minute)
		began := time.Now()
		server.SetDeadline(time.Time{})
		go client.Write(make([]byte, 10*throttledBandwidth))
		must(io.CopyN(io.Discard, server, 10*throttledBandwidth))
		require.InDelta(t, 10, time.Since(began).Seconds(), 0.1)

		b.PowerOff(time.Minute)
		must(client.Write([]byte("a")))
		require.ErrorIs(t, read(client, time.Second), os.ErrDeadlineExceeded, "a computer without power is silent")
		require.ErrorIs(t, read(client, time.Minute), syscall.ECONNRESET)
		_, err := from.Dial(t.Context(), "tcp", l.Addr().String())
		require.ErrorIs(t, err, syscall.ECONNREFUSED)
	})
}

func TestOnlyPowerFailuresLoseData(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newWorld().NewComputer("a")
		p := c.Start()
		require.NoError(t, fs.WriteFile(p.Host.FS, "/flushed", nil))
		const unflushed = 20
		for i := range unflushed {
			must(p.Host.FS.Create(fmt.Sprint("/", i)))
		}
		p.Kill()
		require.Error(t, p.Host.FS.Remove("/flushed"))
		require.Len(t, must(c.Disk().List("/")), 1+unflushed)
		c.PowerOff(0)
		require.Less(t, len(must(c.Disk().List("/"))), 1+unflushed)
		require.True(t, fs.Exists(c.Disk(), "/flushed"))
	})
}

func TestRunReportsLeaks(t *testing.T) {
	require.NoError(t, Run(func() { time.Sleep(time.Hour) }))
	require.Error(t, Run(func() { go func() { <-make(chan int) }() }))
}
