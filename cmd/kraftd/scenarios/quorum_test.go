package scenarios

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	kfs "github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/impl/quorumstate"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// fails waits until the node exits on its own with a nonzero code, and checks that its output contains the given
// texts.
func (n *process) fails(want ...string) {
	n.t.Helper()
	n.ends()
	require.Positive(n.t, n.ProcessState.ExitCode(), n.Output())
	for _, text := range want {
		require.Contains(n.t, n.Output(), text)
	}
}

// awaitLog waits until the node's output contains text.
func (n *process) awaitLog(text string) {
	n.t.Helper()
	eventually(n.t, "it says "+text, func() bool { return strings.Contains(n.Output(), text) })
}

// runs checks that the node is still running.
func (n *process) runs() {
	n.t.Helper()
	if !n.Running() {
		require.Fail(n.t, "it has ended", n.Output())
	}
}

// ports returns n distinct addresses with free ports.
func ports(t *testing.T, n int) (addrs []string) {
	t.Helper()
	for range n {
		addrs = append(addrs, loopback.Addr(t))
	}
	return addrs
}

// quorum holds the voters of a static quorum, formatted but not started.
type quorum struct {
	t      *testing.T
	addrs  []string
	voters string
	places []*nodeDirs
	lines  []string
}

// newQuorum creates n voters of cluster id, each with the given records in its zero checkpoint. If records is nil,
// they have no zero checkpoint. If id is empty, they are not formatted.
func newQuorum(t *testing.T, n int, id string, zero [][]byte, lines ...string) *quorum {
	q := &quorum{t: t, addrs: ports(t, n), lines: lines}
	for i, addr := range q.addrs {
		q.voters += fmt.Sprintf(",%d@%s", i+1, addr)
	}
	q.voters = q.voters[1:]
	for i := range n {
		p := newNodeDirs(t, q.configuration(i)...)
		q.places = append(q.places, p)
		if id != "" {
			p.prepare(int32(i+1), id, zero)
		}
	}
	return q
}

func (q *quorum) configuration(i int) []string {
	return append([]string{
		fmt.Sprintf("node.id=%d", i+1), "listeners=CONTROLLER://" + q.addrs[i], "controller.quorum.voters=" + q.voters,
		"controller.quorum.append.linger.ms=0", "controller.quorum.election.timeout.ms=500", "controller.quorum.fetch.timeout.ms=1000",
		unstable, // the scenarios upgrade to the level with a cluster id
	}, q.lines...)
}

func (q *quorum) start(which ...int) (started []*process) {
	if which == nil {
		for i := range q.places {
			which = append(which, i)
		}
	}
	for _, i := range which {
		started = append(started, q.places[i].launch())
	}
	return started
}

// prepare formats the directories as format would, with records of the test's choice.
func (p *nodeDirs) prepare(node int32, id string, zero [][]byte) {
	p.t.Helper()
	require.NoError(p.t, os.MkdirAll(filepath.Join(p.dir(0), metadata.LogDir), 0o755))
	require.NoError(p.t, os.MkdirAll(p.dir(1), 0o755))
	if zero != nil {
		p.checkpoint(zero)
	}
	for i := range 2 {
		p.setMeta(i, metaprops.Properties{Version: 1, ClusterID: id, NodeID: node, Directory: metaprops.NewDirectoryID()})
	}
}

func (p *nodeDirs) setMeta(i int, m metaprops.Properties) {
	p.t.Helper()
	p.changed()
	require.NoError(p.t, os.MkdirAll(p.dir(i), 0o755))
	require.NoError(p.t, metaprops.Write(kfs.OS{}, p.dir(i), m))
}

// checkpoint writes a zero checkpoint, replacing any existing one.
func (p *nodeDirs) checkpoint(records [][]byte) {
	p.t.Helper()
	p.changed()
	w, err := snapshot.Replace(kfs.OS{}, filepath.Join(p.dir(0), metadata.LogDir), metadata.ZeroID, time.Now().UnixMilli())
	require.NoError(p.t, err)
	require.NoError(p.t, w.Append(records))
	require.NoError(p.t, w.Freeze())
}

// legacy writes a bootstrap.checkpoint.
func (p *nodeDirs) legacy(records ...[]byte) {
	p.t.Helper()
	dir := p.t.TempDir()
	w, err := snapshot.Create(kfs.OS{}, dir, metadata.ZeroID, 1)
	require.NoError(p.t, err)
	require.NoError(p.t, w.Append(records))
	require.NoError(p.t, w.Freeze())
	b, err := os.ReadFile(filepath.Join(dir, metadata.ZeroID.FileName()))
	require.NoError(p.t, err)
	p.write("d0/"+metadata.LegacyFile, string(b))
}

// historyTime is the timestamp of the batches that history writes, so that equal batches have equal bytes.
var historyTime = time.Now().UnixMilli()

// history writes a log in which voter 1 led epoch 1 and wrote the given batches. An empty batch stands for the
// LeaderChange record of epoch 1.
func (p *nodeDirs) history(voters int, batches ...[][]byte) {
	p.t.Helper()
	p.changed()
	dir := filepath.Join(p.dir(0), metadata.LogDir)
	l, _, err := log.Open(kfs.OS{}, dir, log.Config{})
	require.NoError(p.t, err)
	var ids []int32
	for i := range voters {
		ids = append(ids, int32(i+1))
	}
	for _, b := range batches {
		if len(b) == 0 {
			_, err = l.AppendLeaderChange(1, 1, ids, ids, historyTime)
		} else {
			_, err = l.AppendData(1, b, historyTime)
		}
		require.NoError(p.t, err)
	}
	require.NoError(p.t, l.Flush())
	require.NoError(p.t, l.Close())
	store := quorumstate.New(kfs.OS{}, filepath.Join(dir, quorumstate.FileName), quorumstate.Config{Voters: ids})
	require.NoError(p.t, store.Save(quorumstate.Election{Epoch: 1, Leader: 1, Voted: quorumstate.None}))
	p.write("d0/incarnation", "1\n")
}

var leaderChange [][]byte

// electOnly makes one voter the only candidate after a history, and keeps it the leader however busy the machine is.
func (q *quorum) electOnly(candidate int) {
	q.t.Helper()
	var ids []int32
	for i := range q.places {
		ids = append(ids, int32(i+1))
	}
	for i, p := range q.places {
		lines := append(q.configuration(i), "controller.quorum.fetch.timeout.ms=600000")
		if i != candidate {
			lines = append(lines, "controller.quorum.election.timeout.ms=600000")
		}
		p.configure(lines...)
		// A follower of the former leader would wait for its fetch timeout.
		store := quorumstate.New(kfs.OS{}, filepath.Join(p.dir(0), metadata.LogDir, quorumstate.FileName), quorumstate.Config{Voters: ids})
		require.NoError(q.t, store.Save(quorumstate.Election{Epoch: 1, Leader: quorumstate.None, Voted: quorumstate.None}))
	}
}

// batches returns the log's batches, each as the texts of its records. It omits an incomplete final batch, and
// controller registrations, whose timing is unpredictable. Long runs of one record type are replaced by a count.
func (p *nodeDirs) batches() (list [][]string) {
	p.t.Helper()
	p.each(func(b log.Batch) {
		var batch []string
		err := b.Records(func(r log.Record) error {
			if b.Control {
				batch = append(batch, r.Control().String())
				return nil
			}
			d, err := metadata.Decode(r.Value)
			if d.Type != metadata.TypeRegisterController {
				batch = append(batch, d.String())
			}
			return err
		})
		require.NoError(p.t, err)
		if batch != nil {
			list = append(list, batch)
		}
	})
	return list
}

// each calls do with each batch of the log.
func (p *nodeDirs) each(do func(b log.Batch)) {
	p.t.Helper()
	names, err := filepath.Glob(filepath.Join(p.dir(0), metadata.LogDir, "*.log"))
	require.NoError(p.t, err)
	slices.Sort(names)
	for _, name := range names {
		b, err := os.ReadFile(name)
		require.NoError(p.t, err)
		it := log.NewBatches(b)
		for it.Next() {
			do(it.Batch())
		}
	}
}

// data returns the log's data records in order, without control records.
func (p *nodeDirs) data() (list []string) {
	for _, b := range p.batches() {
		for _, r := range b {
			if strings.HasPrefix(r, "{") {
				list = append(list, r)
			}
		}
	}
	return list
}

// waitData waits until the log has these records, and no others.
func (p *nodeDirs) waitData(want ...string) {
	p.t.Helper()
	eventually(p.t, "the log has the records", func() bool { return slices.Equal(want, p.data()) })
}

// Records.
func mv(v metadata.Version) []byte {
	return metadata.AppendFeatureLevel(nil, metadata.VersionFeature, int16(v))
}

func idRecord(id string) []byte { return metadata.AppendClusterID(nil, id) }

func setting(name, value string) []byte {
	return metadata.ConfigRecord{ResourceType: 4, Name: name, Value: &value}.Append(nil)
}

func credentials(n int) (records [][]byte) {
	for i := range n {
		c := metadata.ScramCredential{Name: fmt.Sprint("user", i), Mechanism: metadata.ScramSHA256, Salt: []byte{1}, StoredKey: []byte{2}, ServerKey: []byte{3}, Iterations: 4096}
		records = append(records, c.Append(nil))
	}
	return records
}

var (
	begin = metadata.AppendBeginTransaction(nil, "Bootstrap records")
	abort = metadata.AppendAbortTransaction(nil, "Controller failover")
	end   = metadata.AppendEndTransaction(nil)
)

const idVersion = metadata.ClusterIDVersion

// bootstrapOf returns the zero checkpoint records of a cluster with the given id.
func bootstrapOf(id string) [][]byte { return [][]byte{mv(idVersion), idRecord(id)} }

func text(records ...[]byte) (list []string) {
	for _, b := range records {
		r, err := metadata.Decode(b)
		if err != nil {
			panic(err)
		}
		list = append(list, r.String())
	}
	return list
}

// inTransaction returns the texts of the records, wrapped in a transaction as they appear in a log.
func inTransaction(records ...[]byte) []string {
	return text(slices.Concat([][]byte{begin}, records, [][]byte{end})...)
}

// ask sends a request to one node.
func ask[R kmsg.Response](t *testing.T, addr string, q kmsg.Request) (R, error) {
	t.Helper()
	cl, err := kgo.NewClient(kgo.SeedBrokers(addr), kgo.RequestRetries(0), kgo.DialTimeout(time.Second))
	require.NoError(t, err)
	defer cl.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	resp, err := cl.SeedBrokers()[0].Request(ctx, q)
	r, _ := resp.(R)
	return r, err
}

// features returns the finalized features that a node reports. It returns false if the node is unreachable.
func features(t *testing.T, addr string) (epoch int64, levels map[string]int16, ok bool) {
	t.Helper()
	q := kmsg.NewPtrApiVersionsRequest()
	q.ClientSoftwareName, q.ClientSoftwareVersion = "test", "1"
	r, err := ask[*kmsg.ApiVersionsResponse](t, addr, q)
	if err != nil {
		return -1, nil, false
	}
	levels = map[string]int16{}
	for _, f := range r.FinalizedFeatures {
		levels[f.Name] = f.MaxVersionLevel
	}
	return r.FinalizedFeaturesEpoch, levels, true
}

// upgrade changes metadata.version through the current leader.
func (q *quorum) upgrade(to metadata.Version, kind int8) {
	q.t.Helper()
	eventually(q.t, "metadata.version changes", func() bool {
		for _, addr := range q.addrs {
			u := kmsg.NewPtrUpdateFeaturesRequest()
			u.FeatureUpdates = []kmsg.UpdateFeaturesRequestFeatureUpdate{{Feature: metadata.VersionFeature, MaxVersionLevel: int16(to), UpgradeType: kind}}
			if r, err := ask[*kmsg.UpdateFeaturesResponse](q.t, addr, u); err == nil && r.ErrorCode == 0 {
				return true
			}
		}
		return false
	})
}

// set sets a configuration value through the current leader.
func (q *quorum) set(name, value string) {
	q.t.Helper()
	eventually(q.t, "a configuration is set", func() bool {
		for _, addr := range q.addrs {
			u := kmsg.NewPtrIncrementalAlterConfigsRequest()
			c := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
			c.Name, c.Value = name, &value
			u.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{ResourceType: 4, Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{c}}}
			if r, err := ask[*kmsg.IncrementalAlterConfigsResponse](q.t, addr, u); err == nil && r.Resources[0].ErrorCode == 0 {
				return true
			}
		}
		return false
	})
}

// snapshot returns the records of the latest snapshot, without configurations and controller registrations.
func (p *nodeDirs) snapshot() (list []string) {
	p.t.Helper()
	dir := filepath.Join(p.dir(0), metadata.LogDir)
	id, ok, err := snapshot.Latest(kfs.OS{}, dir)
	require.NoError(p.t, err)
	require.True(p.t, ok)
	r, err := snapshot.Open(kfs.OS{}, dir, id)
	if errors.Is(err, os.ErrNotExist) { // the node has just replaced it by a newer one
		return p.snapshot()
	}
	require.NoError(p.t, err)
	defer r.Close()
	require.NoError(p.t, r.Records(func(b []byte) error {
		if d, err := metadata.Decode(b); err != nil || d.Config == nil && d.Type != metadata.TypeRegisterController {
			list = append(list, d.String())
			return err
		}
		return nil
	}))
	return list
}
