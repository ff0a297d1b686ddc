package audit

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/quorate/quorate/checker/module"
)

func TestModulesOfAnEdit(t *testing.T) {
	names := func(file string) (list []string) {
		for _, m := range (Edit{Files: []string{file}, Reaches: func(dir string) bool { return dir == "spec/composed" }}).modules() {
			list = append(list, m.Name)
		}
		return list
	}
	assert.Equal(t, []string{"clusterid", "composed"}, names("spec/clusterid/node.go"))
	assert.Len(t, names("spec/internal/unbounded/schedule.go"), len(Specifications))

	dirs := map[string]*module.Module{}
	for _, m := range Specifications {
		assert.DirExists(t, "../../"+dirOf(m), m.Name)
		assert.Regexp(t, "^spec/.", dirOf(m), m.Name)
		dirs[dirOf(m)] = m
	}
	assert.Len(t, dirs, len(Specifications))
}

func TestSuspectsBeginWithTheModelsOfTheBugs(t *testing.T) {
	cases := Edit{Bugs: []string{"KAFKA-12619"}, Actions: []string{"BecomeLeader"}}.suspectsIn(replication())
	var names []string
	for _, c := range cases {
		names = append(names, c.Name)
	}
	assert.Equal(t, "figure8", names[0])
	assert.Contains(t, names, "election")
}
