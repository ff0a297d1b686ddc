package recovery

import (
	"context"
	"fmt"
	"log/slog"
	"path"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/copies"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/quorumstate"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/quorate/quorate/internal/simulation/interrupt"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// change is a part of a test's preparation.
type change = func(testing.TB, *fs.Double)

func remove(names ...string) change {
	return func(t testing.TB, d *fs.Double) {
		for _, name := range names {
			require.True(t, fs.Exists(d, path.Join(logOfNode1, name)), name)
			require.NoError(t, fs.RemoveAll(d, path.Join(logOfNode1, name)))
		}
	}
}

func flip(name string, at int64) change {
	return func(t testing.TB, d *fs.Double) { require.NoError(t, d.Flip(path.Join(logOfNode1, name), at, 1)) }
}

// step is something that node 1 or its operator does.
type step func(node.Config) error

func startAndStop(cfg node.Config) error {
	if err := heal(cfg); err != nil {
		return err
	}
	cfg.Directory = directoryID(1)
	n, err := node.Start(cfg)
	if err != nil {
		return err
	}
	return n.Close()
}

func heal(cfg node.Config) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	_, err := Heal(ctx, cfg, HealOptions{})
	return err
}

func recoverWith(o Options) step {
	o.From = []string{"n2"}
	return func(cfg node.Config) error {
		_, err := Apply(cfg, o)
		return err
	}
}

func undo(cfg node.Config) error {
	_, err := Undo(cfg, false, false)
	if err != nil && strings.Contains(err.Error(), "no recovery to undo") { // the fault came after the last change
		return nil
	}
	return err
}

func (s step) done(t testing.TB, d *fs.Double) { require.NoError(t, s(configOf(d, 1))) }

// standing is what decides how node 1 votes.
type standing struct {
	sameReplica bool
	vote        quorumstate.Election // without its floor
	bound       core.Position
}

func standingOf(t testing.TB, d *fs.Double) standing {
	r, err := readReplica(d, "n1", log.Config{})
	require.NoError(t, err)
	defer r.close()
	if r.meta.Directory != directoryID(1) {
		return standing{}
	}
	return standing{true, r.electionFor(0, core.Position{}), r.bound()}
}

// outcomeOf describes what a start of node 1 finds, and what a recovery could save.
func outcomeOf(t testing.TB, d *fs.Double) string {
	found, refusal := start(t, configOf(d, 1))
	c, err := compare(d, log.Config{}, "n1", "n2")
	require.NoError(t, err)
	defer c.close()
	disk := found.disk
	return fmt.Sprint(standingOf(t, d), refusal, found.topics, disk.Election, disk.Floor, disk.LogEnd, c.replicas[0].history.end())
}

// interrupted is a step on node 1, which has stopped in an orderly way unless a change says otherwise.
type interrupted struct {
	own, peer string
	peerLeads bool
	changes   []change
	step      step
}

func TestEveryInterruption(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	const (
		lagging = "E1 v21 c5 +a1 +b2 +c3"
		whole   = lagging + " ! +d4 | e2 +e5"
		trimmed = lagging + " S | e2 +e5"
	)
	hole, lastSegment := flipRecord("b2"), remove(segmentName(9))
	badSnapshot, vote := flip(snapshot.ID{End: 8, Epoch: 1}.FileName(), 300), remove(quorumstate.FileName, "../replica-state")
	asKafka := remove(log.PointFile, "committed", "../replica-state", "../incarnation", "../"+metaprops.CopyName)
	smallFiles := []change{remove(quorumstate.FileName, "../incarnation", "../"+metaprops.FileName), flip("committed", 0)}
	repair, rebuild := recoverWith(Options{}), recoverWith(Options{Voters: voters(1)})
	rebuildPeer := func(t testing.TB, d *fs.Double) {
		other := d.Clone()
		recoverWith(Options{Voters: voters(1, 2)}).done(t, other)
		require.NoError(t, fs.RemoveAll(d, "n2"))
		require.NoError(t, simhost.Copy(d, "n2", other, "n1"))
	}
	for name, c := range map[string]interrupted{
		"start":                    {whole, whole, true, nil, startAndStop},
		"start after a crash":      {whole, whole, true, []change{markCrashed}, startAndStop},
		"start after Kafka":        {whole, whole, true, []change{asKafka}, startAndStop},
		"start with a floor":       {whole, lagging, true, []change{hole, mustCut}, startAndStop},
		"restore small files":      {whole, whole, true, smallFiles, heal},
		"patch from own snapshot":  {lagging + " s +d4", "", false, []change{hole}, heal},
		"patch from batches":       {whole, lagging, false, []change{hole}, heal},
		"patch from a snapshot":    {trimmed, lagging + " S", false, []change{badSnapshot}, heal},
		"patch a lost directory":   {whole, whole, false, []change{remove(".")}, heal},
		"cut":                      {whole, "E1", true, []change{hole}, heal},
		"cut with an unknown end":  {whole, lagging, true, []change{markCrashed, hole, lastSegment}, heal},
		"new directory id":         {whole, lagging, true, []change{vote, hole}, heal},
		"recover small files":      {whole, "", false, smallFiles, repair},
		"recover from batches":     {whole, lagging, false, []change{hole}, repair},
		"recover from a snapshot":  {trimmed, lagging + " S", false, []change{badSnapshot}, repair},
		"recover with a floor":     {whole, whole, false, []change{markCrashed, lastSegment}, repair},
		"recover after a cut":      {whole, lagging, false, []change{hole, mustCut}, repair},
		"recover from a later log": {whole, whole + " e3", false, []change{markCrashed, lastSegment}, repair},
		"recover after Kafka":      {whole, lagging, false, []change{asKafka, hole}, repair},
		"recover a lost vote":      {whole, "", false, []change{vote}, repair},
		"rebuild":                  {lagging, trimmed, false, nil, rebuild},
		"rebuild with a snapshot":  {whole, "", false, nil, recoverWith(Options{Voters: voters(1), DropControllers: []int32{5}})},
		"adopt":                    {lagging, whole, false, []change{rebuildPeer}, repair},
		"undo a rebuild":           {lagging, trimmed, false, []change{rebuild.done}, undo},
		"undo to a floor":          {whole, lagging, false, []change{hole, mustCut, repair.done}, undo},
		"undo to a lost directory": {whole, whole, false, []change{remove("."), repair.done}, undo},
	} {
		t.Run(name, func(t *testing.T) { synctest.Test(t, c.run) })
	}
}

func (c interrupted) run(t *testing.T) {
	d := cluster(t, c.own, c.peer)
	markStopped(t, d)
	_, err := metaprops.SaveCopy(d, "n1", "c")
	require.NoError(t, err)
	for _, change := range c.changes {
		change(t, d)
	}
	cfg := besidePeer(t, d.Clone(), c.peerLeads)
	step := func(fsys fs.FS) error {
		cfg.FS = fsys
		return c.step(cfg)
	}
	result := d.Clone()
	require.NoError(t, step(result))
	before, after := standingOf(t, d), standingOf(t, result)
	interrupt.Each(t, interrupt.Case{
		Disk: d, Step: step, Outcome: func(d *fs.Double) string { return outcomeOf(t, d) },
		Allowed: func(d *fs.Double) error {
			if cfg.FS = d; Interrupted(cfg) {
				require.ErrorContains(t, startAndStop(cfg), "recover was interrupted")
				return nil
			}
			is := standingOf(t, d)
			if is != before && is != after {
				return fmt.Errorf("the node has %v, between %v and %v", is, before, after)
			}
			return nil
		},
	})
}

// besidePeer serves the directory of node 2, and returns a configuration of node 1 that knows it.
func besidePeer(t *testing.T, d *fs.Double, leads bool) node.Config {
	world := simhost.NewWorld(1, simhost.Hardware{Latency: time.Millisecond, Window: 1 << 20})
	configure := func(id core.ReplicaID) node.Config {
		name := fmt.Sprintf("node%d.test", id)
		p := world.NewComputer(name).Start()
		t.Cleanup(p.Kill)
		cfg := configOf(d, id)
		cfg.Listen, cfg.Host, cfg.ClusterID, cfg.Logger = name+":1", p.Host, "c", slog.New(slog.DiscardHandler)
		cfg.Bootstrap, cfg.Properties, cfg.Repair = []string{"node2.test:1"}, path.Join(cfg.Dir, metaprops.FileName), true
		return cfg
	}
	theirs, err := readReplica(d, "n2", log.Config{})
	require.NoError(t, err)
	report := copies.Report{Key: core.ReplicaKey{ID: 2}, Leads: leads, Spans: spansOf(theirs.runs)}
	for _, s := range theirs.snapshots {
		report.Snapshots = append(report.Snapshots, s.ID())
	}
	peer, err := node.StandBy(configure(2), damagedSource{theirs, report, new(atomic.Bool)}, func() string { return "" })
	require.NoError(t, err)
	t.Cleanup(peer.Close)
	return configure(1)
}
