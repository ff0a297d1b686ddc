package programs

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/quorate/quorate/checker/contract"
)

func TestExemptGoalsExist(t *testing.T) {
	for _, g := range []*goals{electionGoals, bootstrapGoals, clusterIDGoals, leadershipGoals} {
		for _, name := range append(strings.Fields(strings.Join(slices.Collect(maps.Values(g.unreached)), " ")), g.rare...) {
			isGoal := func(p contract.Property) bool { return p.Name == name && p.Kind == contract.Sometimes }
			assert.True(t, slices.ContainsFunc(g.properties, isGoal), "%s has no goal %s", g.module, name)
		}
		assert.Greater(t, len(g.expected(true)), len(g.expected(false)), g.module)
	}
}
