package recovery

import (
	"errors"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
)

// TestRepair damages each file of a node in many ways. With another copy, the repair must restore
// every record. Without one, it must do so or refuse.
func TestRepair(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	const script, logDir = "e1 v21 +a | +b s | e2 +c ! +d", "n1/__cluster_metadata-0"
	intact := cluster(t, script, script)
	want := mustStart(t, configOf(intact, 1, 1, 2, 3))
	counts := map[string]int{}
	// Without a record of its end, a node may refuse. It must never return with fewer records.
	checkUnknownEnd := func(how string, damage func(d *fs.Double) error) {
		d := intact.Clone()
		require.NoError(t, damage(d))
		cfg := configOf(d, 1, 1, 2, 3)
		_, err := Apply(cfg, Options{From: []string{"n2"}})
		if errors.Is(err, ErrLoss) {
			_, err = Apply(cfg, Options{From: []string{"n2"}, AcceptLoss: true})
		}
		require.NoError(t, err, how)
		require.Equal(t, want.topics, mustStart(t, cfg).topics, how)
	}
	check := func(name, how string, damage func(d *fs.Double) error) {
		if path.Ext(name) == ".log" {
			checkUnknownEnd(name+": "+how, damage)
		}
		for _, from := range [][]string{nil, {"n2"}} {
			d := intact.Clone()
			if path.Ext(name) == ".log" { // otherwise the log could have been longer than any copy
				markStopped(t, d)
			}
			require.NoError(t, damage(d))
			cfg := configOf(d, 1, 1, 2, 3)
			plan, err := Apply(cfg, Options{From: from})
			if err != nil && (from == nil || !strings.HasSuffix(name, ".log")) {
				require.ErrorContains(t, err, "no copy covers them all", "%s: %s", name, how)
				counts["refused"]++
				continue
			}
			require.NoError(t, err, "%s: %s", name, how)
			counts[string(plan.Action)]++
			if plan.Action == None && name == "quorum-state" {
				continue // This file has no checksum.
			}
			found, err := start(t, cfg)
			require.NoError(t, err, "%s: %s\n%s", name, how, plan)
			require.Equal(t, want.topics, found.topics, "%s: %s\n%s", name, how, plan)
			require.Equal(t, want.disk.LogEnd, found.disk.LogEnd)
			if name == "quorum-state" {
				require.Greater(t, found.disk.Election.Epoch, want.disk.Election.Epoch+100, how)
			} else {
				require.Equal(t, want.disk.Election, found.disk.Election, "the vote is kept")
			}
		}
	}
	all := files(t, intact, logDir)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		file, content := path.Join(logDir, name), all[name]
		check(name, "removed", func(d *fs.Double) error { return d.Remove(file) })
		for at := range len(content) {
			if at >= 24 && at%5 > 0 { // The first bytes of a batch are outside its checksum.
				continue
			}
			flipped := []byte(content)
			flipped[at] ^= 1 << (at % 3)
			check(name, "flipped "+count(at, "byte"), func(d *fs.Double) error { return fs.WriteFile(d, file, flipped) })
			if at%15 == 0 {
				check(name, "cut to "+count(at, "byte"), func(d *fs.Double) error { return fs.WriteFile(d, file, []byte(content[:at])) })
			}
		}
	}
	t.Log(counts)
	require.Greater(t, counts[string(Repair)], 4*counts["refused"])
	require.Positive(t, counts["refused"])
}

// TestTwoDamagedCopies joins copies that are damaged in different places.
func TestTwoDamagedCopies(t *testing.T) {
	const script = "e1 v21 | +a | +b | +c | +d"
	d := cluster(t, script, script)
	require.NoError(t, d.Remove("n1/__cluster_metadata-0/00000000000000000002.log"))
	require.NoError(t, d.Remove("n2/__cluster_metadata-0/00000000000000000004.log"))
	cfg := configOf(d, 1, 1)

	plan, err := NewPlan(cfg, Options{Voters: voters(1)})
	require.NoError(t, err)
	require.Equal(t, []Loss{{Copy: "n1", From: 2, To: 6, Unreadable: true}}, plan.Losses)
	_, err = verify(d, "n1")
	require.ErrorContains(t, err, "n1 is damaged")

	plan, err = Apply(cfg, Options{From: []string{"n2"}, Voters: voters(1)})
	require.NoError(t, err)
	require.Empty(t, plan.Losses)
	require.Equal(t, "abcd", mustStart(t, cfg).topics)
}

// A power failure may lose one unflushed sector and keep a later one. A recovery must keep what the node itself would
// keep, and report no loss. The same hole in flushed records is damage.
func TestUnflushedTail(t *testing.T) {
	const logDir = "n1/__cluster_metadata-0"
	d := cluster(t, "e1 v21 +a !")
	l, _, err := log.Open(d, logDir, log.Config{})
	require.NoError(t, err)
	for range 40 {
		_, err := l.AppendData(1, [][]byte{recordOf("noop")}, 0)
		require.NoError(t, err)
	}
	for seed := range uint64(50) {
		crashed := d.Clone().Crash(fs.KeepRandom(seed))
		want := mustStart(t, configOf(crashed.Clone(), 1, 1, 2, 3))
		plan, err := Apply(configOf(crashed, 1, 1), Options{Voters: voters(1)})
		require.NoError(t, err, "seed %d\n%s", seed, plan)
		require.Empty(t, plan.Copies[0].Damage)
		require.EqualValues(t, want.disk.LogEnd, plan.Copies[0].End)
	}

	require.NoError(t, l.Close())
	segment, err := d.Open(logDir + "/00000000000000000000.log")
	require.NoError(t, err)
	_, err = segment.WriteAt(make([]byte, fs.SectorSize), fs.SectorSize)
	require.NoError(t, err)
	_, err = Apply(configOf(d, 1, 1), Options{Voters: voters(1)})
	require.ErrorIs(t, err, ErrLoss)

	// Kafka's logs have no recovery point, so any of their records may have been flushed.
	require.NoError(t, d.Remove(path.Join(logDir, log.PointFile)))
	_, err = Apply(configOf(d, 1, 1), Options{Voters: voters(1)})
	require.ErrorIs(t, err, ErrLoss)
}
