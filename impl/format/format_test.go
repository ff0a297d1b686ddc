package format

import (
	"encoding/base64"
	"testing"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/stretchr/testify/require"
)

const initial = "1@127.0.0.1:19191:JEXY6aqzQY-32P5TStzaFg,2@127.0.0.1:19292:MvDxzVmcRsaTz33bUuRU6A"

// valid returns valid options for a controller of a static quorum.
func valid(t *testing.T, change func(o *Options)) Options {
	o := Options{Node: 1, Controller: true, StaticVoters: true, Dirs: dirs, ClusterID: "X", NewID: newIDGenerator(fs.NewDouble()).next}
	change(&o)
	return o
}

func credential(t *testing.T, text string) metadata.ScramCredential {
	c, err := ParseCredential(text)
	require.NoError(t, err)
	return c
}

// Kafka's answers judge most rules, in internal/simulation/formats. These tests have what Kafka cannot be asked.

// A start without formatting leaves meta.properties without a cluster id.
func TestDirectoriesWithoutID(t *testing.T) {
	voters, err := ParseVoters(initial, "CONTROLLER")
	require.NoError(t, err)
	meta := func(version int, cluster string, node int32, id byte) metaprops.Properties {
		return metaprops.Properties{Version: version, ClusterID: cluster, NodeID: node, Directory: metaprops.DirectoryID{0: 1, 15: id}}
	}
	for _, c := range []struct {
		name   string
		d0, d1 any // metaprops.Properties, a text, or nil
		change func(o *Options)
		says   string
		todo   int
	}{
		{"V2 without id", meta(2, "", 1, 91), meta(2, "X", 1, 92), nil, "", 1},
		{"started without formatting", meta(2, "", 1, 91), meta(2, "", 1, 92), func(o *Options) { o.IgnoreFormatted = false }, "", 2},
		{"initial voter", meta(2, "", 1, 91), nil, func(o *Options) { o.IgnoreFormatted, o.StaticVoters, o.Initial = false, false, voters }, "is already formatted", 0},
	} {
		d := fs.NewDouble()
		require.NoError(t, d.Mkdir("p"))
		for i, have := range []any{c.d0, c.d1} {
			if have == nil {
				continue
			}
			require.NoError(t, d.Mkdir(dirs[i]))
			if p, ok := have.(metaprops.Properties); ok {
				have = string(p.Encode())
			}
			require.NoError(t, fs.WriteFile(d, dirs[i]+"/"+metaprops.FileName, []byte(have.(string))))
		}
		before := d.Ops()
		p, err := New(valid(t, func(o *Options) {
			o.IgnoreFormatted = true
			if c.change != nil {
				c.change(o)
			}
		}))
		require.NoError(t, err, c.name)
		todo, err := p.Check(d)
		if c.says != "" {
			require.ErrorContains(t, err, c.says, c.name)
			require.ErrorContains(t, p.Run(d, func(Formatted) { t.Fatal("formatted") }), c.says)
			require.Equal(t, before, d.Ops(), "%s: nothing is written", c.name)
			continue
		}
		require.NoError(t, err, c.name)
		require.Equal(t, c.todo, todo, c.name)
		var done []string
		require.NoError(t, p.Run(d, func(f Formatted) {
			require.Equal(t, 1, f.Version, c.name)
			done = append(done, f.Path)
		}))
		require.Len(t, done, todo, c.name)
		set, err := metaprops.Load(d, dirs)
		require.NoError(t, err)
		require.NoError(t, set.Check(1, "X"))
	}
}

func TestRandomSalt(t *testing.T) {
	a, b := credential(t, "SCRAM-SHA-256=[name=a,password=b]"), credential(t, "SCRAM-SHA-256=[name=a,password=b]")
	require.NotEqual(t, a.Salt, b.Salt)
	require.Equal(t, credential(t, "SCRAM-SHA-256=[name=a,password=b,salt="+base64.StdEncoding.EncodeToString(a.Salt)+"]"), a)
}

func FuzzParse(f *testing.F) {
	f.Add(initial)
	f.Add("SCRAM-SHA-256=[name=a,password=b,iterations=5000]")
	f.Add("group.version=1")
	f.Fuzz(func(t *testing.T, s string) {
		if voters, err := ParseVoters(s, "C"); err == nil {
			again, err := log.ParseKRaftVoters(log.KRaftVotersControl(voters).Value)
			require.NoError(t, err)
			require.Equal(t, voters, again)
		}
		if len(s) < 200 { // hashing a long password is slow
			if c, err := ParseCredential(s); err == nil {
				r, err := metadata.Decode(c.Append(nil))
				require.NoError(t, err)
				require.Equal(t, c, *r.Scram)
			}
		}
		ParseFeature(s)
	})
}
