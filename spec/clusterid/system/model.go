package system

import (
	"fmt"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/clusterid"
)

// Mode is the state of a cluster at the start of a model.
type Mode uint8

// Modes of a cluster.
const (
	// Absent means that the cluster does not exist.
	Absent Mode = iota
	// Ready has committed its bootstrap, with its id.
	Ready
	// Booting has an empty log, and will write its id.
	Booting
	// Low has committed a metadata.version that does not support ids.
	Low
	// BootingLow has an empty log, and will write no id.
	BootingLow
	// Unformatted is like Booting, but no node has an id (R2).
	Unformatted
)

var modeNames = [...]string{"absent", "ready", "booting", "before ids", "booting before ids", "unformatted"}

func newCluster(k int, mode Mode) clusterid.Cluster {
	c := clusterid.Cluster{Epoch: 1}
	add := func(kind clusterid.Kind, id clusterid.ID) { c.Log[c.Log.End()] = clusterid.NewRecord(kind, 1, k, id) }
	switch mode {
	case Ready:
		c.New = clusterid.Yes
		add(clusterid.LeaderChange, clusterid.NoID)
		add(clusterid.Begin, clusterid.NoID)
		add(clusterid.NewVersion, clusterid.NoID)
		add(clusterid.ClusterID, clusterid.IDOf(k))
		add(clusterid.End, clusterid.NoID)
	case Booting:
		c.New = clusterid.Yes
	case Low:
		add(clusterid.LeaderChange, clusterid.NoID)
		add(clusterid.Begin, clusterid.NoID)
		add(clusterid.Version, clusterid.NoID)
		add(clusterid.End, clusterid.NoID)
	case Unformatted:
		c.New, c.Leader, c.Epoch = clusterid.Yes, clusterid.Nobody, 0
	}
	c.HighWatermark = c.Log.End()
	return c
}

// Model sets the bounds within which the protocol is explored exhaustively.
type Model struct {
	Name, Why string
	Nodes     int
	Clusters  [clusterid.MaxClusters]Mode
	Epochs    int
	// Endpoints lists the sets of clusters that a node may be started with. Each change of endpoints counts against
	// Moves.
	Endpoints []clusterid.Set
	// Init creates the nodes of each initial state.
	Init func(s *clusterid.State, yield func())
	// Budgets.
	Crashes, Moves, Losses, Failures, Upgrades, Snapshots uint8
	// Voters lets nodes be and become voters. Timeouts lets deadlines expire. Formats lets operators format nodes.
	// R2 lets the voters of a static quorum start unformatted.
	Voters, Timeouts, Formats, R2 bool
	Deep                          bool
	Unsafe                        string
	// Unscanned makes the nodes replicate before they have an id, as earlier releases did.
	Unscanned bool
}

func (m *Model) clusters() int {
	if m.Clusters[1] == Absent {
		return 1
	}
	return 2
}

// initialRoles returns the roles that a node has in some initial state.
func (m *Model) initialRoles() map[clusterid.Role]bool {
	roles := map[clusterid.Role]bool{}
	var s clusterid.State
	m.Init(&s, func() {
		for _, n := range s.N[:m.Nodes] {
			roles[n.Role] = true
		}
	})
	return roles
}

// ruledOut returns the guarantees whose subject the model's constants exclude.
func (m *Model) ruledOut() (set contract.Props) {
	hasRole := m.initialRoles()
	set |= clusterid.NoCrossing.If(m.clusters() == 1)
	set |= clusterid.RightID.If(m.clusters() == 1 && !m.R2) // drawn ids may differ too
	set |= clusterid.LeaderHasID.If(m.R2)
	set |= clusterid.BootstrapNeedsFormat.If(!hasRole[clusterid.DynamicVoter] && (m.R2 || !hasRole[clusterid.StaticVoter]))
	set |= clusterid.ZeroMatches.If(!hasRole[clusterid.DynamicVoter])
	set |= clusterid.VoteMemory.If(!m.Voters || !hasRole[clusterid.StaticVoter])
	set |= clusterid.NewDirectoryNoVoter.If(!m.Voters || !hasRole[clusterid.DynamicVoter] && !hasRole[clusterid.Observer])
	return set
}

func (m *Model) constants() string {
	s := fmt.Sprintf("%d nodes", m.Nodes)
	if m.Nodes == 1 {
		s = "1 node"
	}
	for k := range m.clusters() {
		s += fmt.Sprintf(", cluster %s %s", clusterName(k), modeNames[m.Clusters[k]])
	}
	s += fmt.Sprintf(", epochs %d", m.Epochs)
	for _, b := range []struct {
		n    uint8
		name string
	}{{m.Crashes, "crashes"}, {m.Moves, "changes of endpoints"}, {m.Losses, "lost disks"}, {m.Failures, "failed writes"}, {m.Upgrades, "upgrades"}, {m.Snapshots, "snapshots"}} {
		if b.n > 0 {
			s += fmt.Sprintf(", %s %d", b.name, b.n)
		}
	}
	for _, b := range []struct {
		ok   bool
		name string
	}{{m.Voters, "voters"}, {m.Timeouts, "deadlines"}, {m.Formats, "operators format"}, {m.R2, "R2"}, {m.Unscanned, "replicas without an id"}} {
		if b.ok {
			s += ", " + b.name
		}
	}
	return s
}

const (
	atA = 1 << iota
	atB
	atBoth = atA | atB
)

// set gives a node its directories, with directory ids.
func set(n *clusterid.Node, metas ...clusterid.Meta) {
	for d, meta := range metas {
		if meta.Usable() {
			n.Draws++
			meta.Dir = n.Draws
			n.NoteStored(meta.ID)
		}
		n.Meta[d], n.Disk[d] = meta, meta
	}
}

// unformatted returns an initializer for nodes of the given roles with empty directories.
func unformatted(roles ...clusterid.Role) func(*clusterid.State, func()) {
	return func(s *clusterid.State, yield func()) {
		for i, r := range roles {
			s.N[i] = clusterid.Node{Role: r}
			if r == clusterid.DynamicVoter {
				s.N[i].Zero = clusterid.Yes
			}
		}
		yield()
	}
}

// each returns an initializer that yields the initial states of all inits.
func each(inits ...func(*clusterid.State, func())) func(*clusterid.State, func()) {
	return func(s *clusterid.State, yield func()) {
		for _, init := range inits {
			init(s, yield)
		}
	}
}

// formatted returns an initializer for a node of role r that was formatted with id.
func formatted(r clusterid.Role, id clusterid.ID) func(*clusterid.State, func()) {
	return func(s *clusterid.State, yield func()) {
		n := clusterid.Node{Role: r}
		set(&n, clusterid.Meta{Form: clusterid.ByFormat, ID: id}, clusterid.Meta{Form: clusterid.ByFormat, ID: id})
		if r == clusterid.DynamicVoter {
			n.Zero, n.ZeroID = clusterid.Yes, id
		}
		s.N[0] = n
		yield()
	}
}

// everyStart yields every combination of two directory states and a role, with and without a local snapshot.
func everyStart(s *clusterid.State, yield func()) {
	forms := []clusterid.Meta{
		{}, {Form: clusterid.Broken}, {Form: clusterid.VersionZero}, {Form: clusterid.WithoutID},
		{Form: clusterid.ByFormat, ID: clusterid.OfA}, {Form: clusterid.ByFormat, ID: clusterid.OfB}, {Form: clusterid.ByNode}, {Form: clusterid.ByNode, ID: clusterid.OfA}, {Form: clusterid.ByNode, ID: clusterid.OfB},
	}
	for r := clusterid.Broker; r <= clusterid.DynamicVoter; r++ {
		for _, metadata := range forms {
			for _, data := range forms {
				for _, snapshot := range []clusterid.ID{clusterid.NoID, clusterid.OfA, clusterid.OfB} {
					n := clusterid.Node{Role: r}
					set(&n, metadata, data)
					n.Ever = 0 // some of these directory states are unreachable
					if r == clusterid.DynamicVoter {
						n.Zero, n.ZeroID = clusterid.Yes, clusterid.OfA
					}
					if snapshot != clusterid.NoID {
						other := newCluster(int(snapshot-1), Ready)
						n.Log, n.LogStart, n.SnapVersion, n.SnapID = other.Log, other.HighWatermark, clusterid.SupportsIDs, snapshot
					}
					s.N[0] = n
					yield()
				}
			}
		}
	}
}

// withOldLog returns an initializer for a node of role r that has replicated cluster B without an id.
func withOldLog(r clusterid.Role) func(*clusterid.State, func()) {
	return func(s *clusterid.State, yield func()) {
		s.N[0] = clusterid.Node{Role: r, Log: s.K[1].Log}
		set(&s.N[0], clusterid.Meta{Form: clusterid.ByNode}, clusterid.Meta{Form: clusterid.ByNode})
		yield()
	}
}

// cleaned is a static voter whose zero checkpoint was removed by retention.
var cleaned = formatted(clusterid.StaticVoter, clusterid.OfA)

// Models lists the models of this module.
var Models = []Model{
	{
		Name: "cluster-id-start", Why: "every combination of two directories, four roles and a local snapshot: the table of starts",
		Nodes: 1, Clusters: [2]Mode{Ready, Ready}, Epochs: 1, Endpoints: []clusterid.Set{atA}, Init: everyStart,
	},
	{
		Name: "cluster-id-discovery", Why: "an unformatted broker beside a cluster that is writing its id, over changes of leader",
		Nodes: 1, Clusters: [2]Mode{Booting}, Epochs: 2, Endpoints: []clusterid.Set{atA}, Init: unformatted(clusterid.Broker),
		Crashes: 2, Timeouts: true,
	},
	{
		Name: "cluster-id-epochs", Why: "the same over four epochs, without crashes", Deep: true,
		Nodes: 1, Clusters: [2]Mode{Booting}, Epochs: 4, Endpoints: []clusterid.Set{atA}, Init: unformatted(clusterid.Broker),
	},
	{
		Name: "cluster-id-snapshot", Why: "the id comes by record or by snapshot, and directories fail while it is written",
		Nodes: 1, Clusters: [2]Mode{Ready}, Epochs: 2, Endpoints: []clusterid.Set{atA}, Init: unformatted(clusterid.Broker),
		Crashes: 3, Failures: 1, Snapshots: 2, Timeouts: true,
	},
	{
		Name: "cluster-id-wrong", Why: "two clusters, and endpoints of one, the other or both",
		Nodes: 1, Clusters: [2]Mode{Ready, Ready}, Epochs: 1, Endpoints: []clusterid.Set{atA, atB, atBoth},
		Init:    each(unformatted(clusterid.Broker), formatted(clusterid.Broker, clusterid.OfA), formatted(clusterid.Observer, clusterid.OfA), formatted(clusterid.StaticVoter, clusterid.OfA)),
		Crashes: 2, Moves: 1, Snapshots: 2, Timeouts: true,
	},
	{
		Name: "cluster-id-wrong-two", Why: "two nodes and two clusters that are still writing their ids",
		Nodes: 2, Clusters: [2]Mode{Ready, Ready}, Epochs: 1, Endpoints: []clusterid.Set{atA, atBoth}, Init: unformatted(clusterid.Broker, clusterid.Observer),
		Crashes: 1, Moves: 1,
	},
	{
		Name: "cluster-id-bounds", Why: "two nodes, two clusters, two directories each, crashes, a change of endpoints and a lost disk", Deep: true,
		Nodes: 2, Clusters: [2]Mode{Ready, Ready}, Epochs: 1, Endpoints: []clusterid.Set{atA, atB}, Init: unformatted(clusterid.Broker, clusterid.Observer),
		Crashes: 2, Moves: 1, Losses: 1,
	},
	{
		Name: "cluster-id-bounds-deep", Why: "the same with three crashes",
		Nodes: 2, Clusters: [2]Mode{Ready, Ready}, Epochs: 1, Endpoints: []clusterid.Set{atA, atB}, Init: unformatted(clusterid.Broker, clusterid.Observer),
		Crashes: 3, Moves: 1, Losses: 1, Deep: true,
	},
	{
		Name: "cluster-id-booting-both", Why: "two clusters whose first records look alike, none with an id yet",
		Nodes: 1, Clusters: [2]Mode{BootingLow, Booting}, Epochs: 1, Endpoints: []clusterid.Set{atBoth}, Init: unformatted(clusterid.Broker),
		Crashes: 1,
	},
	{
		Name: "cluster-id-disks", Why: "directories and whole machines are replaced, for each role",
		Nodes: 1, Clusters: [2]Mode{Ready, Ready}, Epochs: 1, Endpoints: []clusterid.Set{atA, atB},
		Init:    each(unformatted(clusterid.Broker), formatted(clusterid.Broker, clusterid.OfA), formatted(clusterid.Observer, clusterid.OfA), formatted(clusterid.DynamicVoter, clusterid.OfA), cleaned),
		Crashes: 2, Moves: 1, Losses: 1, Voters: true,
	},
	{
		Name: "cluster-id-replaced", Why: "a voter of a dynamic quorum gets a new disk, for the liveness model",
		Nodes: 1, Clusters: [2]Mode{Ready}, Epochs: 1, Endpoints: []clusterid.Set{atA}, Init: formatted(clusterid.DynamicVoter, clusterid.OfA),
		Crashes: 2, Losses: 1, Voters: true,
	},
	{
		Name: "cluster-id-voters", Why: "an observer controller becomes a voter, by itself or by an operator, and stands",
		Nodes: 1, Clusters: [2]Mode{Booting}, Epochs: 2, Endpoints: []clusterid.Set{atA},
		Init:    each(unformatted(clusterid.Observer), formatted(clusterid.Observer, clusterid.OfA), formatted(clusterid.StaticVoter, clusterid.OfA)),
		Crashes: 1, Voters: true, Timeouts: true,
	},
	{
		Name: "cluster-id-upgrade", Why: "a cluster from before ids is upgraded, and downgraded, while a node waits",
		Nodes: 1, Clusters: [2]Mode{Low}, Epochs: 2, Endpoints: []clusterid.Set{atA}, Init: unformatted(clusterid.Broker),
		Upgrades: 3, Snapshots: 1, Timeouts: true,
	},
	{
		Name: "cluster-id-low", Why: "a bootstrap from before ids",
		Nodes: 1, Clusters: [2]Mode{BootingLow}, Epochs: 3, Endpoints: []clusterid.Set{atA}, Init: unformatted(clusterid.Broker),
		Upgrades: 1, Timeouts: true,
	},
	{
		Name: "cluster-id-operator", Why: "an operator formats with another id over a zero checkpoint",
		Nodes: 1, Clusters: [2]Mode{Ready, Ready}, Epochs: 1, Endpoints: []clusterid.Set{atA, atB}, Init: formatted(clusterid.DynamicVoter, clusterid.OfA),
		Crashes: 1, Moves: 1, Formats: true, Voters: true,
	},
	{
		Name: "cluster-id-r2", Why: "revision 2: a static quorum that nobody has formatted, whose first leader draws the id",
		Nodes: 2, Clusters: [2]Mode{Unformatted}, Epochs: 2, Endpoints: []clusterid.Set{atA}, Init: unformatted(clusterid.StaticVoter, clusterid.StaticVoter),
		Crashes: 1, R2: true,
	},
	{
		Name: "cluster-id-r2-disks", Why: "revision 2: static voters may start on empty disks, and vote though they have forgotten their votes",
		Nodes: 1, Clusters: [2]Mode{Ready}, Epochs: 1, Endpoints: []clusterid.Set{atA}, Init: formatted(clusterid.StaticVoter, clusterid.OfA),
		Losses: 1, Crashes: 1, Voters: true, R2: true, Unsafe: "VoteMemory",
	},
	{
		Name: "cluster-id-old-log", Why: "an earlier release has left a log without an id: a broker drops it, and a controller needs a new disk",
		Nodes: 1, Clusters: [2]Mode{Ready, Low}, Epochs: 1, Endpoints: []clusterid.Set{atBoth}, Init: each(withOldLog(clusterid.Broker), withOldLog(clusterid.Observer)),
		Crashes: 1, Losses: 1, Voters: true, Timeouts: true,
	},
	{
		Name: "cluster-id-unscanned-one", Why: "a node that replicates before it has an id, with one cluster: it must not join or stand until it has one",
		Nodes: 1, Clusters: [2]Mode{Ready}, Epochs: 1, Endpoints: []clusterid.Set{atA}, Init: unformatted(clusterid.Observer),
		Voters: true, Unscanned: true,
	},
	{
		Name: "cluster-id-unscanned", Why: "a node that replicates before it has an id can be made a voter, and mixes two logs",
		Nodes: 1, Clusters: [2]Mode{Ready, Low}, Epochs: 1, Endpoints: []clusterid.Set{atBoth}, Init: unformatted(clusterid.Observer),
		Voters: true, Unscanned: true, Unsafe: "NoCrossing",
	},
}
