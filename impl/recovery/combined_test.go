package recovery

import (
	"fmt"
	"path"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/brokers"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/lock"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
)

// writePartition makes a partition directory with a segment of 5 bytes.
func writePartition(t *testing.T, d *fs.Double, dir, topic string) {
	require.NoError(t, fs.MkdirAll(d, dir))
	require.NoError(t, fs.WriteFile(d, dir+"/partition.metadata", fmt.Appendf(nil, "version: 0\r\ntopic_id: %s", topicID(topic))))
	require.NoError(t, fs.WriteFile(d, dir+"/00000000000000000000.log", []byte("12345")))
}

func TestPartitionsCountAsLost(t *testing.T) {
	const common = "e1 v21 b1 b2 b3 +a pa1 +gone pgone3"
	d := cluster(t, common+" -gone", "", common)
	for dir, topic := range map[string]string{
		"n1/a-0": "a", "more/late-0": "late", "n2/a-0": "a", "n2/a-1": "a", "n2/late-1.0f-future": "late", "n2/x-0.0f-delete": "x", "n3/gone-0": "gone",
	} {
		writePartition(t, d, dir, topic)
	}
	cfg, o := configOf(d, 1, 1), Options{From: []string{"n2", "n3/" + metadata.LogDir}, LogDirs: []string{"n1/", "more", "absent"}, Voters: voters(1)}
	plan, err := Apply(cfg, o)
	require.ErrorIs(t, err, ErrLoss)
	require.Len(t, plan.Losses, 2)
	require.Equal(t, []string{
		"partition a-0 with 5 bytes of messages: it is not assigned to node 2",
		"partition a-1 with 5 bytes of messages: its topic has fewer partitions",
		"partition late-1.0f-future with 5 bytes of messages: its topic is unknown",
	}, plan.Losses[0].Changes)
	require.Equal(t, []string{"late-0"}, plan.Losses[1].Partitions)
	require.Equal(t, 1, plan.Copies[2].Partitions)
	require.Contains(t, plan.Steps[1], "Copy late-0 from more")
	require.NotContains(t, plan.String(), "has all the metadata")

	o.AcceptLoss = true
	_, err = Apply(cfg, o)
	require.NoError(t, err)
	require.Len(t, files(t, d, "more/late-0"), 2)
}

func TestStepsOfCombinedNodes(t *testing.T) {
	for opens, want := range map[string]string{
		"e1": `process.roles=broker.*\nc. Set controller.quorum.voters=1@.*\nd. .*-ignore-formatted\ne. Replace its metadata log.*\nf. Start it.$`,
		"E1": `bootstrap.servers=old:1.*\nc. .*-ignore-formatted -no-initial-controllers\nd. Replace its metadata log.*\ne. Start it.\nf. .*add-controller`,
	} {
		script := opens + " v21 b1 b2 b4 +a pa1"
		plan, err := NewPlan(configOf(cluster(t, script, script), 1, 1), Options{From: []string{"n2"}, Voters: voters(1)})
		require.NoError(t, err)
		require.Len(t, plan.Steps, 6)
		require.Regexp(t, `^Node 1 \(broker and controller\).*\na. Copy .* COPY.\nb. Check that it has a-0`, plan.Steps[1])
		require.Regexp(t, `^Node 2 \(broker and controller\).*\na. Back up its partitions.*\nb. .*`+want, plan.Steps[2])
		require.Regexp(t, `^Broker 4: `, plan.Steps[3])
		require.Regexp(t, `^Controller 3: `, plan.Steps[4])
		require.NotRegexp(t, `(?i)wipe|\. (delete|empty)`, plan.String())
	}
}

// TestEmptyBrokersWait checks that no step starts a broker whose partitions were not seen, without a check.
func TestEmptyBrokersWait(t *testing.T) {
	const script = "E1 v21 b1 b2 b4 +a pa2 +b pb4"
	d := cluster(t, script, script, "", script)
	plan, err := NewPlan(configOf(d, 1), Options{Voters: voters(1)})
	require.NoError(t, err)
	require.Regexp(t, `(?s)^Node 2.*Check that it has a-0.*leave it stopped.*Start it`, plan.Steps[2])
	require.Regexp(t, `(?s)^Broker 4.*Check that it has b-0.*leave it stopped.*Start it`, plan.Steps[3])
	require.Contains(t, plan.Steps[len(plan.Steps)-1], "--election-type unclean")
	require.Contains(t, plan.String(), "lack partitions of these brokers: 2, 4.")

	writePartition(t, d, "n2/a-0", "a")
	writePartition(t, d, "n4/b-0", "b")
	plan, err = NewPlan(configOf(d, 1), Options{Voters: voters(1), From: []string{"n2", "n4"}})
	require.NoError(t, err)
	require.NotContains(t, plan.String(), "last step")
}

func TestRunningQuorum(t *testing.T) {
	follower, leader := Answer{Running: true, Cluster: "c"}, Answer{Running: true, Leads: true, Epoch: 1}
	for name, c := range map[string]struct {
		script  string
		answers map[string]Answer
		refused bool
		warning string
	}{
		"a leader":                 {script: "E1 v21", answers: map[string]Answer{"old:2": leader}, refused: true},
		"a majority":               {script: "E1 v21", answers: map[string]Answer{"old:2": follower, "old:3": {Running: true}}, refused: true},
		"a bootstrap server":       {script: "E1 v21", answers: map[string]Answer{"other:9": leader}, refused: true},
		"registered static voters": {script: "e1 v21 c2 c3", answers: map[string]Answer{"registered:2": follower, "registered:3": follower}, refused: true},
		"one voter":                {script: "E1 v21 c2", answers: map[string]Answer{"old:2": follower, "registered:2": follower}, warning: "Stop them before"},
		"another cluster":          {script: "E1 v21", answers: map[string]Answer{"old:2": {Running: true, Leads: true, Cluster: "x"}}},
		"no addresses":             {script: "e1 v21", warning: "addresses of the old voters 2, 3"},
	} {
		t.Run(name, func(t *testing.T) {
			d := cluster(t, c.script)
			cfg, o := configOf(d, 1, 1), Options{Voters: voters(1), AcceptLoss: true, Addresses: []string{"other:9"}, Ask: func(addr string) Answer { return c.answers[addr] }}
			writes := countWrites(d)
			plan, err := NewPlan(cfg, o)
			require.NoError(t, err)
			require.Equal(t, c.refused, plan.QuorumRuns)
			require.Contains(t, plan.String(), c.warning)
			if _, err = Apply(cfg, o); c.refused {
				require.ErrorIs(t, err, ErrRunning)
				require.Zero(t, *writes)
			} else {
				require.NoError(t, err)
			}
		})
	}
}

// TestAdoptBesideRunningNodes checks that only a leader from before the recovery keeps a voter from copying the log.
func TestAdoptBesideRunningNodes(t *testing.T) {
	d := cluster(t, "E1 v21", "E1 v21")
	_, err := Apply(configOf(d, 1), Options{Voters: voters(1, 2, 3)})
	require.NoError(t, err)
	for epoch, refused := range map[int32]bool{1: true, 1002: false} {
		plan, err := NewPlan(configOf(d, 2), Options{From: []string{"n1"}, Ask: func(string) Answer { return Answer{Running: true, Leads: true, Epoch: epoch} }})
		require.NoError(t, err)
		require.Equal(t, Adopt, plan.Action)
		require.Equal(t, refused, plan.QuorumRuns)
	}
}

func TestLockedCopies(t *testing.T) {
	d, root := cluster(t, "E1 v21", "E1 v21", "E1 v21"), t.TempDir()
	o := Options{Voters: voters(1)}
	for id := int32(1); id <= 3; id++ {
		name := fmt.Sprint("n", id)
		dir := path.Join(root, name)
		require.NoError(t, fs.MkdirAll(fs.OS{}, path.Join(dir, metadata.LogDir)))
		require.NoError(t, metaprops.Write(fs.OS{}, dir, metaprops.Properties{Version: 1, ClusterID: "c", NodeID: id, Directory: directoryID(id)}))
		for file, text := range files(t, d, path.Join(name, metadata.LogDir)) {
			require.NoError(t, fs.WriteFile(fs.OS{}, path.Join(dir, metadata.LogDir, file), []byte(text)))
		}
		if id > 1 {
			unlock, err := lock.Dir(dir)
			require.NoError(t, err)
			defer unlock()
			o.From = append(o.From, dir)
		}
	}
	_, err := Apply(node.Config{ID: 1, Dir: path.Join(root, "n1")}, o)
	require.ErrorIs(t, err, ErrRunning)

	o.From = o.From[:1] // no majority, like a broker
	_, err = Apply(node.Config{ID: 1, Dir: path.Join(root, "n1")}, o)
	require.ErrorIs(t, err, ErrRunning)

	// The recovery's own lock is no sign of a running node.
	cfg := node.Config{ID: 1, Dir: path.Join(root, "n1")}
	_, err = Apply(cfg, Options{Voters: voters(1)})
	require.NoError(t, err)
	kept := path.Join(cfg.Dir, metadata.LogDir+".original1-stray")
	plan, err := Apply(cfg, Options{Voters: voters(1), From: []string{kept}, Use: kept})
	require.NoError(t, err)
	require.Equal(t, kept, plan.Chosen)
}

func TestUndoNamesWhatIsLost(t *testing.T) {
	d := cluster(t, "E1 v21 +a")
	cfg := configOf(d, 1)
	_, err := Apply(cfg, Options{Voters: voters(1)})
	require.NoError(t, err)
	require.NoError(t, fs.RemoveAll(d, "n1/"+metadata.LogDir))
	write(t, d, "n1", 1, "E1 v21 +a e1002 +b pb1")
	writePartition(t, d, "n1/b-0", "b")
	plan, err := Undo(cfg, false, false)
	require.ErrorIs(t, err, ErrLoss)
	require.Equal(t, []string{"topic b"}, plan.Losses[0].Changes)
	require.Equal(t, []string{"b-0"}, plan.Losses[1].Partitions)
}

func TestFindRewind(t *testing.T) {
	const old = "e1 v21 +a e2 +b . ."
	for name, c := range map[string]struct {
		scripts []string // node 4 is a broker
		lacking string
	}{
		"a voter lags":                   {scripts: []string{"e1 v21", "e1 v21", old, old}},
		"a deposed leader wrote later":   {scripts: []string{"e1 v21 +a | +x", old + " !", old, old}},
		"a broker has a replaced tail":   {scripts: []string{"e1 v21 | e2 +b", "e1 v21 | e2 +b", "", "e1 v21 +x"}},
		"a voter was emptied":            {scripts: []string{"| e1 v21 +x", "", "", old}, lacking: "n1"},
		"the new log is the longer":      {scripts: []string{old, "| e1 v21 e2 e3 . . . . . .", "", ""}, lacking: "n2"},
		"a commit was replaced":          {scripts: []string{"e1 v21 | e5 +x", "", "", "e1 v21 +a +b !"}, lacking: "n1"},
		"the logs have no common offset": {scripts: []string{"| | e1 v21", "| | e1 v21", "", old + " | . S ."}, lacking: "n1"},
	} {
		t.Run(name, func(t *testing.T) {
			survey, err := newSurvey(cluster(t, c.scripts...), []string{"n1", "n2", "n3", "n4"}, nil)
			require.NoError(t, err)
			rewind := survey.Rewind
			if c.lacking == "" {
				require.Nil(t, rewind)
				return
			}
			require.NotNil(t, rewind)
			require.Equal(t, c.lacking, rewind.Dir)
			require.Contains(t, rewind.Losses[0].Changes, "topic b")
		})
	}
}

// TestCommitAfterAWipe checks that the commits of an emptied quorum do not hide the loss of a broker's records.
func TestCommitAfterAWipe(t *testing.T) {
	d := cluster(t, "| e1 v21 . !", "", "", "e1 v21 +a")
	plan, err := Apply(configOf(d, 1, 1), Options{From: []string{"n4"}, Voters: voters(1)})
	require.ErrorIs(t, err, ErrLoss)
	require.Equal(t, []string{"topic a"}, plan.Losses[0].Changes)
	require.Contains(t, plan.String(), "pass n4 to -use")
}

func TestSurveyComparesDisks(t *testing.T) {
	const common = "e1 v21 b1 b2 b3 +a pa1 +gone pgone3"
	d := cluster(t, common+" -gone", "", common)
	for dir, topic := range map[string]string{"n1/a-0": "a", "n1/late-0": "late", "n3/gone-0": "gone"} {
		writePartition(t, d, dir, topic)
	}
	s, err := newSurvey(d, []string{"n1", "n3"}, []string{"n1", "n2", "n3"})
	require.NoError(t, err)
	require.Equal(t, 3, s.Partitions)
	require.Equal(t, []Misplaced{{"n1", 1, []string{"late-0"}}}, s.Stray, "node 3 has only not applied a deletion yet")
	require.Empty(t, s.Missing)
}

func TestLeadersAfterTheSteps(t *testing.T) {
	// The replicas of a-0 are 2, 1 and 3. Broker 2 leads, and broker 3 is out of sync.
	const script = "E1 v21 B1 B2 B3 +a r"
	for name, c := range map[string]struct {
		disks []string
		clean bool
		want  Leadership
	}{
		"a follower stopped uncleanly": {disks: []string{"n1"}, want: Leadership{Leader: 1, Messages: FlushedMessages}},
		"a follower stopped cleanly":   {disks: []string{"n1"}, clean: true, want: Leadership{Leader: 1, Messages: AllMessages}},
		"a replica that lagged":        {disks: []string{"n3"}, clean: true, want: Leadership{Leader: 3, Messages: SomeMessages}},
		"the in-sync one of two":       {disks: []string{"n3", "n2"}, clean: true, want: Leadership{Leader: 2, Messages: AllMessages}},
		"no replica":                   {want: Leadership{Messages: UnseenMessages}},
	} {
		t.Run(name, func(t *testing.T) {
			d := cluster(t, script, script, script)
			for _, dir := range c.disks {
				writePartition(t, d, dir+"/a-0", "a")
				if c.clean {
					require.NoError(t, fs.WriteFile(d, dir+"/"+cleanShutdownFile, []byte(`{"version":0,"brokerEpoch":0}`)))
				}
			}
			plan, err := NewPlan(configOf(d, 1), Options{Voters: voters(1), From: []string{"n2", "n3"}, Rehearse: brokers.Rehearse})
			require.NoError(t, err)
			require.Len(t, plan.Leaders, 1)
			require.Equal(t, c.want.Messages, plan.Leaders[0].Messages)
			if c.disks != nil {
				require.Equal(t, c.want.Leader, plan.Leaders[0].Leader)
			}
			require.Contains(t, plan.String(), "leads a-0")
		})
	}
}
