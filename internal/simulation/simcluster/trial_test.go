package simcluster

import (
	"path"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metaprops"
)

func TestATrialHasOneOutcome(t *testing.T) {
	run := runIdle(func(c *Cluster, _ *idleProgram) {
		c.EndTrial(TrialNothingLeft)
		c.EndTrial(TrialLossAccepted)
	})
	assert.Equal(t, 1, run.Counts[TrialNothingLeft])
	assert.Zero(t, run.Counts[TrialLossAccepted])
}

func TestANodeThatRestoresItsPropertiesHasItsIdentity(t *testing.T) {
	const original = "node.id=1\nversion=1\n"
	has := map[string]bool{}
	runIdle(func(c *Cluster, _ *idleProgram) {
		n, name := &Node{Computer: c.World.NewComputer("victim.test")}, path.Join(DataDir, metaprops.FileName)
		c.trial = &trial{
			victims: map[*Node]*harm{n: {changed: map[string]bool{metaprops.FileName: true, metaprops.CopyName: true}}},
			before:  map[*Node]map[string][]byte{n: {name: []byte(original)}},
		}
		defer func() { c.trial = nil }()
		has["missing"] = c.HasIdentity(n)
		c.Must(fs.MkdirAll(n.Computer.Disk(), DataDir))
		for state, content := range map[string]string{"cut": original[:10], "restored": original} {
			c.Must(fs.WriteFile(n.Computer.Disk(), name, []byte(content)))
			has[state] = c.HasIdentity(n)
		}
	})
	assert.Equal(t, map[string]bool{"missing": false, "cut": false, "restored": true}, has)
}
