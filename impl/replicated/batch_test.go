package replicated_test

import (
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/replicated"
	"github.com/stretchr/testify/require"
)

// batchDatabase counts its transactions, which are slow.
type batchDatabase struct {
	*database
	transactions atomic.Int32
}

func (d *batchDatabase) ApplyAt(int64, []byte) ([]byte, error) { panic("ApplyAt of a BatchMachine") }

func (d *batchDatabase) ApplyBatch(indexes []int64, commands [][]byte) (results [][]byte, err error) {
	d.transactions.Add(1)
	time.Sleep(10 * time.Millisecond)
	for i, index := range indexes {
		result, err := d.database.ApplyAt(index, commands[i])
		if err != nil {
			return nil, err
		}
		results = append(results, result)
	}
	return results, nil
}

// Concurrent commands share transactions, and each gets its own result. Nodes need not all use batches.
func TestBatchMachine(t *testing.T) {
	t.Parallel()
	const writers = 64
	ctx, d := testContext(t), &batchDatabase{database: newDatabase()}
	first := open(t, replicated.Config{Bootstrap: true, Machine: d})
	var want, got [writers]string
	var writing sync.WaitGroup
	for i := range writers {
		want[i] = strconv.Itoa(i + 1)
		writing.Go(func() { got[i] = string(must(first.Apply(ctx, []byte("1")))) })
	}
	writing.Wait()
	require.ElementsMatch(t, want, got)
	require.Less(t, int(d.transactions.Load()), writers)

	require.NoError(t, first.Close())
	first.cfg.Machine = d
	first = open(t, first.cfg)
	second := open(t, replicated.Config{ID: 1, Join: []string{first.cfg.Addr}, Machine: newDatabase()})
	require.Equal(t, "65", string(must(first.Apply(ctx, []byte("1")))))
	require.Equal(t, "65", string(must(second.Query(ctx, nil))))
}
