package main

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// A search that cannot write checkpoints rejects the checkpoint flags, instead of silently starting over.
func TestCheckpointsNeedBreadthFirst(t *testing.T) {
	for _, search := range [][]string{{"-order", "dfs"}, {"-counterexamples", "2"}} {
		for _, flag := range []string{"-checkpoint", "-resume"} {
			code, out, errs := quorate(append([]string{"check", "-model", "lease", flag, t.TempDir()}, search...)...)
			assert.Equal(t, exitUsage, code, "%v %s", search, flag)
			assert.Empty(t, out)
			assert.Contains(t, errs, "in memory")
		}
	}
}
