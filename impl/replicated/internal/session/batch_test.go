package session

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

// storedHistory is a history on disk.
type storedHistory struct {
	history
	index   int64
	results map[int64]string
}

func (h *storedHistory) Index() (int64, error)           { return h.index, nil }
func (h *storedHistory) Result(at int64) ([]byte, error) { return []byte(h.results[at]), nil }
func (h *storedHistory) Sync(int64) error                { return nil }
func (h *storedHistory) Label() (string, error)          { return "", nil }
func (h *storedHistory) SetLabel(string) error           { return nil }

func (h *storedHistory) ApplyAt(at int64, command []byte) ([]byte, error) {
	h.index, h.results[at] = at, string(h.Apply(command))
	return h.Result(at)
}

func (h *storedHistory) applyBatch(indexes []int64, commands [][]byte) (results [][]byte, err error) {
	for i, at := range indexes {
		result, _ := h.ApplyAt(at, commands[i])
		results = append(results, result)
	}
	return results, nil
}

func onDisk(t *testing.T, h *storedHistory) *Machine {
	if h.results == nil {
		h.results = map[int64]string{}
	}
	m, err := NewOnDisk(h)
	require.NoError(t, err)
	return m
}

// However a log with repeated and stale commands is divided, and wherever the machine resumes, batches give the
// state and the sessions that single records give.
func TestBatchesEqualSingleRecords(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 300 {
		log := [][]byte{OpenRecord(0), OpenRecord(0)}
		for i := range uint64(30) {
			h := Header{Offset: r.Int64N(3), Seq: i/4 + r.Uint64N(3), Floor: i/4 + r.Uint64N(2)}
			log = append(log, AppendCommandRecord(nil, h, []byte{'A' + byte(i)}))
		}
		var want, got storedHistory
		earlier := onDisk(t, &got)
		for offset, record := range log[:r.IntN(len(log))] {
			require.NoError(t, earlier.Apply(int64(offset), record))
		}
		single, batched := onDisk(t, &want), onDisk(t, &got)
		batch := batched.NewBatch()
		for offset, record := range log {
			require.NoError(t, single.Apply(int64(offset), record))
			require.NoError(t, batch.Add(int64(offset), record))
			if r.IntN(8) == 0 || offset == len(log)-1 {
				require.NoError(t, batch.Execute(got.applyBatch))
				require.Equal(t, single.parts(nil), batched.parts(nil))
				require.Equal(t, single.last, batched.last)
				batch = batched.NewBatch()
			}
		}
		require.Equal(t, want.results, got.results)
		require.Equal(t, single.Index(), batched.Index())
	}
}

func TestBatchFailures(t *testing.T) {
	for index, want := range []string{"0 results for 1 commands", "the log has no command there"} {
		m := onDisk(t, &storedHistory{index: int64(index)})
		batch := m.NewBatch()
		require.NoError(t, batch.Add(0, OpenRecord(0)))
		require.NoError(t, batch.Add(2, AppendCommandRecord(nil, Header{Seq: 1}, nil)))
		require.ErrorContains(t, batch.Execute(func([]int64, [][]byte) ([][]byte, error) { return nil, nil }), want)
		_, valid := m.Query(nil)
		require.False(t, valid)
	}
}
