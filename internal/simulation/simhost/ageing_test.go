package simhost

import (
	"bytes"
	"errors"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
)

func faultOf(t *testing.T, err error) *FaultError {
	fault, ok := errors.AsType[*FaultError](err)
	require.True(t, ok, "%v", err)
	return fault
}

func TestDiskWithSize(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newWorld().NewComputer("a")
		disk := c.Start().Host.FS
		require.NoError(t, fs.WriteFile(disk, "/old", make([]byte, 1000)))
		c.LimitSpace(100, time.Minute)
		f := must(disk.Create("/new"))
		must(f.WriteAt(make([]byte, 100), 0))
		_, err := f.WriteAt(make([]byte, 500), 100)
		require.ErrorIs(t, err, syscall.ENOSPC)
		require.Equal(t, FullDisk, faultOf(t, err).Fault)
		require.NoError(t, disk.Remove("/old"))
		must(f.WriteAt(make([]byte, 500), 100))
	})
}

func TestFilesAndSocketsShareDescriptors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newWorld().NewComputer("a")
		p := c.Start()
		l, client, _ := connect(p.Host, p.Host)
		c.LimitDescriptors(1, time.Minute)
		f := must(p.Host.FS.Create("/a"))
		require.Equal(t, []string{"/a"}, p.Usage().Files)
		_, err := p.Host.Dial(t.Context(), "tcp", l.Addr().String())
		require.ErrorIs(t, err, syscall.EMFILE)
		time.Sleep(longerBreak / 2)
		_, err = p.Host.FS.List("/")
		require.Equal(t, longerBreak/2, faultOf(t, err).At.Sub(faultOf(t, err).Since))
		f.Close()
		must(p.Host.FS.List("/"))

		client.Close()
		time.Sleep(time.Second)
		require.Equal(t, Usage{Accepted: 1, HalfClosed: 1, Listeners: 1}, p.Usage())
	})
}

func TestShortagesFormOneSeries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const hang = 10 * longerBreak
		c := newWorld().NewComputer("a")
		disk := c.Start().Host.FS
		lasted := func() time.Duration {
			_, err := disk.Create("/a")
			return faultOf(t, err).At.Sub(faultOf(t, err).Since)
		}
		c.Inject(FullDisk, time.Hour)
		require.Zero(t, lasted())
		c.LimitDescriptors(0, time.Hour)
		c.Inject(HungDisk, hang)
		require.GreaterOrEqual(t, lasted(), hang)
		time.Sleep(longerBreak)
		require.Zero(t, lasted())
	})
}

func TestBadSector(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, content := newWorld().NewComputer("a"), bytes.Repeat([]byte("a"), 3*fs.SectorSize)
		require.NoError(t, fs.WriteFile(c.Disk(), "/a", content))
		require.True(t, must(c.SpoilSector("/a", fs.SectorSize+100)))
		c.PowerOff(0)
		disk := c.Start().Host.FS
		require.NoError(t, disk.Rename("/a", "/b"))
		f := must(disk.Open("/b"))
		n, err := f.ReadAt(make([]byte, len(content)), 0)
		require.True(t, fs.IsUnreadable(err), "%v", err)
		require.Equal(t, fs.SectorSize, n)
		_, err = f.ReadAt(make([]byte, 1), 2*fs.SectorSize-1)
		require.ErrorIs(t, err, syscall.EIO)
		must(f.ReadAt(make([]byte, 1), 2*fs.SectorSize))
		must(f.WriteAt(content, 0))
		require.Equal(t, content, must(fs.ReadFile(disk, "/b")))
	})
}

func TestHungDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, began := newWorld().NewComputer("a"), time.Now()
		c.Inject(HungDisk, time.Minute)
		must(c.Start().Host.FS.Create("/a"))
		require.GreaterOrEqual(t, time.Since(began), time.Minute)
	})
}

// The seed of the delays decides which of two writers is first.
func TestDelaysChooseTheOrder(t *testing.T) {
	first := func(seed uint64) (name string) {
		synctest.Test(t, func(*testing.T) {
			w := newWorld()
			w.Delay(Delays{Seed: seed, Share: 2, Lengths: []time.Duration{time.Second}, Until: never, Weight: func(string) int { return 0 }})
			p, done := w.NewComputer("a").Start(), make(chan string, 2)
			for _, name := range []string{"/early.a", "/late.b"} {
				go p.Run(func() {
					must(p.Host.FS.Create(name))
					done <- name
				})
				time.Sleep(time.Microsecond)
			}
			name = <-done
			<-done
		})
		return name
	}
	seen := map[string]bool{}
	for seed := range uint64(20) {
		seen[first(seed)] = true
		require.Equal(t, first(seed), first(seed))
	}
	require.Len(t, seen, 2)
}
