package session

import (
	"context"
	"encoding/binary"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

const queryTime = time.Second

// concurrentDisk has executed all commands before. It counts the calls of Result, and those beside a query.
type concurrentDisk struct {
	Disk
	queries           atomic.Int32
	results, overlaps int
}

func (*concurrentDisk) QueriesRunBesideApply() {}

func (*concurrentDisk) Index() (int64, error) { return 1000, nil }

func (d *concurrentDisk) Query([]byte) []byte {
	d.queries.Add(1)
	defer d.queries.Add(-1)
	time.Sleep(queryTime)
	return nil
}

func (d *concurrentDisk) Result(int64) ([]byte, error) {
	time.Sleep(time.Millisecond)
	d.results++
	d.overlaps += int(d.queries.Load())
	return nil, nil
}

func TestResultsWaitOnceForQueries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk, id := new(concurrentDisk), ID{Offset: 1, Nonce: 7}
		m, err := NewOnDisk(disk)
		require.NoError(t, err)
		require.NoError(t, m.Apply(id.Offset, binary.BigEndian.AppendUint64([]byte{openRecord}, id.Nonce)))
		go func() {
			for range 5 {
				view, _ := m.View(context.Background()) // it fails only when the context ends
				view.Query(nil)
			}
		}()
		synctest.Wait()
		began := time.Now()
		require.NoError(t, m.Together(func() error {
			for seq := range uint64(10) {
				require.NoError(t, m.Apply(2+int64(seq), AppendCommandRecord(nil, Header{ID: id, Seq: seq}, nil)))
			}
			return nil
		}))
		require.Equal(t, 10, disk.results)
		require.Zero(t, disk.overlaps)
		require.Less(t, time.Since(began), 2*queryTime)
		time.Sleep(5 * queryTime) // the test fails unless the other queries end
	})
}
