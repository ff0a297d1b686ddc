package recovery

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
)

// countWrites counts the operations that change a disk from now on.
func countWrites(d *fs.Double) *int {
	n := new(int)
	d.Watch(func(op fs.Op, _ func() *fs.Double) {
		if op.Kind != fs.OpSyncDir {
			*n++
		}
	})
	return n
}

// TestChoice has a case for each rule and mutation of spec/designs/recovery that concerns the choice.
func TestChoice(t *testing.T) {
	for name, c := range map[string]struct {
		own, other, use string
		topics          string
		epoch           core.Epoch
		losses          []Loss
	}{
		"a later epoch beats a longer log": {
			own: "e1 v21 +a +b +c", other: "e1 v21 e2 +d !", topics: "d", epoch: 1002,
		},
		"a replaced tail may have been committed": {
			own: "e1 v21 +a @eve", other: "e1 v21 e2 +d", topics: "d", epoch: 1002,
			losses: []Loss{{Copy: "n1", From: 2, To: 4, Changes: []string{"topic a", `ACL DENY "User:eve" from * to READ LITERAL TOPIC "t"`}}},
		},
		"a known commit beats a later epoch": {
			own: "e1 v21 +a !", other: "e1 v21 e2 +d", topics: "a", epoch: 1002,
		},
		"a tail without changes is no loss": {
			own: "e1 v21 +a . . .", other: "e1 v21 +a e2", topics: "a", epoch: 1002,
		},
		"a backup is chosen on request": {
			own: "e1 v21 +a +b =1", other: "e1 v21 +a +b =1 e7 -a =2 +c S .", use: "n1", topics: "ab", epoch: 1007,
			losses: []Loss{{Copy: "n2", From: 5, To: 10, Committed: true,
				Changes: []string{"topic c", `a change of setting log.retention.ms of broker ""`, "the deletion of topic a"}}},
		},
		"the node's disk is new": {
			other: "e1 v21 +a S e3 +b", topics: "ab", epoch: 1003,
		},
	} {
		t.Run(name, func(t *testing.T) {
			d := cluster(t, c.own, c.other)
			cfg, o := configOf(d, 1, 1), Options{From: []string{"n2/"}, Use: c.use, Voters: voters(1)}
			writes := countWrites(d)
			plan, err := NewPlan(cfg, o)
			require.NoError(t, err)
			require.Equal(t, c.losses, plan.Losses)
			if o.AcceptLoss = c.losses != nil; o.AcceptLoss {
				_, err = Apply(cfg, Options{From: o.From, Use: o.Use, Voters: o.Voters})
				require.ErrorIs(t, err, ErrLoss)
			}
			require.Zero(t, *writes, "neither a plan nor a refusal writes")

			applied, err := Apply(cfg, o)
			require.NoError(t, err)
			require.Equal(t, plan, applied)
			found := mustStart(t, cfg)
			require.Equal(t, c.topics, found.topics)
			require.Equal(t, c.epoch, found.disk.Election.Epoch)
			require.Equal(t, c.epoch, found.disk.Epochs[len(found.disk.Epochs)-1].Epoch)

			again, err := Apply(cfg, o)
			require.NoError(t, err)
			require.Equal(t, None, again.Action)
		})
	}
}

// A node has restarted on an older copy of its directory, and has committed other records. The newer copy had stored no commit yet.
func TestTailThatAnOlderCopyHasReplaced(t *testing.T) {
	apply := func(prefix string) (*Plan, error) {
		d := cluster(t, prefix+"e1 v21 e2 +d !")
		write(t, d, "newer", 1, prefix+"e1 v21 +a +b")
		return Apply(configOf(d, 1, 1), Options{From: []string{"newer"}, Voters: voters(1)})
	}

	plan, err := apply("o ")
	require.ErrorIs(t, err, ErrLoss, "an only voter has committed all that it has flushed")
	require.Equal(t, []Loss{{Copy: "newer", From: 2, To: 4, Changes: []string{"topic a", "topic b"}}}, plan.Losses)
	require.NotContains(t, plan.String(), "has replaced offsets")

	plan, err = apply("")
	require.NoError(t, err, "one of three voters may have had an uncommitted tail")
	require.Contains(t, plan.String(), "has replaced offsets 2 to 4 of newer")
	require.NotContains(t, plan.String(), "has all the metadata")
}

func TestRefusals(t *testing.T) {
	static, dynamic := "e1 v21 c1 c5 b7 B8", "E1 v21"
	for want, c := range map[string]struct {
		own, other string
		id         core.ReplicaID
		static     []core.ReplicaID
		o          Options
	}{
		"two quorums have run":                   {own: "e1 v21 +a !", other: "e2 v21 +b !", o: Options{From: []string{"n2"}, Voters: voters(1)}},
		"no copy has a record":                   {o: Options{Voters: voters(1)}},
		"edit controller.quorum.voters":          {own: static, static: []core.ReplicaID{1, 2, 3}, o: Options{Voters: voters(1)}},
		"list its new voters in":                 {own: static, o: Options{Voters: voters(1)}},
		"recover node 1 first":                   {other: dynamic, id: 2, o: Options{Voters: voters(2, 1)}},
		"not one of the new voters 2":            {own: dynamic, o: Options{Voters: voters(2)}},
		"4@HOST:PORT:DIRECTORY_ID":               {own: dynamic, o: Options{Voters: voters(1, 4)}},
		"voter 1 is listed twice":                {own: dynamic, o: Options{Voters: voters(1, 1)}},
		"have the same address":                  {own: dynamic, o: Options{Voters: []node.Voter{{ID: 1}, {ID: 2, Addr: "old:1"}}}},
		"neither n1 nor one of the copies":       {own: dynamic, o: Options{Use: "n2"}},
		"controller 1 is a voter":                {own: static, static: []core.ReplicaID{1}, o: Options{DropControllers: []int32{1}}},
		"registered controllers are [1, 5":       {own: static, static: []core.ReplicaID{1}, o: Options{DropControllers: []int32{6}}},
		"broker 8 is not fenced":                 {own: static, static: []core.ReplicaID{1}, o: Options{DropBrokers: []int32{8}}},
		"belongs to cluster other":               {own: dynamic, o: Options{From: []string{"foreign"}}},
		"empty holds no log":                     {own: dynamic, o: Options{From: []string{"empty"}}},
		"too high to be followed by a new epoch": {own: dynamic, o: Options{Voters: voters(1), SeenEpoch: 1<<31 - 1}},
	} {
		d := cluster(t, c.own, c.other)
		require.NoError(t, d.Mkdir("empty"))
		require.NoError(t, d.Mkdir("foreign"))
		require.NoError(t, metaprops.Write(d, "foreign", metaprops.Properties{Version: 1, ClusterID: "other"}))
		writes := countWrites(d)
		_, err := Apply(configOf(d, max(c.id, 1), c.static...), c.o)
		require.ErrorContains(t, err, want)
		require.Zero(t, *writes, want)
	}
}

// TestNewAddresses recovers three dynamic voters, of which the second has the longest log.
func TestNewAddresses(t *testing.T) {
	d := cluster(t, "E1 v21 b4 b5 b6 +a", "E1 v21 b4 b5 b6 +a +b", "E1 v21", "E1 v21 b4", "E1 v21 b4 b5 b6 +a +b . .")
	moved := []node.Voter{{ID: 1, Addr: "new:1"}, {ID: 2, Addr: "new:2"}, {ID: 3, Addr: "new:3"}}
	plan, err := Apply(configOf(d, 1), Options{From: []string{"n2", "n4", "n5"}, Use: "n2", Voters: moved})
	require.NoError(t, err)
	for _, want := range []string{
		"a majority of the old voters (1, 2 of 1, 2, 3)", "Controller 3: it is a voter of the new quorum", "has all the metadata that these copies have",
		"Broker 4: the result contains its copy n4", "Broker 5: its copy is ahead", "Broker 6: its copy was not compared",
	} {
		require.Contains(t, plan.String(), want)
	}
	first := mustStart(t, configOf(d, 1))
	require.Equal(t, "ab", first.topics)
	for _, v := range driver.Voters(first.disk.VoterSets[1].Voters) {
		require.Equal(t, "new", v.Endpoints[0].Host)
		require.Equal(t, directoryID(v.ID), v.Directory)
	}
	for id, requested := range map[core.ReplicaID][]node.Voter{2: nil, 3: moved} {
		plan, err := Apply(configOf(d, id), Options{From: []string{"n1"}, Voters: requested})
		require.NoError(t, err)
		require.Equal(t, Adopt, plan.Action)
		require.Equal(t, first.disk, mustStart(t, configOf(d, id)).disk)
	}
	_, err = Apply(configOf(d, 4), Options{From: []string{"n1"}})
	require.ErrorContains(t, err, "node 4 is not one of the voters 1, 2, 3")
}

func TestDrop(t *testing.T) {
	// Only level 33 has a record that unregisters a controller. That record must not become part of the open
	// transaction.
	for version, snapshots := range map[string]int{"v21": 1, "v33": 0} {
		d := cluster(t, "E1 "+version+" c1 c5 b7 B8 +a ( +b")
		_, err := Apply(configOf(d, 1), Options{Voters: voters(1), DropControllers: []int32{5}, DropBrokers: []int32{7}})
		require.NoError(t, err)
		found := mustStart(t, configOf(d, 1))
		require.Len(t, found.disk.Snapshots, snapshots)
		require.Equal(t, "a", found.topics)
		m := found.state.image
		require.True(t, len(m.Controllers) == 1 && m.Controllers[1] != nil && len(m.Brokers) == 1 && m.Brokers[8] != nil)
		require.Len(t, found.disk.VoterSets[len(found.disk.VoterSets)-1].Voters, 1)
	}
}

func TestUndo(t *testing.T) {
	d := cluster(t, "E1 v21 +a !")
	cfg := configOf(d, 1)
	const logDir = "n1/__cluster_metadata-0"
	before := files(t, d, logDir)
	meta, _ := fs.ReadFile(d, "n1/meta.properties")
	_, err := Undo(cfg, false, false)
	require.ErrorContains(t, err, "no recovery to undo")

	for _, epoch := range []int32{1001, 2001} { // An undone epoch is not used again.
		plan, err := Apply(cfg, Options{Voters: voters(1)})
		require.NoError(t, err)
		require.Equal(t, epoch, plan.Epoch)
		require.Contains(t, plan.String(), "(2, 3) must stay down")
		require.Contains(t, plan.String(), "Commits that no surviving copy has may be lost too")
		ran := epoch > 1001
		if ran {
			require.NoError(t, fs.WriteFile(d, logDir+"/quorum-state", []byte(`{"leaderId":1,"leaderEpoch":2002,"votedId":-1,"data_version":0}`)))
			_, err = Undo(cfg, false, false)
			require.ErrorIs(t, err, ErrLoss)
		}
		_, err = Undo(cfg, ran, true)
		require.NoError(t, err)
		require.NotEqual(t, before, files(t, d, logDir))
		_, err = Undo(cfg, ran, false)
		require.NoError(t, err)
		require.Equal(t, before, files(t, d, logDir))
		after, _ := fs.ReadFile(d, "n1/meta.properties")
		require.Equal(t, meta, after)
	}
}
