package replicated_test

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/recovery"
	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/internal/simulation/interrupt"
)

const restoredDir = "/restored"

// restoreOn restores from the directory of node 1, or restarts the result if source is empty. It returns the sum.
func (c *damageable) restoreOn(fsys fs.FS, source string, acceptLoss bool) (string, error) {
	p := c.computers[1].Start()
	defer p.Kill()
	n, err := replicated.Open(c.within(time.Minute), replicated.Config{
		ID: 1, Dir: restoredDir, Addr: c.addr(1), Machine: new(counter), Restore: source, AcceptLoss: acceptLoss,
		Logger: slog.New(slog.DiscardHandler), Tune: func(cfg *node.Config) { cfg.Host, cfg.FS = p.Host, fsys },
	})
	if err != nil {
		return "", err
	}
	sum, err := n.Query(c.within(time.Minute), nil)
	return string(sum), errors.Join(err, n.Close())
}

func TestEveryInterruptionOfRestore(t *testing.T) {
	onDamageable(t, 1, nil, func(c *damageable) {
		c.add(1, 3)
		c.trim(1)
		c.add(1, 3)
		c.kill(1)
		interrupt.Each(c.t, interrupt.Case{
			Disk: c.disk(1).Clone(),
			Step: func(fsys fs.FS) error {
				_, err := c.restoreOn(fsys, dataDir, false)
				if err != nil && strings.Contains(err.Error(), "omit Config.Restore") { // the fault came after the restore
					_, err = c.restoreOn(fsys, "", false)
				}
				return err
			},
			Outcome: func(d *fs.Double) string { return must(c.restoreOn(d, "", false)) },
			Allowed: func(d *fs.Double) error {
				if sum, err := c.restoreOn(d, "", false); err == nil && sum != "6" {
					return fmt.Errorf("a node starts with the sum %s", sum)
				}
				return nil
			},
		})
	})
}

func TestRestoreReportsTheLossThatItsSourceShows(t *testing.T) {
	for name, stop := range map[string]func(*damageable, ...int){"known end": (*damageable).close, "unknown end": (*damageable).kill} {
		onDamageable(t, 1, nil, func(c *damageable) {
			c.add(1, 6)
			stop(c, 1)
			ends := c.batchEnds(1, ".log")
			c.write(1, ".log", c.read(1, ".log")[:ends[len(ends)-5]])
			c.remove(1, "recovery-point")
			check(fs.RemoveAll(c.disk(1), dataLogDir+"/committed"))
			_, err := c.restoreOn(c.disk(1), dataDir, false)
			require.ErrorIs(c.t, err, replicated.ErrLoss, name)
			_, err = recovery.Backup(node.Config{FS: c.disk(1), Dir: dataDir}, "/backup")
			require.ErrorContains(c.t, err, "is damaged", "a backup would hide the loss")
			require.Equal(c.t, "2", must(c.restoreOn(c.disk(1), dataDir, true)), name)
		})
	}
}

// writtenWhileRead is a disk on which a function runs after each read of a segment.
type writtenWhileRead struct {
	fs.FS
	write func()
}

type writtenFile struct {
	fs.File
	write func()
}

func (w writtenWhileRead) OpenRead(name string) (fs.File, error) {
	f, err := fs.OpenRead(w.FS, name)
	if err != nil || !strings.HasSuffix(name, ".log") {
		return f, err
	}
	return writtenFile{f, w.write}, nil
}

func (f writtenFile) ReadAt(b []byte, at int64) (int, error) {
	defer f.write()
	return f.File.ReadAt(b, at)
}

// The node writes its next batches over the padding that the backup has just read.
func TestBackupOfABusyNode(t *testing.T) {
	pads := func(c *damageable) {
		c.tune = func(cfg *replicated.Config) {
			cfg.Tune = func(cfg *node.Config) { cfg.Host = c.processes[1].Host } // small segments have no padding
		}
	}
	onDamageable(t, 1, pads, func(c *damageable) {
		write := func() { must(c.nodes[1].Apply(c.within(time.Minute), zeros(3000))) }
		write()
		write()
		require.Equal(t, 256<<10, len(c.read(1, ".log")), "the segment is padded")
		backup, err := recovery.Backup(node.Config{Dir: dataDir, Embedded: true, FS: writtenWhileRead{c.disk(1), write}}, "/backup")
		require.NoError(t, err)
		require.NotContains(t, fmt.Sprint(backup.Notes), "needs a repair")
	})
}
