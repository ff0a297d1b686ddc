package driver

import (
	"fmt"
	"path"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/lastrun"
	"github.com/quorate/quorate/impl/quorumstate"
)

// A node writes a temporary file while it flushes another file. These tests try every order of the two goroutines.

const nodeDir, nodeLogDir = "node", "node/" + lastrun.LogDir

// scheduledDisk delays operations in virtual time. The letter at index i of the schedule lets one run after i+1 seconds: t
// on a temporary file, and f on another. A rename is never delayed, so one that does not wait for both files comes too early.
type scheduledDisk struct {
	fs.FS
	mu       sync.Mutex
	began    time.Time
	schedule string // a used letter becomes a dot
}

func (d *scheduledDisk) awaitTurn(name string) {
	letter := "f"
	if isTemporary(name) {
		letter = "t"
	}
	d.mu.Lock()
	turn := strings.Index(d.schedule, letter) + 1
	d.schedule = strings.Replace(d.schedule, letter, ".", 1)
	d.mu.Unlock()
	time.Sleep(time.Until(d.began.Add(time.Duration(turn) * time.Second)))
}

func isTemporary(name string) bool { return path.Ext(name) == ".tmp" }

func (d *scheduledDisk) Create(name string) (fs.File, error) {
	d.awaitTurn(name)
	f, err := d.FS.Create(name)
	return scheduledFile{f, d, name}, err
}

func (d *scheduledDisk) Open(name string) (fs.File, error) {
	f, err := d.FS.Open(name)
	return scheduledFile{f, d, name}, err
}

type scheduledFile struct {
	fs.File
	disk *scheduledDisk
	name string
}

func (f scheduledFile) WriteAt(b []byte, at int64) (int, error) {
	f.disk.awaitTurn(f.name)
	return f.File.WriteAt(b, at)
}

func (f scheduledFile) Sync() error {
	f.disk.awaitTurn(f.name)
	return f.File.Sync()
}

// crashResults holds the disks that crashes can leave, by the text of their permanent files.
type crashResults map[string][]*fs.Double

func (c crashResults) add(t *testing.T, running *fs.Double) {
	for _, crash := range running.Crashes() {
		disk, text := crash(), ""
		for _, dir := range []string{nodeDir, nodeLogDir} {
			names, err := disk.List(dir)
			require.NoError(t, err)
			for _, name := range names {
				if name == lastrun.LogDir || isTemporary(name) {
					continue
				}
				content, err := fs.ReadFile(disk, path.Join(dir, name))
				require.NoError(t, err)
				text += fmt.Sprintf("%s: %q\n", name, content)
			}
		}
		c[text] = append(c[text], disk)
	}
}

// overlap is a write of a node that has led epoch 4 up to offset 3.
type overlap struct {
	// schedules begins with the order in which nothing overlaps.
	schedules string
	prepare   []core.Op
	write     func(*Driver) error
	// check examines a disk after a crash during the write, or after it.
	check func(t *testing.T, disk *fs.Double, hasReturned bool)
}

func openNode(t *testing.T, disk fs.FS) *Driver {
	require.NoError(t, fs.MkdirAll(disk, nodeDir))
	cfg := nodeConfig()
	cfg.SecondCopyDir = nodeDir
	d, err := Open(disk, nodeLogDir, cfg)
	require.NoError(t, err)
	return d
}

// crashes performs the write in one order, and returns the results of all crashes during it and after it.
func (o overlap) crashes(t *testing.T, schedule string) (during, after crashResults) {
	disk := fs.NewDouble()
	scheduled := &scheduledDisk{FS: disk}
	d := openNode(t, scheduled)
	require.NoError(t, d.Apply(nil, Link{}, lead(), &hooks{}))
	require.NoError(t, d.Flush())
	require.NoError(t, d.Apply(nil, Link{}, o.prepare, &hooks{}))

	var moments []*fs.Double
	var order string
	disk.Watch(func(op fs.Op, now func() *fs.Double) {
		moments = append(moments, now())
		order += map[bool]string{true: "t", false: "f"}[isTemporary(op.Path)]
	})
	scheduled.began, scheduled.schedule = time.Now(), schedule
	require.NoError(t, o.write(d))
	require.Equal(t, schedule+"ff", order, "the rename and the flush of the directory come last")

	during, after = crashResults{}, crashResults{}
	for _, moment := range moments {
		during.add(t, moment)
	}
	after.add(t, disk)
	return during, after
}

func (o overlap) run(t *testing.T) {
	schedules := strings.Fields(o.schedules)
	serial, _ := o.crashes(t, schedules[0])
	checked := 0
	for _, schedule := range schedules {
		during, after := o.crashes(t, schedule)
		for hasReturned, results := range map[bool]crashResults{false: during, true: after} {
			for files, disks := range results {
				require.NotNil(t, serial[files], "only the order %s can leave these files:\n%s", schedule, files)
				for _, disk := range disks {
					o.check(t, disk, hasReturned)
					checked++
				}
			}
		}
	}
	t.Logf("%d orders, %d crashed disks, %d sets of permanent files", len(schedules), checked, len(serial))
}

var voteOp = core.Op{
	Kind: core.OpPersist, Election: core.Election{Epoch: 5, Leader: core.NoReplica, Voted: core.ReplicaKey{ID: 2}},
}

func TestCrashesOfAVoteInEveryOrder(t *testing.T) {
	synctest.Test(t, overlap{
		schedules: "ffttt ftftt fttft ftttf tfftt tftft tfttf ttfft ttftf tttff",
		write:     func(d *Driver) error { return d.Apply(nil, Link{}, []core.Op{voteOp}, &hooks{}) },
		check: func(t *testing.T, disk *fs.Double, hasReturned bool) {
			stored := openNode(t, disk.Clone()).Disk().Election
			if !hasReturned && stored == led(t).Election {
				return
			}
			require.Equal(t, voteOp.Election, stored)

			require.NoError(t, disk.Remove(path.Join(nodeLogDir, quorumstate.FileName)))
			last, err := lastrun.Read(disk, nodeDir)
			require.NoError(t, err)
			second, _, err := quorumstate.Decode(last.Election)
			require.NoError(t, err)
			require.Equal(t, toStored(stored), second, "the second copy is never the older one")
		},
	}.run)
}

func TestCrashesOfAnEpochsFirstFlushInEveryOrder(t *testing.T) {
	synctest.Test(t, overlap{
		schedules: "fttt tftt ttft tttf",
		prepare:   []core.Op{election(5), {Kind: core.OpAppendData, Base: 3, End: 4, Epoch: 5, Records: [][]byte{{1}}}},
		write:     (*Driver).Flush,
		check: func(t *testing.T, disk *fs.Double, hasReturned bool) {
			if end := openNode(t, disk).Disk().LogEnd; hasReturned || end != 3 {
				require.EqualValues(t, 4, end)
			}
		},
	}.run)
}

func TestOnlyANewVoteIsReportedAsStored(t *testing.T) {
	d := openNode(t, fs.NewDouble())
	isReported := func(in *core.Input, op core.Op) bool {
		require.NoError(t, d.Apply(in, Link{}, []core.Op{op}, &hooks{}))
		served, ok := d.Served()
		return ok && served.Kind == core.InputVoteStored
	}
	require.False(t, isReported(nil, voteOp), "at a start")
	require.True(t, isReported(new(core.Input), voteOp))
	require.False(t, isReported(new(core.Input), election(6)))
}
