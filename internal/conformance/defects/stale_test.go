package defects

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/overlay"
	"github.com/quorate/quorate/internal/shared/planted"
	"github.com/quorate/quorate/internal/shared/planted/published"
	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/internal/shared/typecheck"
)

// TestNoFaultIsStale applies each planted fault of the project, and type-checks the packages that it changes. Faults quote
// the source, so any edit can make one stale. That is why this test is not quick, and why no other applies them all.
func TestNoFaultIsStale(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	root := root(t)
	packages, err := typecheck.Load(root, "./impl/...", "./spec/...", "./internal/node/host")
	require.NoError(t, err)
	// check takes the files with a fault, or the error of applying it.
	check := func(t *testing.T, fault string, changed overlay.Files, err error) (isFresh bool) {
		t.Helper()
		if err == nil {
			err = packages.CheckChanged(changed)
		}
		if err != nil {
			t.Errorf("%s is stale: %v", fault, err)
		}
		return err == nil
	}

	for name, list := range map[string][]planted.Fault{
		"Core": Core, "publishedFaults": publishedFaults, "subjectFaults": subjectFaults, "negatedRows": negatedRows,
		"floorDefects": floorDefects, "returnDefects": returnDefects, "walkFaults": walkFaults, "fileFaults": fileFaults,
	} {
		t.Run(name, func(t *testing.T) {
			for _, d := range list {
				changed, err := planted.Switched(root, prepare(d)...)
				if err == nil && name == "floorDefects" {
					addFloorState(changed)
				}
				check(t, d.Name, changed, err)
			}
		})
	}
	t.Run("blind", func(t *testing.T) {
		changed := overlay.Files{}
		check(t, "blind", changed, planted.Apply(changed, root, blind))
	})
	t.Run("Flushes", func(t *testing.T) {
		sites, err := Sites(root)
		require.NoError(t, err)
		pairs, err := Match(sites)
		require.NoError(t, err)
		for _, p := range pairs {
			omitted, err := p.omitted(root)
			require.NoError(t, err)
			changed, err := planted.Switched(root, omitted)
			check(t, p.Key(), changed, err)
		}
	})
	t.Run("published.Bugs", func(t *testing.T) {
		for _, b := range published.Bugs {
			changed, err := published.Sources(root, b)
			check(t, b.Name, changed, err)
		}
	})
	for _, list := range storedLists(t, root) {
		t.Run(list, func(t *testing.T) {
			for _, f := range planted.Read(t, filepath.Join(root, list)) {
				changed, err := f.Apply(root)
				check(t, f.Name, changed, err)
			}
		})
	}
	t.Run("the steps of make check", func(t *testing.T) { // the tests of these lists take their commands from the Makefile
		seedsOfCheck(t)
		cheapestFirst(t)
	})
}

// storedLists returns the paths of all lists of package planted, relative to the root.
func storedLists(t *testing.T, root string) (found []string) {
	isList := regexp.MustCompile(`(^|/)testdata/[^/]*-(faults|fixes)\.json$`).MatchString
	require.NoError(t, fs.WalkDir(os.DirFS(root), ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && (name == "out" || name == "bin" || name == ".git"):
			return fs.SkipDir
		case isList(name):
			found = append(found, name)
		}
		return nil
	}))
	assert.Contains(t, found, "internal/interop/testdata/planted-faults.json")
	return found
}
