package recovery

import (
	"errors"
	"log/slog"
	"path"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/quorumstate"
	"github.com/quorate/quorate/internal/node/host"
)

// After a passing fault, the node would get the lock, and start on files that nothing has checked.
func TestHealReportsFaultsOfItsLock(t *testing.T) {
	disk, logDir := fs.NewDouble(), path.Join("/data", metadata.LogDir)
	require.NoError(t, fs.MkdirAll(disk, logDir))
	require.NoError(t, fs.WriteFile(disk, path.Join(logDir, log.PointFile), nil))
	heal := func(failure error) error {
		h := &host.Host{FS: disk, Lock: func(string) (func(), error) { return nil, failure }}
		_, err := Heal(t.Context(), node.Config{Dir: "/data", Host: h}, HealOptions{})
		return err
	}
	for _, fault := range []error{syscall.EIO, syscall.ENOSPC, syscall.EMFILE} {
		require.ErrorIs(t, heal(fault), fault)
	}
	require.NoError(t, heal(errors.New("another process is using it")), "the node reports that")
}

func TestHealOutlastsAFaultBeforeItHasFoundDamage(t *testing.T) {
	disk, faults := stoppedBesideLaggard(t), []error{syscall.EIO, nil}
	cfg := configOf(nil, 1, 1, 2, 3)
	cfg.FS, cfg.Logger = nil, slog.New(slog.DiscardHandler)
	cfg.Host = &host.Host{FS: disk, Lock: func(string) (unlock func(), err error) {
		err, faults = faults[0], faults[1:]
		return func() {}, err
	}}
	_, err := Heal(t.Context(), cfg, HealOptions{})
	require.NoError(t, err)
	require.Empty(t, faults)
}

type unopenableSegment struct{ fs.FS }

func (u unopenableSegment) Open(name string) (fs.File, error) {
	if name == firstSegmentOfNode1 {
		return nil, syscall.EIO
	}
	return u.FS.Open(name)
}

func TestHealReportsFaultsOfItsCheck(t *testing.T) {
	_, err := repairAtOnce(unopenableSegment{cluster(t, "e1 v21")})
	require.ErrorIs(t, err, syscall.EIO)
}

// unopenableFiles fails to open any file.
type unopenableFiles struct {
	fs.FS
	err error
}

func (u unopenableFiles) Open(string) (fs.File, error) { return nil, u.err }

func TestWrongPathIsNoFailedRepair(t *testing.T) {
	for _, mistake := range []error{syscall.ENOTDIR, syscall.EACCES} {
		var logged strings.Builder
		h := &host.Host{FS: unopenableFiles{fs.NewDouble(), mistake}}
		cfg := node.Config{Dir: "/data", Host: h, Logger: slog.New(slog.NewTextHandler(&logged, nil))}
		_, err := Heal(t.Context(), cfg, HealOptions{})
		require.ErrorIs(t, err, mistake)
		require.NotContains(t, logged.String()+err.Error(), "repair")
	}
}

type unwritableDisk struct{ fs.FS }

func (unwritableDisk) Create(string) (fs.File, error) { return nil, syscall.EACCES }

func TestFailedWriteRestoresNoFile(t *testing.T) {
	disk := cluster(t, "e1 v21")
	markStopped(t, disk)
	require.NoError(t, fs.WriteFile(disk, path.Join("n1", metadata.LogDir, quorumstate.FileName), []byte("damage")))
	var logged strings.Builder
	cfg := configOf(nil, 1, 1, 2, 3)
	cfg.FS, cfg.Logger = unwritableDisk{disk}, slog.New(slog.NewTextHandler(&logged, nil))
	h := newHealer(cfg, HealOptions{Restored: func(name string) { t.Errorf("%s counts as restored", name) }})
	defer h.close()
	require.ErrorIs(t, h.examine(t.Context()), syscall.EACCES)
	require.NotContains(t, logged.String(), "restored")
}

// A copy that was read in part would look shorter than it is.
func TestFailedReadShortensNoCopy(t *testing.T) {
	d := stoppedBesideLaggard(t)
	read := func(fsys fs.FS) error {
		r, err := readReplica(fsys, "n1", log.Config{})
		if err == nil {
			defer r.close()
			require.NotEmpty(t, r.runs)
			require.EqualValues(t, 8, lastOf(r.runs[len(r.runs)-1]).end)
		}
		return err
	}
	failEachRead(t, d, read, func(*fs.Double) {})
}
