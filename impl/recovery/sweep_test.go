package recovery_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/copies"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/recovery"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

const (
	sweptDir     = "/data"
	sweptLog     = sweptDir + "/" + metadata.LogDir
	sweptCluster = "AAAAAAAAAAAAAAAAAAAAbA"
	// sampledSubsets is the number of random subsets for each kind of node, stop and damage.
	sampledSubsets = 12
)

// swept is a quorum on simulated computers, whose node 1 is damaged.
type swept struct {
	t         *testing.T
	world     *simhost.World
	kind      string
	computers [4]*simhost.Computer
	// files is the intact disk of node 1, acknowledged the end of its log, and epoch its epoch.
	files        map[string][]byte
	acknowledged core.Position
	epoch        core.Epoch
}

func sweptAddr(id int) string { return fmt.Sprintf("node%d.test:1", id) }

func (s *swept) config(id int, p *simhost.Process) node.Config {
	cfg := node.Config{
		ID: core.ReplicaID(id), Dir: sweptDir, Listen: sweptAddr(id), Advertised: sweptAddr(id), Host: p.Host, Repair: true,
		Properties: path.Join(sweptDir, metaprops.FileName), Logger: slog.New(slog.DiscardHandler),
	}
	switch s.kind {
	case "only voter":
		cfg.Bootstrap = []string{sweptAddr(1)}
	case "founder":
		cfg.Bootstrap, cfg.AutoJoin = []string{sweptAddr(1), sweptAddr(2), sweptAddr(3)}, id > 1
	default:
		for voter := 1; voter <= 3; voter++ {
			cfg.Voters = append(cfg.Voters, node.Voter{ID: core.ReplicaID(voter), Addr: sweptAddr(voter)})
		}
	}
	return cfg
}

func (s *swept) format(id int) {
	disk, directory := s.computers[id].Disk(), metaprops.DirectoryID{15: byte(100 + id), 0: 1}
	require.NoError(s.t, fs.MkdirAll(disk, sweptLog))
	if id == 1 && s.kind != "static voter" {
		endpoints := []log.VoterEndpoint{{Name: "CONTROLLER", Host: "node1.test", Port: 1}}
		voters := []log.Voter{{ID: 1, Directory: directory, MaxVersion: 1, Endpoints: endpoints}}
		w, err := snapshot.Create(disk, sweptLog, snapshot.ID{}, 0, log.KRaftVersionControl(1), log.KRaftVotersControl(voters))
		require.NoError(s.t, err)
		require.NoError(s.t, w.Freeze())
	}
	meta := metaprops.Properties{Version: 1, NodeID: int32(id), ClusterID: sweptCluster, Directory: directory}
	require.NoError(s.t, metaprops.Write(disk, sweptDir, meta))
}

// start starts a node as its programs do.
func (s *swept) start(cfg node.Config) (*node.Node, error) {
	if cfg.Repair {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second/4)
		defer cancel()
		if _, err := recovery.Heal(ctx, cfg, recovery.HealOptions{}); err != nil {
			return nil, err
		}
	}
	meta, err := metaprops.Read(cfg.Host.FS, sweptDir)
	if err != nil || meta.ClusterID == "" {
		return nil, errors.New("the node has lost its identity")
	}
	cfg.ClusterID, cfg.Directory = meta.ClusterID, core.DirectoryID(meta.Directory)
	return node.Start(cfg)
}

// prepare lets the quorum commit some records, and keeps the files of node 1.
func (s *swept) prepare(killed bool) {
	size := 3
	if s.kind == "only voter" {
		size = 1
	}
	var nodes []*node.Node
	var processes []*simhost.Process
	for id := 1; id <= size; id++ {
		s.format(id)
		p := s.computers[id].Start()
		n, err := s.start(s.config(id, p))
		require.NoError(s.t, err)
		nodes, processes = append(nodes, n), append(processes, p)
	}
	time.Sleep(time.Minute)
	require.Len(s.t, nodes[0].State().VoterSet.Voters, size)
	for range 5 {
		_, _, err := nodes[nodes[0].Leader()-1].Propose(s.t.Context(), [][]byte{[]byte("acknowledged")})
		require.NoError(s.t, err)
	}
	time.Sleep(2 * time.Second) // beyond the time in which lost records look like a torn write
	state := nodes[0].State()
	s.acknowledged, s.epoch = core.Position{End: state.LogEnd, Epoch: state.LastEpoch}, state.Epoch
	for i, n := range nodes {
		if killed {
			processes[i].Kill()
		}
		n.Close()
		processes[i].Kill()
	}
	s.files = map[string][]byte{}
	for _, dir := range []string{sweptDir, sweptLog} {
		names, err := s.computers[1].Disk().List(dir)
		require.NoError(s.t, err)
		for _, name := range names {
			if content, err := fs.ReadFile(s.computers[1].Disk(), path.Join(dir, name)); err == nil && len(content) > 0 {
				s.files[path.Join(dir, name)] = content
			}
		}
	}
}

// leading is a peer that reports itself as the leader, and sends nothing. So a node cuts its log, and keeps its floor.
type leading struct{}

func (leading) Report(context.Context) (copies.Report, error) {
	return copies.Report{Key: core.ReplicaKey{ID: 2}, Running: true, Leads: true}, nil
}

func (leading) Batches(context.Context, int64) ([]byte, error) { return nil, errors.New("no batches") }

func (leading) Chunk(context.Context, snapshot.ID, int64) ([]byte, error) {
	return nil, errors.New("no snapshot")
}

func (leading) AsideChunk(context.Context, string, int64) ([]byte, error) {
	return nil, errors.New("no file")
}

func (leading) Refresh(context.Context) error { return nil }

// try damages some files, starts the node, and returns the outcome.
func (s *swept) try(how string, damaged []string, repair bool) string {
	disk := s.computers[1].Disk()
	require.NoError(s.t, fs.RemoveAll(disk, sweptDir))
	require.NoError(s.t, fs.MkdirAll(disk, sweptLog))
	for name, content := range s.files {
		switch {
		case !slices.Contains(damaged, name):
		case how == "delete":
			continue
		case how == "empty":
			content = nil
		default:
			content = make([]byte, len(content))
		}
		require.NoError(s.t, fs.WriteFile(disk, name, content))
	}
	p := s.computers[1].Start()
	defer p.Kill()
	cfg := s.config(1, p)
	cfg.Repair = repair
	n, err := s.start(cfg)
	if err != nil {
		return "refuses or waits"
	}
	defer n.Kill()
	state, trial := n.State(), fmt.Sprint(how, " ", damaged, ", with repairs: ", repair)
	meta, _ := metaprops.Read(disk, sweptDir)
	if meta.Directory[15] != 101 || meta.Directory[0] != 1 {
		require.NotEqual(s.t, "static voter", s.kind, trial)
		return "takes a new directory id"
	}
	require.GreaterOrEqual(s.t, state.Epoch, s.epoch, trial)
	require.True(s.t, state.Floor.Reaches(s.acknowledged), "%s: the floor is %v", trial, state.Floor)
	time.Sleep(5 * time.Second)
	require.Contains(s.t, []core.Role{core.Unattached, core.Follower}, n.State().Role, trial)
	require.LessOrEqual(s.t, n.State().Epoch, s.epoch+1, "%s: it has stood for election", trial)
	return "stores a floor"
}

// looksFormatted reports whether the deletion of some files leaves nothing that the node has written. That is an older copy
// of the directory, which no node can recognize.
func (s *swept) looksFormatted(deleted []string) bool {
	for name := range s.files {
		fromFormat := path.Base(name) == metaprops.FileName || strings.HasSuffix(name, ".checkpoint")
		if !fromFormat && !slices.Contains(deleted, name) {
			return false
		}
	}
	return true
}

// subsets returns subsets of the files, each with the segment. A sample also has the largest ones, which leave the least evidence.
func (s *swept) subsets(random *rand.Rand) (all [][]string) {
	const segment = sweptLog + "/00000000000000000000.log"
	var others []string
	for name := range s.files {
		if name != segment {
			others = append(others, name)
		}
	}
	slices.Sort(others)
	count := 1 << len(others)
	masks, identity := random.Perm(count), 1<<slices.Index(others, path.Join(sweptDir, metaprops.FileName))
	if !testlevel.AtLeast(testlevel.Release) {
		masks = masks[:sampledSubsets]
		for i := range others {
			masks = append(masks, (count-1)&^identity&^(1<<i))
		}
	}
	for _, mask := range masks {
		subset := []string{segment}
		for i, name := range others {
			if mask>>i&1 == 1 {
				subset = append(subset, name)
			}
		}
		all = append(all, subset)
	}
	return all
}

// A node loses its segment, and any subset of its other files. It must never return as the same replica without a floor.
func TestSweep(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	for _, kind := range []string{"only voter", "founder", "static voter"} {
		for _, killed := range []bool{false, true} {
			t.Run(fmt.Sprint(kind, ", killed=", killed), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) { sweep(t, kind, killed) })
			})
		}
	}
}

func sweep(t *testing.T, kind string, killed bool) {
	s := &swept{t: t, kind: kind, world: simhost.NewWorld(1, simhost.Hardware{Latency: time.Millisecond, Window: 1 << 20})}
	for id := 1; id <= 3; id++ {
		s.computers[id] = s.world.NewComputer(fmt.Sprintf("node%d.test", id))
	}
	s.prepare(killed)
	if kind != "only voter" {
		p := s.computers[2].Start()
		defer p.Kill()
		cfg := s.config(2, p)
		cfg.ClusterID = sweptCluster
		leader, err := node.StandBy(cfg, leading{}, func() string { return "" })
		require.NoError(t, err)
		defer leader.Close()
	}
	outcomes, random := map[string]int{}, rand.New(rand.NewPCG(1, 1))
	for _, how := range []string{"delete", "empty", "zero"} {
		for _, damaged := range s.subsets(random) {
			if how == "delete" && s.looksFormatted(damaged) {
				outcomes["not tolerated: as if just formatted"]++
				continue
			}
			outcomes[s.try(how, damaged, true)]++
			outcomes["without repairs, "+s.try(how, damaged, false)]++
		}
	}
	t.Log(outcomes)
	require.Equal(t, kind != "only voter", outcomes["stores a floor"] > 0)
}
