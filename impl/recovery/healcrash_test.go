package recovery

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/crashtest"
	"github.com/quorate/quorate/impl/internal/lastrun"
	"github.com/quorate/quorate/impl/internal/smallfile"
	"github.com/quorate/quorate/impl/metadata"
)

const firstSegmentOfNode1 = "n1/" + metadata.LogDir + "/00000000000000000000.log"

// repairAtOnce repairs node 1 as if a peer were leading, and had no batches to offer.
func repairAtOnce(d fs.FS) (repaired bool, err error) {
	cfg := configOf(nil, 1, 1, 2, 3)
	cfg.FS, cfg.Logger = d, slog.New(slog.DiscardHandler)
	h := newHealer(cfg, HealOptions{})
	defer h.close()
	if err := h.examine(context.Background()); err != nil || h.damage == nil {
		return false, err
	}
	if whole := h.proven(); whole != nil {
		err = h.patch(whole)
	} else {
		err = h.cut()
	}
	return err == nil, err
}

// markStopped adds the files with which node 1 records an orderly stop.
func markStopped(t testing.TB, d *fs.Double) {
	disk := mustStart(t, configOf(d, 1, 1, 2, 3)).disk
	last, err := lastrun.Read(d, "n1")
	require.NoError(t, err)
	end := &smallfile.LogEnd{Offset: int64(disk.LogEnd), Epoch: int32(disk.Epochs[len(disk.Epochs)-1].Epoch)}
	state := smallfile.State{Incarnation: 1, Election: last.Election, Stopped: end}
	require.NoError(t, fs.WriteFile(d, "n1/"+smallfile.StateFile, state.Encode()))
	require.NoError(t, fs.WriteFile(d, "n1/"+lastrun.IncarnationFile, smallfile.Number(1)))
}

// flipRecord changes the name of a topic in the first segment of node 1.
func flipRecord(topic string) func(testing.TB, *fs.Double) {
	return func(t testing.TB, d *fs.Double) {
		content, err := fs.ReadFile(d, firstSegmentOfNode1)
		require.NoError(t, err)
		content[bytes.Index(content, []byte(topic))]++
		require.NoError(t, fs.WriteFile(d, firstSegmentOfNode1, content))
	}
}

// repairCase is a repair that must end with the given topics and floor, wherever it is interrupted.
type repairCase struct {
	name, script string
	damage       func(testing.TB, *fs.Double)
	topics       string
	floor        core.Position
}

func (c repairCase) check(t testing.TB, d *fs.Double) error {
	found, err := start(t, configOf(d, 1, 1, 2, 3))
	if err == nil && (found.topics != c.topics || found.disk.Floor != c.floor) {
		err = fmt.Errorf("found the topics %q and the floor %v", found.topics, found.disk.Floor)
	}
	return err
}

// crashCase returns the case for a sweep. Its state records whether the repair has returned.
func (c repairCase) crashCase() crashtest.Case[bool] {
	return crashtest.Case[bool]{
		Name: c.name,
		Before: func(t testing.TB, d *fs.Double) (bool, error) {
			write(t, d, "n1", 1, c.script)
			markStopped(t, d)
			c.damage(t, d)
			return false, nil
		},
		Do: func(_ testing.TB, d *fs.Double, _ bool) (bool, error) {
			return repairAtOnce(d)
		},
		Recover: func(t testing.TB, d *fs.Double, done bool) (bool, error) {
			d = d.Clone() // interrupting the second attempt too would multiply the time by 40
			if !done {
				if _, err := repairAtOnce(d); err != nil {
					return false, err
				}
			}
			return done, c.check(t, d)
		},
		Key: func(done bool) string { return fmt.Sprint(done) },
	}
}

func TestEveryCrashOfARepair(t *testing.T) {
	deleteSegment := func(t testing.TB, d *fs.Double) { require.NoError(t, d.Remove(firstSegmentOfNode1)) }
	var cases []crashtest.Case[bool]
	for _, c := range []repairCase{
		{"patch below a snapshot", "e1 v21 +first s +second", flipRecord("first"), "firstsecond", core.Position{}},
		{"cut a segment", "e1 v21 +first +second +third", flipRecord("second"), "first", core.Position{End: 5, Epoch: 1}},
		{"lose the first segment", "e1 v21 +first | +second", deleteSegment, "", core.Position{End: 4, Epoch: 1}},
	} {
		cases = append(cases, c.crashCase())
	}
	t.Log(crashtest.Sweep(t, cases))
}
