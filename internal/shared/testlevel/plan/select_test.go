package main

import (
	"go/build"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

const sample = `package p

var sizes = []size{{9, testlevel.Release}}

func (c cluster) seeds() int { return testlevel.Pick(1, 2, 3) }
func simulate()              { cluster{}.seeds(); simulate() }

func TestQuick(t *testing.T)   { t.Log("testlevel.Merge") }
func TestSlow(t *testing.T)    { testlevel.Require(t, testlevel.Merge) }
func TestSolver(t *testing.T)  { exec.LookPath("z3") }
func TestTable(t *testing.T)   { for range sizes {} }
func TestHelpers(t *testing.T) { simulate() }
`

func TestSelection(t *testing.T) {
	file := filepath.Join(t.TempDir(), "p_test.go")
	require.NoError(t, os.WriteFile(file, []byte(sample), 0o600))
	for level, want := range map[string][]string{
		"merge":   {"TestSlow", "TestSolver", "TestHelpers"},
		"release": {"TestTable", "TestHelpers"},
	} {
		found, err := testsOf(level, []string{file})
		require.NoError(t, err)
		require.ElementsMatch(t, want, found, level)
	}
}

const timedSample = `package p

func serve()                { net.Listen("tcp", "") }
func simulate()             { synctest.Test(nil, nil) }

func TestPure(t *testing.T)    { t.Log("time.Sleep") }
func TestProcess(t *testing.T) { launch.StartTest(t, nil) }
func TestSocket(t *testing.T)  { serve(); simulate() }
func TestClock(t *testing.T)   { time.Sleep(1) }
func TestVirtual(t *testing.T) { simulate(); time.Sleep(1) }
`

func TestTimedSelection(t *testing.T) {
	file := filepath.Join(t.TempDir(), "p_test.go")
	require.NoError(t, os.WriteFile(file, []byte(timedSample), 0o600))
	found, err := timedTests([]string{file}, nil)
	require.NoError(t, err)
	require.Equal(t, "^(TestClock|TestProcess|TestSocket)$", patternOf(found))

	const main = `func TestMain(m *testing.M) { exec.Command("go", "build") }`
	require.NoError(t, os.WriteFile(file, []byte(timedSample+main), 0o600))
	found, err = timedTests([]string{file}, nil)
	require.NoError(t, err)
	require.Equal(t, "^(TestClock|TestProcess|TestPure|TestSocket|TestVirtual)$", patternOf(found))
}

func TestProcessThatThePackageStarts(t *testing.T) {
	tests, source := filepath.Join(t.TempDir(), "p_test.go"), filepath.Join(t.TempDir(), "p.go")
	require.NoError(t, os.WriteFile(tests, []byte(`package p; func Example() { run() }; func TestPure() { add() }`), 0o600))
	require.NoError(t, os.WriteFile(source, []byte(`package p; func run() { exec.Command("x") }; func add() {}`), 0o600))
	found, err := timedTests([]string{tests}, []string{source})
	require.NoError(t, err)
	require.Equal(t, []string{"Example"}, found)
}

// Only test files are searched for levels, so a library's function that asks for the level has to be a marker itself.
func TestLibrariesThatAskAreMarkers(t *testing.T) {
	libraries := importersOfTestlevel(t)
	require.NotEmpty(t, libraries)
	for _, library := range libraries {
		var files []string
		for _, name := range library.GoFiles {
			files = append(files, filepath.Join(library.Dir, name))
		}
		for level := range markers {
			names, err := usersOf(level, files)
			require.NoError(t, err)
			for _, name := range names {
				if token.IsExported(name) {
					require.Contains(t, markers[level], library.Name+"."+name, "make test-%s would omit its callers", level)
				}
			}
		}
	}
}

// importersOfTestlevel returns the packages that import testlevel outside their tests.
func importersOfTestlevel(t *testing.T) (importers []*build.Package) {
	require.NoError(t, filepath.WalkDir("../../../..", func(dir string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return err
		}
		if slices.Contains([]string{".git", "out", "testdata"}, entry.Name()) {
			return fs.SkipDir
		}
		found, _ := build.ImportDir(dir, 0) // a directory without Go files has no imports
		if slices.Contains(found.Imports, "github.com/quorate/quorate/internal/shared/testlevel") {
			importers = append(importers, found)
		}
		return nil
	}))
	return importers
}
