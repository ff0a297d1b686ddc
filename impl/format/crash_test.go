package format

import (
	"errors"
	"fmt"
	"testing"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/crashtest"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/stretchr/testify/require"
)

// known counts the directories that are known to be formatted, and all directories to format.
type known struct{ done, all int }

// idGenerator returns the lowest directory ids that are not on the disk yet. Each process thus gets different ids
// from earlier processes, while the number of distinct ids stays small.
type idGenerator struct {
	used map[metaprops.DirectoryID]bool
}

func (w *idGenerator) next() metaprops.DirectoryID {
	for n := byte(1); ; n++ {
		if id := (metaprops.DirectoryID{0: 1, 15: n}); !w.used[id] {
			w.used[id] = true
			return id
		}
	}
}

func newIDGenerator(d *fs.Double) *idGenerator {
	d = d.Clone() // reads of the clone neither fail nor count as operations
	w := &idGenerator{map[metaprops.DirectoryID]bool{}}
	set, _ := metaprops.Load(d, dirs)
	for _, dir := range set.Dirs {
		w.used[dir.Directory] = true
	}
	b, _, _ := metadata.ReadZero(d, dirs[0])
	for _, v := range b.Voters {
		w.used[v.Directory] = true
	}
	return w
}

// crashCase formats two directories: p/d0, which holds the metadata log, and p/d1.
type crashCase struct {
	name string
	with func(o *Options)
	// before prepares the disk.
	before func(d *fs.Double) error
	// formatted is set if p/d1 is already formatted.
	formatted bool
	// again is set if format runs after the crash, instead of a node start.
	again bool
}

var dirs = []string{"p/d0", "p/d1"}

func (c crashCase) plan(d *fs.Double) *Plan {
	o := Options{Node: 1, Controller: true, StaticVoters: true, Dirs: dirs, ClusterID: "X", IgnoreFormatted: true, Timestamp: 7, NewID: newIDGenerator(d).next}
	c.with(&o)
	p, err := New(o)
	if err != nil {
		panic(err)
	}
	return p
}

// of returns a crash test case that runs format, a start, format again, and another start.
func (c crashCase) of() crashtest.Case[known] {
	// format simulates a process that formats the directories, or finds them already formatted.
	format := func(d *fs.Double, k *known) error {
		return c.plan(d).Run(d, func(Formatted) { k.done++ })
	}
	return crashtest.Case[known]{
		Name: c.name,
		Before: func(t testing.TB, d *fs.Double) (known, error) {
			if c.before == nil {
				return known{0, len(dirs)}, nil
			}
			k := known{0, len(dirs)}
			if c.formatted {
				k.done++
			}
			return k, c.before(d)
		},
		Do: func(t testing.TB, d *fs.Double, k known) (known, error) {
			err := format(d, &k)
			return k, err
		},
		// Inspect the disk as a starting node would, without changing it. Directories that were reported as
		// formatted must be formatted, data directories first. A controller's formatted metadata directory must
		// have its own complete bootstrap.
		Recover: func(t testing.TB, d *fs.Double, k known) (known, error) {
			if err := c.check(d, k); err != nil || !c.again {
				return k, err
			}
			if err := format(d, &k); err != nil {
				return k, err
			}
			k = known{len(dirs), len(dirs)}
			return k, c.check(d, k)
		},
		Live: func(t testing.TB, d *fs.Double, k known) error {
			if err := format(d, &k); err != nil {
				return err
			}
			return c.check(d.Crash(fs.KeepNone), known{len(dirs), len(dirs)})
		},
		Key: func(k known) string { return fmt.Sprint(k) },
	}
}

func (c crashCase) check(d *fs.Double, k known) error {
	set, err := metaprops.Load(d, dirs)
	if err != nil {
		return err
	}
	formatted := 0
	for _, dir := range set.Dirs {
		if dir.Formatted {
			formatted++
		}
	}
	plan := c.plan(d)
	switch meta := set.Dirs[0]; {
	case formatted < k.done:
		return fmt.Errorf("%d directories are formatted, and %d were said to be", formatted, k.done)
	case meta.Formatted && formatted < len(dirs):
		return errors.New("the metadata directory is formatted before the others")
	case meta.Formatted && plan.o.Controller:
		if err := c.checkZero(d, plan, meta.Directory); err != nil {
			return err
		}
	}
	local, err := metadata.ReadLocal(d, dirs[0])
	if err != nil {
		return err
	}
	_, err = set.Decide(metaprops.Start{
		Node: 1, Zero: local.ZeroClusterID, Bootstrap: metaprops.IsBootstrap(plan.o.Controller, plan.o.StaticVoters && plan.o.Controller, local.HasZero, false),
	}, newIDGenerator(d).next)
	if err != nil && formatted == len(dirs) {
		return fmt.Errorf("all are formatted, and no start: %w", err)
	}
	if err == nil && formatted < len(dirs) && plan.o.Controller && local.HasZero {
		return errors.New("a start on directories that are not all formatted")
	}
	return nil
}

func (c crashCase) checkZero(d *fs.Double, plan *Plan, directory metaprops.DirectoryID) error {
	b, ok, err := metadata.ReadZero(d, dirs[0])
	switch {
	case err != nil:
		return err
	case !ok:
		return errors.New("meta.properties without a zero checkpoint")
	case len(b.Records) != len(plan.records):
		return fmt.Errorf("a bootstrap of %d records, want %d", len(b.Records), len(plan.records))
	case len(b.Voters) != len(plan.voters):
		return fmt.Errorf("%d voters, want %d", len(b.Voters), len(plan.voters))
	case plan.o.Standalone != nil && b.Voters[0].Directory != directory:
		return errors.New("the voter is in another directory")
	}
	return nil
}

func crashCases() (all []crashtest.Case[known]) {
	endpoint := log.VoterEndpoint{Name: "C", Host: "h", Port: 9}
	for _, c := range []crashCase{
		{name: "static", with: func(o *Options) {}},
		{name: "standalone", with: func(o *Options) { o.StaticVoters, o.Standalone = false, &endpoint }},
		{name: "broker", with: func(o *Options) { o.Controller = false }},
		{
			name: "again", with: func(o *Options) { o.StaticVoters, o.Standalone = false, &endpoint },
			// Create the files of a process that was killed before it wrote meta.properties.
			before: func(d *fs.Double) error {
				c := crashCase{with: func(o *Options) { o.StaticVoters, o.Standalone = false, &endpoint }}
				return errors.Join(c.plan(d).Run(d, func(Formatted) {}), d.Remove("p/d0/"+metaprops.FileName), d.Remove("p/d1/"+metaprops.FileName))
			},
		},
		{
			name: "metadata only", with: func(o *Options) {}, formatted: true,
			before: func(d *fs.Double) error {
				p := metaprops.Properties{Version: 1, ClusterID: "X", NodeID: 1, Directory: newIDGenerator(d).next()}
				return errors.Join(d.Mkdir("p"), d.Mkdir("p/d1"), metaprops.Write(d, "p/d1", p))
			},
		},
	} {
		all = append(all, c.of())
		c.name, c.again = c.name+", format again", true
		all = append(all, c.of())
	}
	return all
}

// After any power loss, each directory is unformatted or complete, and running format again completes it.
func TestEveryCrash(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	total := crashtest.Sweep(t, crashCases())
	require.Greater(t, total.Points, 50)
}

// TestEveryFlush checks that every flush is necessary for crash safety.
func TestEveryFlush(t *testing.T) { crashtest.Flushes(t, crashCases(), nil) }

// An error names the operation and the file, and format can be run again.
func TestEveryFailure(t *testing.T) { crashtest.Failures(t, crashCases()) }
