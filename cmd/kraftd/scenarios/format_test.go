package scenarios

import (
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	kraftformat "github.com/quorate/quorate/impl/format"
	kfs "github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/stretchr/testify/require"
)

// These settings and flags start a cluster at the first metadata.version that has a ClusterIdRecord. That version
// is not production-ready.
const unstable = "unstable.feature.versions.enable=true"

var withID = fmt.Sprintf("metadata.version=%d", metadata.ClusterIDVersion)

// clusterRecords returns the bootstrap records of a cluster at that metadata.version.
func clusterRecords(id string) []string {
	return slices.Concat([]string{version(int16(metadata.ClusterIDVersion))}, latest, []string{clusterID(id)})
}

// requireMeta checks the version 1 meta.properties of both directories byte by byte, ignoring the random directory
// ids.
func (p *nodeDirs) requireMeta(cluster string, node int32) {
	p.t.Helper()
	for i := range 2 {
		require.Equal(p.t, metaV1(cluster, node, p.meta(i).Directory), p.read(fmt.Sprintf("d%d/meta.properties", i)))
	}
	require.NotEqual(p.t, p.meta(0).Directory, p.meta(1).Directory)
	require.NotZero(p.t, p.meta(1).Directory)
}

// voters1 returns the control records for kraft.version 1 with node 1 as the only voter.
func voters1(d metaprops.DirectoryID) [][2]string {
	return [][2]string{{kraftKey, kraftVersion1}, {votersKey, "0000" + "02" + "00000001" + hex.EncodeToString(d[:]) +
		"02" + "0b434f4e54524f4c4c4552" + "0a3132372e302e302e31" + "2383" + "00" + "0000000100" + "00" + "00"}}
}

var _ = add(1, "static controller: meta.properties V1 in each directory, and the zero checkpoint", func(t *testing.T) {
	p := newNodeDirs(t, unstable)
	p.formatted("-t", "X", "-f", withID)
	require.ElementsMatch(t, []string{"d0/meta.properties", zeroName, "d1/meta.properties"}, p.names())
	p.requireMeta("X", 1)
	p.requireZero(nil, clusterRecords("X")...)
	// The result must be byte for byte what Kafka 4.4 writes, without a cluster id.
	p = newNodeDirs(t)
	p.formatted("-t", "X")
	p.requireZero(nil, append([]string{version(33)}, latest...)...)
})

var _ = add(2, "broker: meta.properties V1 in each directory, and nothing else", func(t *testing.T) {
	p := newNodeDirs(t, broker...)
	p.formatted("-t", "X")
	require.ElementsMatch(t, []string{"d0/meta.properties", "d1/meta.properties"}, p.names())
	p.requireMeta("X", 4)
})

var _ = add(3, "-standalone: the zero checkpoint has the node as voter, with the directory id of meta.properties", func(t *testing.T) {
	p := newNodeDirs(t, append(dynamicQuorum, unstable)...)
	p.formatted("-t", "X", "-f", withID, "--standalone")
	require.ElementsMatch(t, []string{"d0/meta.properties", zeroName, "d1/meta.properties"}, p.names())
	p.requireMeta("X", 1)
	p.requireZero(voters1(p.meta(0).Directory), clusterRecords("X")...)
})

var _ = add(4, "-standalone with controller.quorum.voters: refused", func(t *testing.T) {
	p := newNodeDirs(t, "listeners=CONTROLLER://127.0.0.1:9091")
	p.refused("controller.quorum.voters is set", func() result { return p.format("-t", "X", "--standalone") })
	require.NoDirExists(t, p.dir(0))
})

var _ = add(5, "neither controller.quorum.voters nor a flag specifies the voters: refused", func(t *testing.T) {
	p := newNodeDirs(t, dynamicQuorum...)
	p.refused("want one of -standalone, -initial-controllers and -no-initial-controllers", func() result { return p.format("-t", "X") })
	require.NoDirExists(t, p.dir(0))
})

var _ = add(6, "-add-scram below 3.5-IV2: refused", func(t *testing.T) {
	p := newNodeDirs(t)
	p.refused("-add-scram requires metadata.version 3.5-IV2 or later, but the selected version is 3.4-IV0", func() result {
		return p.format("-t", "X", "--add-scram", "SCRAM-SHA-256=[name=alice,password=secret]", "--release-version", "3.4")
	})
	require.NoDirExists(t, p.dir(0))
})

// crashPoint is a file system that simulates a killed process: one operation and all later ones fail.
type crashPoint struct {
	kfs.OS
	before string // the file whose creation or rename is the first to fail
	dead   bool
}

var errKilled = errors.New("killed")

func (c *crashPoint) at(name string) error {
	if c.dead = c.dead || filepath.Base(name) == c.before; c.dead {
		return errKilled
	}
	return nil
}

func (c *crashPoint) Create(name string) (kfs.File, error) {
	if err := c.at(name); err != nil {
		return nil, err
	}
	return c.OS.Create(name)
}

func (c *crashPoint) Rename(from, to string) error {
	if err := c.at(to); err != nil {
		return err
	}
	return c.OS.Rename(from, to)
}

func (c *crashPoint) Remove(name string) error {
	if err := c.at(name); err != nil {
		return err
	}
	return c.OS.Remove(name)
}

var _ = add(7, "format killed before meta.properties: a second format replaces all files, and leaves nothing behind", func(t *testing.T) {
	for _, before := range []string{metaprops.FileName + ".tmp", metadata.ZeroID.FileName()} {
		p := newNodeDirs(t, dynamicQuorum...)
		plan, err := kraftformat.New(kraftformat.Options{
			Node: 1, Controller: true, Dirs: []string{p.dir(0)}, ClusterID: "X", NewID: metaprops.NewDirectoryID,
			Standalone: &log.VoterEndpoint{Name: "CONTROLLER", Host: "127.0.0.1", Port: 9091}, Timestamp: 1,
		})
		require.NoError(t, err)
		require.ErrorIs(t, plan.Run(&crashPoint{before: before}, func(kraftformat.Formatted) {}), errKilled)
		require.Len(t, p.names(), 1, "the zero checkpoint, or its .part")
		left := p.tree()
		p.formatted("-t", "X", "--standalone")
		require.ElementsMatch(t, []string{"d0/meta.properties", zeroName, "d1/meta.properties"}, p.names())
		require.NotEqual(t, left[zeroName], p.read(zeroName))
		p.requireZero(voters1(p.meta(0).Directory), append([]string{version(33)}, latest...)...)
	}
	// Start a node of a static quorum after the interrupted format.
	p := newNodeDirs(t)
	plan, err := kraftformat.New(kraftformat.Options{
		Node: 1, Controller: true, StaticVoters: true, Dirs: []string{p.dir(0), p.dir(1)}, ClusterID: "X", NewID: metaprops.NewDirectoryID, Timestamp: 1,
	})
	require.NoError(t, err)
	require.NoError(t, plan.Run(kfs.OS{}, func(kraftformat.Formatted) {}))
	p.changed()
	require.NoError(t, os.Remove(p.path("d0/meta.properties")))
	p.refused("is not formatted", func() result { return run(t, "start", "-config", p.config()) })
	p.formatted("-t", "X", "-g")
	p.starts().stop()
})

var _ = add(8, "-ignore-formatted formats the others, of the same cluster only", func(t *testing.T) {
	p := newNodeDirs(t)
	p.formatted("-t", "X")
	p.changed()
	require.NoError(t, os.RemoveAll(p.dir(1)))
	require.NoError(t, os.Mkdir(p.dir(1), 0o755))
	p.refused("d0 is already formatted, for node 1 of cluster \"X\"", func() result { return p.format("-t", "X") })
	before := p.tree()
	p.formatted("-t", "X", "--ignore-formatted")
	after := p.tree()
	require.Equal(t, metaV1("X", 1, p.meta(1).Directory), after["d1/meta.properties"])
	delete(after, "d1/meta.properties")
	require.Equal(t, before, after, "only d1 changes")
	p.refused(`is of cluster "X", and the configuration of cluster "Y"`, func() result { return p.format("-t", "Y", "--ignore-formatted") })
})

// The arguments would exceed the command line limit, so this scenario calls package format directly.
var _ = add(9, "a bootstrap of more than 8 MiB: refused before any file is made", func(t *testing.T) {
	p := newNodeDirs(t)
	credential := metadata.ScramSHA512.Credential("", []byte("salt"), []byte("salted"), 4096)
	o := kraftformat.Options{Node: 1, Controller: true, StaticVoters: true, Dirs: []string{p.dir(0), p.dir(1)}, ClusterID: "X", NewID: metaprops.NewDirectoryID}
	format := func() error {
		plan, err := kraftformat.New(o)
		if err != nil {
			return err
		}
		return plan.Run(kfs.OS{}, func(kraftformat.Formatted) {})
	}
	for i := range 60 {
		credential.Name = fmt.Sprintf("%d", i) + strings.Repeat("x", 150<<10)
		o.Credentials = append(o.Credentials, credential)
	}
	require.ErrorContains(t, format(), "a batch holds at most 8388608: add fewer credentials")
	require.Empty(t, p.tree())
	o.Credentials = o.Credentials[:50] // about 7.5 MiB
	require.NoError(t, format())
	require.Len(t, p.zero().Records, 56)
})

var _ = add(49, "(R2) -standalone without -cluster-id below the metadata.version that has one: refused", func(t *testing.T) {
	lines := append(slices.Clone(dynamicQuorum), unstable)
	p := newNodeDirs(t, lines...)
	p.refused("-cluster-id is required", func() result { return p.format("--standalone") })
	p.configure(append(lines, "quorate.unformatted.voters=true")...)
	p.refused("-cluster-id is optional only with metadata.version 4.5-IV0-quorate or later; the selected version, 4.5-IV0", func() result { return p.format("--standalone") })
	require.NoDirExists(t, p.dir(0))
	p.formatted("--standalone", "-f", withID)
	d := p.meta(0).Directory
	require.Equal(t, "directory.id="+d.String()+"\nnode.id=1\nversion=2\n", p.read("d0/meta.properties"))
	p.requireZero(voters1(d), append([]string{version(int16(metadata.ClusterIDVersion))}, latest...)...)
	// A later format with a cluster id adds the id to the directories that lack it.
	p.formatted("-t", "X", "-g", "-f", withID, "--standalone")
	require.Equal(t, "cluster.id=X\ndirectory.id="+d.String()+"\nnode.id=1\nversion=1\n", p.read("d0/meta.properties"))
})
