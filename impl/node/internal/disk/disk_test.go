package disk

import (
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
)

// The loop may wait for any operation, and then starts no write that could show that the disk hangs.
func TestEveryOperationIsTimed(t *testing.T) {
	inner := fs.NewDouble()
	d := New(inner, 0, func() bool { return false })
	f, err := d.Create("0.log")
	require.NoError(t, err)
	var pending []string
	note := func() fs.Fault {
		oldest, _ := d.Oldest()
		pending = append(pending, oldest.What)
		return fs.None
	}
	inner.Fail(func(fs.Op) fs.Fault { return note() })
	inner.FailRead(func(int, string) fs.Fault { return note() })
	_, err = f.WriteAt([]byte("a"), 0)
	require.NoError(t, err)
	_, err = f.ReadAt(make([]byte, 1), 0)
	require.NoError(t, err)
	require.NoError(t, f.Truncate(0))
	require.NoError(t, d.Remove("0.log"))
	require.Equal(t, []string{"write 0.log", "read 0.log", "truncate 0.log", "remove 0.log"}, pending)
}

func TestPatienceBeginsWithTheShortage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const patience, hang = 30 * time.Second, 29 * time.Second
		d, began := New(fs.NewDouble(), patience, func() bool { return false }), time.Now()
		err := d.do("open", "0.log", IsShortage, func() error {
			time.Sleep(time.Until(began.Add(hang)))
			return syscall.EMFILE
		})
		require.ErrorIs(t, err, syscall.EMFILE)
		require.InDelta(t, hang+patience, time.Since(began), float64(lastRetry))
	})
}
