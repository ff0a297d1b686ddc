package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestFindNeedsNoModel(t *testing.T) {
	for _, c := range []struct {
		args []string
		code int
		want string
	}{
		{[]string{`A.role == "Leader" && "A" not in A.voters`}, exitHolds, "the bounds of one-of-two: 2 voters, epochs 4"},
		{[]string{"-model", "unbounded", `any(replicas, .role == "Follower" && .voted not in ["", .leader, .id])`}, exitHolds, "a long walk: found"},
		{[]string{"-model", "unbounded", `was.B.epoch == 1 && changed("B.epoch") && any(messages, .kind == "Vote")`}, exitHolds, "a long walk: found"},
		{[]string{"-module", "examples/lease", "false"}, exitViolated, "not found, which does not prove that it cannot happen\n  exhausted 1 small model"},
		{[]string{`any(replicas, .rol == 1)`}, exitUsage, "no field rol"},
		{[]string{"-model", "one-voter", `"AB" in A.voters`}, exitUsage, `"AB" is none of A, B, C`},
		{[]string{"-model", "one-voter", `"a" in A.granted`}, exitUsage, `"a" is none of A, B, C`},
		{[]string{"-exact", "true"}, exitUsage, "-exact applies to the search of one model"},
		{[]string{"-module", "elction", "true"}, exitUsage, `did you mean "election"`},
		{[]string{"-model", "comit", "true"}, exitUsage, "The command models lists the names"},
	} {
		code, stdout, stderr := quorate(append([]string{"find"}, c.args...)...)
		assert.Equal(t, c.code, code, c.args)
		assert.Contains(t, stdout+stderr, c.want)
	}
}

func TestFindBeginsWithTheBoundsOfItsModel(t *testing.T) {
	_, brief, _ := quorate("find", "-model", "one-voter", "C.epoch > 7")
	assert.True(t, strings.HasPrefix(brief, "the bounds of one-voter: 1 voter 2 observers, epochs 2"), brief)
	assert.NotContains(t, brief, "never taken")
	_, full, _ := quorate("find", "-model", "one-voter", "-details", "C.epoch > 7")
	assert.Contains(t, full, "never taken")
}
