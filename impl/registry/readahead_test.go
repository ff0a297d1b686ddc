package registry_test

import (
	"context"
	"strings"
	"sync"
	"testing"

	"github.com/quorate/quorate/impl/registry/internal/journal"
	"github.com/stretchr/testify/require"
)

// readTo is a journal that signals when it has been read up to an offset.
type readTo struct {
	*journal.Memory
	offset int64
	once   sync.Once
	there  chan struct{}
}

func (r *readTo) Read(ctx context.Context, from int64) ([]journal.Record, int64, error) {
	records, next, err := r.Memory.Read(ctx, from)
	if next >= r.offset {
		r.once.Do(func() { close(r.there) })
	}
	return records, next, err
}

// Records after an image are read during its download. They are read again if the journal has since lost or trimmed
// them.
func TestReadAhead(t *testing.T) {
	for _, meanwhile := range []string{"nothing", "lost", "trimmed"} {
		w := newWorld(t, mutation{})
		a := w.start("")
		a.fill("a", 10)
		first := a.checkpoint()
		a.fill("b", 10)
		want := a.digest()
		a.stop()
		j := &readTo{Memory: w.mem, offset: 20, there: make(chan struct{})}
		w.journal = j
		w.store.set(func(what, key string) error {
			if what != "get" || !strings.HasSuffix(key, ".zst") {
				return nil
			}
			select {
			case <-j.there:
			case <-w.ctx.Done():
				return w.ctx.Err()
			}
			switch meanwhile {
			case "lost":
				w.mem.Rewind(15)
				for range 5 {
					_, err := w.mem.Append(w.ctx, []byte(`{"v":1,"type":"set-config","level":"FULL"}`))
					require.NoError(t, err)
				}
			case "trimmed":
				_, err := w.mem.TrimTo(w.ctx, 15)
				require.NoError(t, err)
			}
			return nil
		})
		if meanwhile == "trimmed" {
			hole := (*journal.HoleError)(nil)
			require.ErrorAs(t, w.refused(), &hole)
			continue
		}
		b := w.start("")
		require.Equal(t, first.ID, b.Began().From.ID)
		require.EqualValues(t, 10, b.Replayed())
		if meanwhile == "nothing" {
			require.Equal(t, want, b.digest())
			continue
		}
		level, err := b.DB().Level(w.ctx, "", true)
		require.NoError(t, err)
		require.Equal(t, "FULL", level)
	}
}
