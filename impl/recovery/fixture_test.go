package recovery

import (
	"fmt"
	"path"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/lastrun"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/quorumstate"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/quorate/quorate/kafka/records"
)

func init() { now = func() int64 { return 7 } }

func directoryID(id int32) [16]byte { return [16]byte{0: 1, 15: byte(id)} }

func encode(r records.Record) []byte { return records.Append(nil, r, 0) }

func topicID(name string) (id records.UUID) {
	copy(id[:], name)
	return id
}

// recordOf returns the metadata record for one word of a script.
func recordOf(word string) []byte {
	var n int32
	fmt.Sscanf(word[1:], "%d", &n)
	switch word[0] {
	case 'v':
		return metadata.AppendFeatureLevel(nil, metadata.VersionFeature, int16(n))
	case '+':
		return encode(&records.TopicRecord{Name: word[1:], TopicID: topicID(word[1:])})
	case '-':
		return encode(&records.RemoveTopicRecord{TopicID: topicID(word[1:])})
	case '=':
		return metadata.ConfigRecord{ResourceType: 4, Name: "log.retention.ms", Value: new(word[1:])}.Append(nil)
	case '@':
		return encode(&records.AccessControlEntryRecord{ID: topicID(word), ResourceType: 2, ResourceName: "t", PatternType: 3, Principal: "User:" + word[1:], Host: "*", Operation: 3, PermissionType: 2})
	case 'c':
		return encode(&records.RegisterControllerRecord{ControllerID: n, EndPoints: []records.ControllerEndpoint{{Name: "CONTROLLER", Host: "registered", Port: uint16(n)}}})
	case 'p': // "pa2" is partition 0 of topic a, on broker 2
		replicas := []int32{int32(word[len(word)-1] - '0')}
		return encode(&records.PartitionRecord{TopicID: topicID(word[1 : len(word)-1]), Replicas: replicas, Isr: replicas, Leader: replicas[0]})
	case 'r': // a replicated partition 0 of topic a
		return encode(&records.PartitionRecord{TopicID: topicID("a"), Replicas: []int32{2, 1, 3}, Isr: []int32{2, 1}, Leader: 2})
	case 'b', 'B': // B is not fenced
		return encode(&records.RegisterBrokerRecord{BrokerID: n, Fenced: word[0] == 'b'})
	case '(':
		return metadata.AppendBeginTransaction(nil, "")
	}
	return metadata.AppendNoOp(nil)
}

// write makes the directory of a stopped node from a script. "e2" opens epoch 2 and "E2" does so with
// the dynamic voters 1, 2 and 3. "!" marks all records so far as committed, "s" takes a snapshot, and
// "S" also starts the log there. "|" rolls the segment, and "q3" enters epoch 3 without a record. "o" makes node 1 the
// only voter of the following epochs. Other words are records (recordOf).
func write(t testing.TB, d fs.FS, dir string, id int32, script string) {
	logDir := path.Join(dir, metadata.LogDir)
	require.NoError(t, fs.MkdirAll(d, dir))
	require.NoError(t, metaprops.Write(d, dir, metaprops.Properties{Version: 1, ClusterID: "c", NodeID: id, Directory: directoryID(id)}))
	if script == "" {
		return
	}
	l, _, err := log.Open(d, logDir, log.Config{SegmentMs: 100})
	require.NoError(t, err)
	var epoch int32
	var time int64
	var state [][]byte
	var controls []log.ControlRecord
	format := quorumstate.Config{Voters: []int32{1, 2, 3}}
	for word := range strings.FieldsSeq(script) {
		switch word[0] {
		case 'e', 'E':
			fmt.Sscanf(word[1:], "%d", &epoch)
			var more []log.ControlRecord
			if word[0] == 'E' {
				var voters []log.Voter
				for _, v := range format.Voters {
					voters = append(voters, log.Voter{ID: v, Directory: directoryID(v), MaxVersion: 1, Endpoints: []log.VoterEndpoint{{Name: "CONTROLLER", Host: "old", Port: uint16(v)}}})
				}
				controls, format.Version = []log.ControlRecord{log.KRaftVersionControl(1), log.KRaftVotersControl(voters)}, 1
				more = controls
			}
			_, err = l.AppendLeaderChange(epoch, 1+epoch%3, format.Voters, []int32{1, 2}, time, more...)
		case '!':
			err = driver.WriteCommitted(d, logDir, l.EndOffset())
		case 'o':
			format.Voters = []int32{1}
		case 'q':
			fmt.Sscanf(word[1:], "%d", &epoch)
		case '|':
			time += 1000
		case 's', 'S':
			w, err := snapshot.Create(d, logDir, snapshot.ID{End: l.EndOffset(), Epoch: epoch}, time, controls...)
			require.NoError(t, err)
			require.NoError(t, w.Append(state))
			require.NoError(t, w.Freeze())
			if word == "S" {
				require.NoError(t, l.AdvanceStart(l.EndOffset(), epoch))
			}
		default:
			state = append(state, recordOf(word))
			_, err = l.AppendData(epoch, state[len(state)-1:], time)
		}
		require.NoError(t, err)
	}
	_, _, err = l.DeleteOld()
	require.NoError(t, err)
	require.NoError(t, l.Close())
	require.NoError(t, quorumstate.New(d, path.Join(logDir, quorumstate.FileName), format).Save(quorumstate.Election{Epoch: epoch, Leader: -1, Voted: 2}))
}

// cluster returns a disk with the directories n1, n2 and so on.
func cluster(t testing.TB, scripts ...string) *fs.Double {
	d := fs.NewDouble()
	for i, script := range scripts {
		write(t, d, fmt.Sprint("n", i+1), int32(i+1), script)
	}
	return d
}

func voters(ids ...core.ReplicaID) (all []node.Voter) {
	for _, id := range ids {
		all = append(all, node.Voter{ID: id})
	}
	return all
}

// configOf returns the configuration of a node, with static voters if any are given.
func configOf(d *fs.Double, id core.ReplicaID, static ...core.ReplicaID) node.Config {
	return node.Config{FS: d, ID: id, Dir: fmt.Sprint("n", id), Voters: voters(static...)}
}

// opened is the state that a starting node finds.
type opened struct {
	disk   core.DiskState
	topics string
	state  summary
}

// start opens a copy of a node's directory as the node does, and replays it.
func start(t testing.TB, cfg node.Config) (opened, error) {
	disk := cfg.FS.(*fs.Double).Clone()
	cfg.FS = disk
	if err := cfg.CheckDisk(); err != nil {
		return opened{}, err
	}
	last, err := lastrun.Read(disk, cfg.Dir)
	require.NoError(t, err)
	c := core.Config{ID: cfg.ID, Directory: directoryID(int32(cfg.ID)), Seed: 1}.WithTimes()
	for _, v := range cfg.Voters {
		c.Voters = append(c.Voters, core.ReplicaKey{ID: v.ID})
	}
	d, err := driver.Open(disk, path.Join(cfg.Dir, metadata.LogDir), driver.Config{Core: c, Incarnation: 1, CheckEnd: last.CheckEnd})
	if err != nil {
		return opened{}, err
	}
	defer d.Close()
	if _, err := core.New(c, d.Disk(), 0, new(core.Effects)); err != nil {
		return opened{}, err
	}
	found, err := compare(disk, cfg.Log, cfg.Dir)
	require.NoError(t, err)
	o := opened{disk: d.Disk(), state: found.replicas[0].summary}
	if o.state.hasMetadata() {
		for topic := range o.state.image.Topics() {
			o.topics += topic.Name
		}
	}
	return o, nil
}

func mustStart(t testing.TB, cfg node.Config) opened {
	t.Helper()
	o, err := start(t, cfg)
	require.NoError(t, err)
	return o
}

// files returns the contents of a directory without subdirectories.
func files(t testing.TB, d *fs.Double, dir string) map[string]string {
	names, err := d.List(dir)
	require.NoError(t, err)
	all := map[string]string{}
	for _, name := range names {
		b, err := fs.ReadFile(d, path.Join(dir, name))
		require.NoError(t, err)
		all[name] = string(b)
	}
	return all
}
