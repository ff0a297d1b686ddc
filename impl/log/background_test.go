package log

import (
	"testing"
	"testing/synctest"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/crashtest"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

// interrupting calls meanwhile once, after the first rename to a name.
type interrupting struct {
	fs.FS
	name      string
	meanwhile func() error
}

func (i *interrupting) Rename(from, to string) error {
	err := i.FS.Rename(from, to)
	if err != nil || to != i.name {
		return err
	}
	i.name = ""
	return i.meanwhile()
}

// These files are renamed in the middle of SaveStart, and of DeleteOld.
var (
	whileSaving   = testDir + "/" + startFile
	whileDeleting = testDir + "/" + segmentName(0) + deletedSuffix
)

// tSaveStart saves a start back batches before the end.
func tSaveStart(back int) func(testing.TB) step {
	return func(testing.TB) step {
		return func(l *Log, m *model) error {
			m.starting = m.batches[len(m.batches)-1-back].End
			return l.SaveStart(m.starting, m.epochBefore(m.starting))
		}
	}
}

// tUseStart does the rest of what tSaveStart has begun.
func tUseStart(testing.TB) step {
	return func(l *Log, m *model) error {
		if l.UseSavedStart(m.starting) {
			m.start = m.starting
		}
		_, _, err := l.DeleteOld()
		return err
	}
}

// during runs the writer's steps in the middle of a step of the background. It would deadlock if they had to wait for it.
func during(background func(testing.TB) step, renamed string, writer steps) func(testing.TB) step {
	return func(t testing.TB) step {
		return func(l *Log, m *model) error {
			disk := &interrupting{FS: l.fsys, name: renamed}
			disk.meanwhile = func() error {
				l.fsys = disk.FS
				for _, s := range writer(t) {
					if err := s(l, m); err != nil {
						return err
					}
				}
				return nil
			}
			l.fsys = disk
			err := background(t)(l, m)
			require.True(t, err != nil || disk.name == "", "%s was not renamed", renamed)
			return err
		}
	}
}

func tSavePoint(testing.TB) step {
	return func(l *Log, _ *model) error { return l.SaveRecoveryPoint() }
}

// No crash may lose flushed data while the start and the recovery point are saved apart from the writer's operations.
func TestEveryCrashInBackground(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	cfg := Config{SegmentBytes: 2000, IndexIntervalBytes: 300, DeferRecoveryPoint: true}
	epochs := list(tChange(1), tData(1, 100), tChange(2), tFlush, tSavePoint)
	full := list(tChange(1), tData(1, 1750), tFlush)
	two := list(tChange(1), tData(1, 1750), tFlush, tData(1, 200), tFlush, tSavePoint)
	cut := list(tTruncate(1), tFlush)
	crashtest.Sweep(t, []crashtest.Case[used]{
		crashCase("roll, and save the recovery point", cfg, full, list(tData(1, 200), tFlush, tSavePoint)),
		crashCase("truncate below a deferred recovery point", cfg, epochs, list(tTruncate(1), tSavePoint, tFlush, tChange(3), tFlush, tSavePoint)),
		crashCase("append while saving", cfg, epochs, list(during(tSaveStart(0), whileSaving, list(tChange(3), tFlush)), tUseStart)),
		crashCase("truncate while saving", cfg, epochs, list(during(tSaveStart(1), whileSaving, cut), tUseStart)),
		crashCase("truncate while deleting", cfg, two, list(tSaveStart(1), during(tUseStart, whileDeleting, cut))),
		crashCase("roll before deleting", cfg, full, list(tSaveStart(0), tData(1, 200), tUseStart, tFlush)),
		// The epochs are already trimmed here, so writing them does not make the new segment's name durable.
		crashCase("roll between deletions", cfg, list(tChange(1), tData(1, 1750), tFlush, tSaveStart(0), tUseStart),
			list(tData(1, 200), tDelete, tFlush)),
		crashCase("reset after saving", cfg, epochs, list(tSaveStart(1), tReset(5), tUseStart)),
		crashCase("close after saving", cfg, epochs, list(tSaveStart(1), tData(2, 20), tClose)),
	})
}

// A reset and Close wait for the work in the background, so the sweep need not interleave them further.
func TestResetAndCloseAwaitBackground(t *testing.T) {
	for _, renamed := range []string{whileSaving, whileDeleting} {
		for name, end := range map[string]func(*Log) error{"close": (*Log).Close, "reset": func(l *Log) error { return l.ResetTo(9, 2, 0) }} {
			synctest.Test(t, func(t *testing.T) {
				double := fs.NewDouble()
				disk, ended := &interrupting{FS: double, name: renamed}, make(chan error, 1)
				l, _, err := Open(disk, testDir, Config{SegmentBytes: 2000})
				require.NoError(t, err)
				disk.meanwhile = func() error {
					before := double.Ops()
					go func() { ended <- end(l) }()
					synctest.Wait()
					assert.Empty(t, ended, "%s did not wait for %s", name, renamed)
					assert.Equal(t, before, double.Ops(), "%s used the disk during %s", name, renamed)
					return nil
				}
				var m model
				for _, s := range list(tChange(1), tData(1, 1750), tData(1, 200), tFlush, tSaveStart(1))(t) {
					require.NoError(t, s(l, &m))
				}
				if renamed == whileDeleting {
					require.NoError(t, tUseStart(t)(l, &m))
				}
				require.NoError(t, <-ended)
			})
		}
	}
}

func TestSaveStartKeepsItsRecords(t *testing.T) {
	_, l := open(t, Config{})
	_, err := l.AppendData(1, [][]byte{{1}}, 0)
	require.NoError(t, err)
	require.ErrorIs(t, l.SaveStart(1, 1), ErrOffset, "the record is not flushed")
	require.False(t, l.UseSavedStart(1))

	require.NoError(t, l.Flush())
	require.NoError(t, l.SaveStart(1, 1))
	_, err = l.TruncateTo(0)
	require.ErrorIs(t, err, ErrOffset)

	require.NoError(t, l.ResetTo(9, 2, 0))
	require.False(t, l.UseSavedStart(1), "the reset has replaced the saved start")
}
