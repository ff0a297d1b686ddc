package supervisor_test

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/quorumstate"
	"github.com/quorate/quorate/impl/recovery"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// trial is one cell of the table in docs/repair.md. A row finds a running quorum, whose member m is down.
type trial struct {
	*testing.T
	*world
	m     *member
	peers []*member
	start program
}

// directories has the steps that lead to each row.
var directories = map[string][]func(*trial){
	"is its own":                                nil,
	"is its own, with a damaged log":            {damaged},
	"is its own, but a port is in use":          {without(dataDir + "/incarnation"), damaged, portInUse},
	"is in use, even if `.lock` was deleted":    {locked, without(dataDir + "/.lock")},
	"has lost both copies of the vote":          {without(logDir+"/quorum-state", dataDir+"/"+voteFile)},
	"has lost both copies of `meta.properties`": {without(dataDir+"/"+metaprops.FileName, dataDir+"/"+metaprops.CopyName)},

	"is empty":                                    {without(dataDir)},
	"is empty, with creation on":                  {without(dataDir), creationOn},
	"is empty, like all others":                   {without(dataDir), emptyPeers},
	"is empty, like all others, with creation on": {without(dataDir), creationOn, emptyPeers},

	"has only `replica-state`, and all others are empty, with creation on":  {onlyVote, creationOn, emptyPeers},
	"is empty, with `quorate.format=always`, or `Bootstrap` without `Join`": {without(dataDir), asksNobody},
	"is empty, with `quorate.unformatted.voters`":                           {withoutFormatting},

	"is formatted again as a static voter, or as one of several `-initial-controllers`": {formattedAsBefore},

	"is formatted again with `-standalone`":                           {standalone},
	"was refused like that, and no peer answers now":                  {standalone, runOnce, cutOff},
	"is formatted again with `-standalone`, and no peer has objected": {standalone, cutOff},

	"is a backup":                 {backedUp},
	"is an older copy of its own": {rolledBack},
	"is another node's":           {ofPeer},
	"is another cluster's":        {replacedBy("two")},

	"is another cluster's, with `--config`, `quorate.format=never` and no generated `CLUSTER_ID`": {replacedBy("two"), neverFormats},
	"is of an earlier cluster with the same id":                                                   {replacedBy("one"), laterEpoch},
}

func TestStartTable(t *testing.T) {
	rows := readStartTable(t)
	require.ElementsMatch(t, slices.Collect(maps.Keys(directories)), slices.Collect(maps.Keys(rows)))
	for name, cells := range rows {
		for column, kind := range []string{"static", "dynamic", "embedded"} {
			if cells[column] == "–" {
				continue
			}
			t.Run(name+"/"+kind, func(t *testing.T) {
				simulate(t, func(t *testing.T, w *world) {
					c := newTrial(t, w, kind)
					former := directoryID(c.m)
					for _, step := range directories[name] {
						step(c)
					}
					require.Equal(t, cells[column], c.outcome(former))
				})
			})
		}
	}
}

// readStartTable returns the other cells of each row by its first.
func readStartTable(t *testing.T) map[string][]string {
	page, err := os.ReadFile("../../../docs/repair.md")
	require.NoError(t, err)
	rows := map[string][]string{}
	for _, rest := range strings.Split(string(page), "| embedded | what to do |\n")[1:] { // the unsafe cases, and the others
		table, _, _ := strings.Cut(rest, "\n\n")
		for _, line := range strings.Split(table, "\n")[1:] {
			cells := strings.Split(strings.TrimPrefix(line, "| "), " | ")
			rows[cells[0]] = cells[1:]
		}
	}
	return rows
}

func newTrial(t *testing.T, w *world, kind string) *trial {
	c := &trial{T: t, world: w, m: w.members[2], peers: w.members[:2], start: startKraftd}
	switch kind {
	case "static":
		static(w.members)
	case "embedded":
		c.start = startEmbedded
	}
	form(t, w, c.start)
	creationOff(c)
	c.m.process.Kill()
	time.Sleep(3 * time.Second)
	return c
}

// outcome starts the member, and names what it does in the words of the table.
func (c *trial) outcome(former metaprops.DirectoryID) string {
	disk := c.m.computer.Disk()
	require.NoError(c, fs.MkdirAll(disk, dataDir))
	before, logged, peerID := tree(c.T, disk, dataDir), len(c.m.output()), directoryID(c.peers[0])
	c.start(c.T, c.m)
	time.Sleep(15 * time.Second)
	if strings.Contains(c.m.output()[logged:], ended) {
		after := tree(c.T, disk, dataDir)
		delete(after, "refused-founder")
		delete(before, "refused-founder")
		before[".lock"], after[".lock"] = "", ""
		if maps.Equal(before, after) {
			return "refuses"
		}
		return "stops"
	}
	switch {
	case !fs.Exists(disk, dataDir+"/"+metaprops.FileName):
		return "waits"
	case !c.isElector():
		if electionOf(c.m).Leader == int32(c.m.id) {
			return "leads alone"
		}
		return "is ignored"
	case directoryID(c.peers[0]) != peerID:
		return "creates a cluster"
	case c.m.static || directoryID(c.m) == former:
		return "votes"
	}
	return "joins"
}

// isElector reports whether the member and one peer can elect a leader.
func (c *trial) isElector() bool {
	for _, m := range c.members {
		m.process.Kill()
	}
	before := electionOf(c.peers[0])
	form(c.T, &world{members: []*member{c.m, c.peers[0]}}, c.start)
	after := electionOf(c.peers[0])
	return after.Epoch > before.Epoch && after.Leader >= 0
}

func electionOf(m *member) quorumstate.Election {
	content, _ := fs.ReadFile(m.computer.Disk(), logDir+"/"+quorumstate.FileName)
	election, _, _ := quorumstate.Decode(content)
	return election
}

// directoryID returns the zero id for an unformatted directory.
func directoryID(m *member) metaprops.DirectoryID {
	meta, _ := metaprops.Read(m.computer.Disk(), dataDir)
	return meta.Directory
}

func without(names ...string) func(*trial) { return func(c *trial) { remove(c.T, c.m, names...) } }

func damaged(c *trial)      { damageLog(c.T, c.m) }
func onlyVote(c *trial)     { emptyExcept(c.T, c.m, voteFile) }
func standalone(c *trial)   { reformat(c.T, c.m, metaprops.NewDirectoryID()) }
func neverFormats(c *trial) { c.m.settings = []string{"quorate.format=never"} }

func creationOff(c *trial) {
	for _, m := range c.members {
		m.settings, m.onlyJoins = []string{"quorate.format=auto"}, true
	}
}

func creationOn(c *trial) {
	for _, m := range c.members {
		m.settings, m.onlyJoins = nil, false
	}
}

func asksNobody(c *trial) {
	c.m.settings, c.m.onlyJoins, c.m.withoutJoin = []string{"quorate.format=always"}, false, true
}

func portInUse(c *trial) {
	_, err := c.m.computer.Start().Host.Listen(c.m.name + adminPort)
	require.NoError(c, err)
}

func locked(c *trial) {
	_, err := c.m.computer.Start().Host.Lock(dataDir)
	require.NoError(c, err)
}

func emptyPeers(c *trial) {
	for _, m := range c.peers {
		m.process.Kill()
		remove(c.T, m, dataDir)
	}
	startBriefly(c.T, c.start, c.peers...)
}

func runOnce(c *trial) {
	startBriefly(c.T, c.start, c.m)
	c.m.process.Kill()
	time.Sleep(time.Second)
}

func cutOff(c *trial) {
	for _, peer := range c.peers {
		c.m.computer.Cut(peer.computer, time.Minute)
	}
}

// withoutFormatting empties the member's directory in a cluster whose log has its id.
func withoutFormatting(c *trial) {
	for _, m := range c.members {
		m.settings = []string{"quorate.unformatted.voters=true", "unstable.feature.versions.enable=true"}
	}
	createAgain(c.T, c.world, c.start, "")
	c.m.process.Kill()
	time.Sleep(3 * time.Second)
	remove(c.T, c.m, dataDir)
}

func formattedAsBefore(c *trial) {
	var initial []log.Voter
	for _, m := range c.members {
		if !m.static {
			endpoint := log.VoterEndpoint{Name: "C", Host: m.name, Port: 9093}
			initial = append(initial, log.Voter{ID: int32(m.id), Directory: directoryID(m), Endpoints: []log.VoterEndpoint{endpoint}, MaxVersion: 1})
		}
	}
	reformat(c.T, c.m, directoryID(c.m), initial...)
}

func backedUp(c *trial) {
	_, err := recovery.Backup(node.Config{FS: c.m.computer.Disk(), Dir: dataDir}, volume)
	require.NoError(c, err)
	require.NoError(c, c.m.computer.Exchange(dataDir, volume))
}

func rolledBack(c *trial) {
	copyDir(c.T, c.m, volume, dataDir)
	runOnce(c)
	require.NoError(c, c.m.computer.Exchange(dataDir, volume))
}

func ofPeer(c *trial) {
	c.peers[1].process.Kill()
	remove(c.T, c.m, dataDir)
	require.NoError(c, simhost.Copy(c.m.computer.Disk(), dataDir, c.peers[1].computer.Disk(), dataDir))
	c.start(c.T, c.peers[1])
}

// replacedBy creates a second cluster, and then gives the member its disk of the first.
func replacedBy(id string) func(*trial) {
	return func(c *trial) {
		creationOn(c)
		createAgain(c.T, c.world, c.start, id)
		creationOff(c)
		c.m.process.Kill()
		time.Sleep(3 * time.Second)
		require.NoError(c, c.m.computer.Exchange(dataDir, volume))
	}
}

// laterEpoch restarts the peers until they are in an epoch whose leader the member does not know.
func laterEpoch(c *trial) {
	peers := &world{members: c.peers}
	for electionOf(c.peers[0]).Epoch <= electionOf(c.m).Epoch {
		stopAll(peers)
		form(c.T, peers, c.start)
	}
}
