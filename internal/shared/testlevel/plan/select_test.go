package main

import (
	"os"
	"path/filepath"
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
