package registry_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/quorate/quorate/impl/registry"
	"github.com/quorate/quorate/impl/registry/internal/checkpoint"
	"github.com/quorate/quorate/impl/registry/internal/objects"
	"github.com/quorate/quorate/impl/registry/internal/state"
)

func accepting(c *registry.Config) { c.AcceptNewJournal = true }

// stranded launches an instance that must keep the database with a digest, and not become ready.
func (w *world) stranded(dir, digest string) *inst {
	w.t.Helper()
	n := w.launch(dir)
	require.Eventually(w.t, func() bool { return n.Stranded() != nil }, w.patient, time.Millisecond)
	kept, err := n.DB().Digest(w.ctx)
	require.NoError(w.t, err)
	require.Equal(w.t, digest, kept)
	_, _, err = n.Write(w.ctx, reg("x", "x"))
	require.ErrorIs(w.t, err, registry.ErrNotReady)
	return n
}

func (w *world) awaitList(records int) {
	require.Eventually(w.t, func() bool {
		all, _ := w.journal.Checkpoints(w.ctx)
		return len(all) == records
	}, w.patient, time.Millisecond)
}

func keptIn(t *testing.T, dir string) string {
	kept, err := filepath.Glob(filepath.Join(dir, "kept-*", registry.Subdirectory))
	require.NoError(t, err)
	require.Len(t, kept, 1)
	return kept[0]
}

// A database whose records the journal lacks is kept, and no instance gives its ids again.
func TestLastCopyInADatabase(t *testing.T) {
	for name, c := range map[string]struct {
		lose func(*world)
		err  error
	}{
		"recreated": {func(w *world) { w.mem.Recreate("journal-2") }, checkpoint.ErrForeign},
		"shorter":   {func(w *world) { w.mem.Rewind(5) }, checkpoint.ErrLost},
		"rewritten": {func(w *world) {
			w.mem.Rewind(5)
			b := w.start("")
			for range 10 {
				b.write(state.Op{Type: state.OpSetConfig, Level: "NONE"})
			}
			b.stop()
		}, checkpoint.ErrLost},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, mutation{})
			a := w.start("")
			a.fill("a", 10)
			digest := a.digest()
			a.stop()
			c.lose(w)

			a = w.stranded(a.dir, digest)
			w.awaitList(1)
			require.ErrorIs(t, w.refused(), c.err, "an empty instance reads the note")
			a.stop()

			b := w.start("", accepting)
			require.Equal(t, 11, b.write(reg("b", "new")).ID)
			require.Equal(t, b.digest(), w.start("").digest())
			w.stranded(a.dir, digest).stop()

			a = w.start(a.dir, accepting)
			require.Equal(t, 12, a.write(reg("b", "newer")).ID)
			a.write(state.Op{Type: state.OpSetMode, Subject: "lost", Mode: state.Import})
			lost := reg("lost", "lost")
			lost.ID = 10
			require.Equal(t, state.Result{ID: 10, Version: 1}, a.write(lost), "a skipped id can be imported")
			w.stranded(keptIn(t, a.dir), digest)
		})
	}
}

func TestAcceptedDatabaseKeepsItsIDs(t *testing.T) {
	w := newWorld(t, mutation{})
	a := w.start("")
	a.fill("a", 10)
	a.stop()
	w.mem.Recreate("journal-2")
	require.Equal(t, 11, w.start(a.dir, accepting).write(reg("b", "new")).ID)
}

// An image is found without the list, and outlives the newer images that would make it garbage.
func TestLastCopyInAnImage(t *testing.T) {
	w := newWorld(t, mutation{})
	a := w.start("")
	a.fill("a", 5)
	older := a.checkpoint()
	a.fill("b", 5)
	lost := a.checkpoint()
	a.stop()
	w.mem.Rewind(7)
	w.mem.DropCheckpoints()
	record, err := older.Encode()
	require.NoError(t, err)
	require.NoError(t, w.mem.AddCheckpoint(w.ctx, record))
	require.ErrorIs(t, w.refused(), checkpoint.ErrLost)

	// The journal grows past the image, through an instance that cannot see it.
	blind := w.start("", func(c *registry.Config) { c.Objects = nil })
	blind.fill("c", 10)
	blind.stop()
	b := w.start("", accepting)
	for _, name := range []string{"d", "e"} {
		b.fill(name, 10)
		b.checkpoint()
	}
	marker := filepath.Join(w.dir, filepath.FromSlash(lost.Key)+".accepted")
	require.NoError(t, os.Rename(marker, filepath.Join(w.dir, "away")))
	collected, err := b.Collect(w.ctx)
	require.NoError(t, err)
	require.ElementsMatch(t, []string{older.Key, checkpoint.ManifestOf(older.Key)}, collected)

	// After a trim, only the marker shows the loss.
	require.NoError(t, os.Rename(filepath.Join(w.dir, "away"), marker))
	_, err = b.Trim(w.ctx, false)
	require.NoError(t, err)
	collected, err = b.Collect(w.ctx)
	require.NoError(t, err)
	require.Empty(t, collected)
	require.NoError(t, b.Verify(w.ctx, lost))
}

func TestUnreadableDatabaseIsKept(t *testing.T) {
	w := newWorld(t, mutation{})
	a := w.start("")
	a.fill("a", 3)
	digest := a.digest()
	a.stop()
	const damaged = "no longer a database"
	require.NoError(t, os.WriteFile(filepath.Join(a.dir, "db"), []byte(damaged), 0o600))
	require.Equal(t, digest, w.start(a.dir).digest())
	kept, err := os.ReadFile(filepath.Join(keptIn(t, a.dir), "db"))
	require.NoError(t, err)
	require.Equal(t, damaged, string(kept))
}

// The list of checkpoints names its journal, even if no checkpoint is made.
func TestEmptyInstanceNoticesARecreatedTopic(t *testing.T) {
	w := newWorld(t, mutation{})
	c := w.kafka()
	a := w.start("")
	w.awaitList(1)
	a.stop()
	client, err := kgo.NewClient(kgo.SeedBrokers(c.ListenAddrs()...))
	require.NoError(t, err)
	defer client.Close()
	_, err = kadm.NewClient(client).DeleteTopic(w.ctx, "journal")
	require.NoError(t, err)
	require.ErrorIs(t, w.refused(w.each(c)), checkpoint.ErrForeign)
}

// unlisted is a store during an outage.
type unlisted struct{ objects.Store }

var errOutage = errors.New("the store is down")

func (unlisted) List(context.Context, string) ([]objects.Object, error) { return nil, errOutage }

func TestUnreadStoreIsNotTakenForAnEmptyOne(t *testing.T) {
	w := newWorld(t, mutation{})
	duringOutage := func(c *registry.Config) { c.Objects = unlisted{c.Objects} }
	a := w.start("")
	a.fill("a", 3)
	a.stop()
	a = w.start(a.dir, duringOutage) // its database suits the journal
	a.stop()
	a = w.start(a.dir)
	a.checkpoint()
	a.stop()
	w.mem.Recreate("journal-2")
	w.mem.DropCheckpoints()
	require.ErrorIs(t, w.refused(duringOutage), errOutage)
}

func TestDatabaseThatCannotBeOpenedIsNotSetAside(t *testing.T) {
	path := t.TempDir() // no file can be opened there
	_, err := state.ExtentOf(t.Context(), path)
	require.Error(t, err)
	require.False(t, state.IsDamage(err), "%v", err)
}
