package replicated_test

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"path"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/smallfile"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated"
)

const (
	notEmpty = "Config.Machine is not empty"
	foreign  = "belongs to cluster"
)

// onFounder runs a test on a single node that has executed no command.
func onFounder(t *testing.T, m replicated.StateMachine, test func(*damageable)) {
	onDamageable(t, 1, withMachines(func(int) replicated.StateMachine { return m }), test)
}

// join opens node 2 with a machine.
func (c *damageable) join(m replicated.StateMachine) error {
	if c.computers[2] == nil {
		c.computers[2] = c.world.NewComputer("node2.test")
	}
	c.tune = func(cfg *replicated.Config) { cfg.Machine = m }
	return c.open(time.Minute, 2)
}

// withoutLabel has the methods of a DiskMachine of 0.13.
type withoutLabel struct {
	replicated.DiskMachine
	Label, SetLabel struct{}
}

func TestDiskMachineWithoutALabelIsNamed(t *testing.T) {
	d := newDatabase()
	cfg := replicated.Config{Dir: t.TempDir(), Addr: "node.test:1", Bootstrap: true, Machine: withoutLabel{DiskMachine: d}}
	_, err := replicated.Open(t.Context(), cfg)
	require.ErrorContains(t, err, "Label and SetLabel")
	require.Zero(t, d.restores)
}

func TestOnlyAnEmptyMachineJoins(t *testing.T) {
	onFounder(t, newDatabase(), func(c *damageable) {
		d := loadedDatabase("its own data")
		require.ErrorContains(t, c.join(d), notEmpty)
		require.Zero(t, d.restores)
		require.NoError(t, c.join(newDatabase()))
	})
	onFounder(t, new(counter), func(c *damageable) {
		m := &counter{sum: 100}
		require.ErrorContains(t, c.join(m), notEmpty)
		require.EqualValues(t, 100, m.sum)
	})
}

// leaveJoiningDirectory gives node 2 the directory of a join that has received no state, as 0.12 leaves it after a refusal.
func (c *damageable) leaveJoiningDirectory() {
	require.ErrorContains(c.t, c.join(&tornRestore{database: newDatabase()}), errTorn.Error())
	require.NoError(c.t, fs.RemoveAll(c.disk(2), dataLogDir))
	for _, name := range []string{"replica-state", "incarnation", "first-state"} {
		require.NoError(c.t, c.disk(2).Remove(path.Join(dataDir, name)))
	}
}

func TestJoinerIsAskedUntilItHasReceivedAState(t *testing.T) {
	onFounder(t, loadedDatabase(""), func(c *damageable) {
		c.leaveJoiningDirectory()
		d := loadedDatabase("its own data")
		require.ErrorContains(t, c.join(d), notEmpty)
		require.Zero(t, d.restores)
	})
}

func TestOwnFirstStateIsGivenBack(t *testing.T) {
	onFounder(t, newDatabase(), func(c *damageable) {
		c.leaveJoiningDirectory()
		name, own := path.Join(dataDir, "own-first-state"), loadedDatabase("its own data")
		require.NoError(t, fs.WriteFile(c.disk(2), name, must(json.Marshal(own.now))))

		d := newDatabase() // 0.12 has put the founder's state into it
		for range 2 {
			require.ErrorContains(t, c.join(d), notEmpty)
			require.Equal(t, "its own data", d.unsynced[0].Padding)
			require.False(t, fs.Exists(c.disk(2), name))
		}
	})
}

var errTorn = errors.New("the process has ended")

// tornRestore is a database whose process ends in Restore, which leaves a part of the data and index 0.
type tornRestore struct{ *database }

func (d *tornRestore) Restore(io.Reader) error {
	d.now.Sum = 37
	return errTorn
}

func TestInterruptedJoinIsRepeated(t *testing.T) {
	onFounder(t, loadedDatabase(""), func(c *damageable) {
		d := newDatabase()
		require.ErrorContains(t, c.join(&tornRestore{d}), errTorn.Error())
		require.NoError(t, c.join(d))
		c.sum = 100
		c.requireCurrent(2)
	})
}

// withSchema is a database whose Padding stands for its schema, and so is no data.
type withSchema struct{ *database }

func (d withSchema) IsEmpty() (bool, error) { return d.now.Sum == 0, nil }

func openSchema(d *database, schema string) withSchema {
	d.now.Padding = schema
	return withSchema{d}
}

func (c *damageable) restart(id int, m replicated.StateMachine) error {
	c.close(id)
	c.tune = func(cfg *replicated.Config) { cfg.Machine = m }
	return c.open(time.Minute, id)
}

func TestMigrationOutlastsARestartAndReachesANewNode(t *testing.T) {
	for _, sum := range []int64{0, 100} {
		for _, commands := range []int{0, 1} {
			founder, joiner := newDatabase(), newDatabase()
			founder.now.Sum = sum
			onFounder(t, openSchema(founder, "first"), func(c *damageable) {
				c.sum = int(sum)
				c.add(1, commands)
				c.close(1)
				require.NoError(t, c.restart(1, openSchema(founder, "second")))
				require.NoError(t, c.join(openSchema(joiner, "second")))
				c.requireCurrent(1, 2)
				require.Equal(t, "second", founder.now.Padding)
				require.Equal(t, "second", joiner.now.Padding)

				c.close(2)
				require.NoError(t, c.restart(2, openSchema(joiner, "third")))
				c.requireCurrent(2)
				require.Equal(t, "third", joiner.now.Padding)
			})
		}
	}
}

func TestLostStorageGetsTheFirstStateAgain(t *testing.T) {
	t.Run("also after a crash in that Restore", func(t *testing.T) {
		onFounder(t, loadedDatabase(""), func(c *damageable) {
			d := newDatabase()
			require.ErrorContains(t, c.restart(1, &tornRestore{d}), errTorn.Error())
			require.NoError(t, c.restart(1, d))
			c.sum = 100
			c.requireCurrent(1)
		})
	})
	t.Run("after a command, also if that state was empty", func(t *testing.T) {
		onFounder(t, openSchema(newDatabase(), "a seed"), func(c *damageable) {
			c.add(1, 1)
			d := newDatabase()
			require.NoError(t, c.restart(1, openSchema(d, "another seed")))
			c.requireCurrent(1)
			require.Equal(t, "a seed", d.now.Padding)
		})
	})
}

func TestDataThatAreLoadedAfterTheCreationAreKept(t *testing.T) {
	onFounder(t, newDatabase(), func(c *damageable) {
		d := loadedDatabase("")
		require.ErrorContains(t, c.restart(1, d), notEmpty)
		require.Zero(t, d.restores)
	})
}

// slowStaging is a disk on which the start of a Load takes long, since that looks for a staged state.
type slowStaging struct{ fs.FS }

func (s slowStaging) List(dir string) ([]string, error) {
	if dir == path.Join(dataDir, "state") {
		time.Sleep(10 * time.Second)
	}
	return s.FS.List(dir)
}

// The first checkpoint needs index 0, which lost storage has too.
func TestLeaderSendsNoStateBeforeItHasRestoredItsOwn(t *testing.T) {
	onFounder(t, loadedDatabase(""), func(c *damageable) {
		c.sum = 100
		c.add(1, 1)
		c.leaveJoiningDirectory()
		c.close(1)
		c.tune = func(cfg *replicated.Config) {
			tune := cfg.Tune
			cfg.Machine, cfg.Tune = newDatabase(), func(cfg *node.Config) {
				tune(cfg)
				if cfg.ID == 1 {
					cfg.FS = slowStaging{cfg.Host.FS}
				}
			}
		}
		require.NoError(t, c.open(5*time.Minute, 1, 2))
		c.requireCurrent(1, 2)
	})
}

func TestOnlyTheClustersOwnStorageIsAccepted(t *testing.T) {
	for _, commands := range []int{0, 3} {
		others := loadedDatabase("")
		onFounder(t, others, func(c *damageable) { c.add(1, commands) })
		own, before := loadedDatabase(""), others.label
		onFounder(t, own, func(c *damageable) {
			c.sum = 100
			c.add(1, commands)
			second := loadedDatabase("a second import")
			require.ErrorContains(t, c.restart(1, second), notEmpty)
			require.ErrorContains(t, c.restart(1, others), foreign)
			require.Zero(t, second.restores+others.restores)
			require.Equal(t, []string{"", before}, []string{second.label, others.label})

			require.NoError(t, c.restart(1, own))
			c.requireCurrent(1)
		})
	}
}

func TestDataThatAreLoadedIntoLabelledStorageAreKept(t *testing.T) {
	d := newDatabase()
	onFounder(t, d, func(c *damageable) {
		c.close(1)
		d.now.Sum = 100
		require.ErrorContains(t, c.restart(1, d), notEmpty)
		require.Zero(t, d.restores)
	})
}

func TestInterruptedCreationNeedsItsStorage(t *testing.T) {
	onDamageable(t, 1, nil, func(c *damageable) {
		c.close(1)
		d := loadedDatabase("")
		d.lacksFirstSnapshot = true
		require.Error(t, c.openAlone(d, nil))
		require.ErrorContains(t, c.openAlone(newDatabase(), nil), "creation of this cluster was interrupted")
		d.lacksFirstSnapshot = false
		require.NoError(t, c.openAlone(d, nil))
		c.sum = 100
		c.requireCurrent(1)
	})
}

// keyStore is a database whose label is one of its keys. Its snapshot has all keys, and Restore loads them one by one.
type keyStore struct {
	*database
	// crash, if not nil, runs when Restore has loaded the label and a part of the data.
	crash func()
}

type keys struct {
	Label string
	Rows  rows
}

func (k keyStore) Snapshot() (func(io.Writer) error, error) {
	all := keys{k.label, k.now.clone()}
	return func(w io.Writer) error { return json.NewEncoder(w).Encode(all) }, nil
}

func (k keyStore) Restore(r io.Reader) error {
	var all keys
	if err := json.NewDecoder(r).Decode(&all); err != nil {
		return err
	}
	k.label, k.now = all.Label, rows{Sum: 37}.clone()
	if k.crash != nil {
		k.crash()
		return errTorn
	}
	k.now = all.Rows
	return nil
}

// The sender's label calls the state whole, and may call it empty.
func TestRestoreThatBringsTheSendersLabelIsRepeated(t *testing.T) {
	for _, imported := range []int{0, 100} {
		founder := newDatabase()
		founder.now.Sum = int64(imported)
		onFounder(t, keyStore{database: founder}, func(c *damageable) {
			c.sum = imported
			c.add(1, (100-imported)/100)
			d, left := newDatabase(), new(database)
			require.Error(t, c.join(keyStore{d, func() {
				left.label, left.now = d.label, d.now.clone()
				c.processes[2].Kill()
			}}))
			require.Equal(t, founder.label, left.label)
			require.NoError(t, c.join(keyStore{database: left}))
			c.requireCurrent(2)
		})
	}
}

func TestRestoreThatDropsTheLabel(t *testing.T) {
	onFounder(t, keyStore{database: loadedDatabase("")}, func(c *damageable) {
		d, left := newDatabase(), new(database)
		require.Error(t, c.join(keyStore{d, func() {
			d.label, left.now = "", d.now.clone()
		}}))
		require.ErrorContains(t, c.join(keyStore{database: left}), "delete the machine's storage", "after a crash")
		require.NoError(t, c.join(keyStore{database: d}), "after an error")
		c.sum = 100
		c.requireCurrent(2)
	})
}

func TestTornStorageIsNotImported(t *testing.T) {
	d := newDatabase()
	onFounder(t, loadedDatabase(""), func(c *damageable) { require.Error(t, c.join(&tornRestore{d})) })
	onDamageable(t, 1, nil, func(c *damageable) {
		c.close(1)
		require.ErrorContains(t, c.openAlone(d, nil), "a Restore was interrupted")
	})
}

// leaveAsEarlierRelease gives a stopped node the note of 0.13, which is absent if the number is 0.
func (c *damageable) leaveAsEarlierRelease(id int, number int64) {
	name := path.Join(dataDir, "first-state")
	require.NoError(c.t, c.disk(id).Remove(name))
	if number > 0 {
		require.NoError(c.t, fs.WriteFile(c.disk(id), name, smallfile.Number(number)))
	}
}

// 0.13 writes no label, and may have restored that of another cluster.
func TestUpgradeIgnoresTheLabel(t *testing.T) {
	for _, label := range []string{"", "data another-cluster"} {
		for commands, note := range []int64{3, 0} {
			d := loadedDatabase("")
			onFounder(t, d, func(c *damageable) {
				c.sum = 100
				c.add(1, commands)
				c.close(1)
				c.leaveAsEarlierRelease(1, note)
				d.label = label
				require.NoError(t, c.restart(1, d))
				c.requireCurrent(1)
				require.Zero(t, d.restores)

				c.close(1)
				d.label = label
				require.Error(t, c.restart(1, d), "only the first start trusts the storage")
			})
		}
	}
}

// After a downgrade, 0.13 must take the storage for whole, or it would not rewrite the note before a Restore.
func TestEarlierReleaseReadsTheNote(t *testing.T) {
	onFounder(t, newDatabase(), func(c *damageable) {
		number, _, err := smallfile.ReadNumber(c.disk(1), path.Join(dataDir, "first-state"))
		require.NoError(t, err)
		require.EqualValues(t, 3, number)
	})
}

func TestChangeToADiskMachineKeepsItsData(t *testing.T) {
	onOneNode(t, new(counter), func(c *damageable, _ *replicated.Node) {
		c.close(1)
		c.leaveAsEarlierRelease(1, 0)
		require.NoError(t, c.restart(1, new(counter)))
		d := loadedDatabase("")
		require.ErrorContains(t, c.restart(1, d), notEmpty)
		require.Zero(t, d.restores)
	})
}

// restoreInto opens a node on the computer of node 1 with a new directory.
func (c *damageable) restoreInto(dir, from string, m replicated.StateMachine) error {
	c.close(1)
	c.tune = func(cfg *replicated.Config) {
		cfg.Machine, cfg.Dir, cfg.Restore, cfg.Bootstrap, cfg.Join = m, dir, from, false, nil
	}
	return c.open(time.Minute, 1)
}

func TestSurvivorCanBeRestoredAgainOrReturn(t *testing.T) {
	for _, commands := range []int{0, 3} {
		d := loadedDatabase("")
		onFounder(t, d, func(c *damageable) {
			c.sum = 100
			c.add(1, commands)
			for _, dir := range []string{"/first", "/second", "/third"} {
				require.NoError(t, c.restoreInto(dir, dataDir, d))
				c.requireCurrent(1)
			}
			require.NoError(t, c.restart(1, d))
			c.requireCurrent(1)

			require.NoError(t, c.restoreInto("/fourth", dataDir, d))
			c.add(1, 1)
			require.ErrorContains(t, c.restart(1, d), foreign, "the clusters have forked")
		})
	}
}

// The first restore executes the rest of the survivor's log, which the old cluster may not have committed.
func TestSurvivorBehindItsLogCanBeRestoredAgain(t *testing.T) {
	d := newDatabase()
	onFounder(t, d, func(c *damageable) {
		c.add(1, 3)
		c.close(1)
		d.now = d.unsynced[len(d.unsynced)-2]
		for _, dir := range []string{"/first", "/second"} {
			require.NoError(t, c.restoreInto(dir, dataDir, d))
			c.requireCurrent(1)
		}
		require.ErrorContains(t, c.restart(1, d), foreign)
	})
}

func TestRestoreKeepsOtherData(t *testing.T) {
	others := newDatabase()
	onFounder(t, others, func(c *damageable) { c.add(1, 1) })
	onFounder(t, newDatabase(), func(c *damageable) {
		c.add(1, 3)
		require.NoError(t, c.nodes[1].Backup(c.within(time.Minute), "/backup"))
		loaded, unlabelled := loadedDatabase(""), &database{now: others.now.clone()}
		require.ErrorContains(t, c.restoreInto("/first", "/backup", loaded), notEmpty)
		require.ErrorContains(t, c.restoreInto("/second", dataDir, loaded), notEmpty)
		require.ErrorContains(t, c.restoreInto("/third", dataDir, others), foreign)
		require.ErrorContains(t, c.restoreInto("/fourth", dataDir, unlabelled), "no label")
		require.Zero(t, loaded.restores+others.restores+unlabelled.restores)
	})
}

func TestSurvivorOfAnEarlierReleaseIsRestored(t *testing.T) {
	d := newDatabase()
	onFounder(t, d, func(c *damageable) {
		c.add(1, 3)
		c.close(1)
		c.leaveAsEarlierRelease(1, 0)
		d.label = ""
		require.NoError(t, c.restoreInto("/restored", dataDir, d))
		c.requireCurrent(1)
	})
}

// These two take the label for a part of their state.
type (
	digestsLabel struct{ *database }
	countsLabel  struct{ *database }
)

func (d digestsLabel) StateDigest() (uint64, int64) { return uint64(len(d.label)), 8 }

func (d countsLabel) IsEmpty() (bool, error) { return d.label == "", nil }

func TestLabelIsNoPartOfTheState(t *testing.T) {
	for method, m := range map[string]replicated.StateMachine{
		"StateDigest": digestsLabel{newDatabase()},
		"IsEmpty":     countsLabel{newDatabase()},
	} {
		onDamageable(t, 1, nil, func(c *damageable) {
			c.close(1)
			for range 2 {
				require.ErrorContains(t, c.openAlone(m, nil), method+", which must leave the label out")
			}
		})
	}
}

// The founder has just written its state, so a joiner gets that file.
func TestFounderKeepsOneCopyOfItsState(t *testing.T) {
	d := loadedDatabase("")
	onFounder(t, d, func(c *damageable) {
		before := d.exports
		require.NoError(t, c.join(newDatabase()))
		require.Equal(t, before, d.exports)
	})
}

func TestRepeatedJoinKeepsLoadedData(t *testing.T) {
	onOneNode(t, new(counter), func(c *damageable, _ *replicated.Node) {
		c.computers[2] = c.world.NewComputer("node2.test")
		cfg := c.config(2)
		cfg.Machine = new(counter)
		cfg.Dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
			if fs.Exists(c.disk(2), path.Join(dataDir, metaprops.FileName)) {
				return nil, net.ErrClosed
			}
			return c.processes[2].Host.Dial(ctx, network, addr)
		}
		_, err := replicated.Open(c.within(5*time.Second), cfg)
		require.ErrorIs(t, err, context.DeadlineExceeded)

		m := &counter{sum: 999}
		require.ErrorContains(t, c.join(m), notEmpty)
		require.EqualValues(t, 999, m.sum)
	})
}

func TestUpgradeErasesNoOtherClustersImport(t *testing.T) {
	others := loadedDatabase("")
	onFounder(t, others, func(*damageable) {})
	onFounder(t, newDatabase(), func(c *damageable) {
		c.close(1)
		c.leaveAsEarlierRelease(1, 0)
		require.ErrorContains(t, c.restart(1, others), foreign)
		require.Zero(t, others.restores)
	})
}

func TestSurvivorWithoutItsIDsNeedsTheUsersWord(t *testing.T) {
	d := newDatabase()
	onFounder(t, d, func(c *damageable) {
		c.add(1, 3)
		c.close(1)
		for _, name := range []string{metaprops.FileName, metaprops.CopyName} {
			require.NoError(t, c.disk(1).Remove(path.Join(dataDir, name)))
		}
		require.ErrorContains(t, c.restoreInto("/restored", dataDir, d), "delete the file first-state")
		c.leaveAsEarlierRelease(1, 0)
		require.NoError(t, c.restoreInto("/restored", dataDir, d))
		c.requireCurrent(1)
	})
}
