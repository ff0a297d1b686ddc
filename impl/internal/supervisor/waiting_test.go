package supervisor_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// The former leader accepts connections while it waits for its repair, and closes them at each fetch.
func TestFollowerNamesTheRepairOfItsFormerLeader(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		static(w.members)
		form(t, w, startKraftd)
		var leader *member
		var followers []*member
		for _, m := range w.members {
			if int(electionOf(m).Leader) == m.id {
				leader = m
			} else {
				followers = append(followers, m)
			}
		}
		followers[0].process.Kill()
		leader.process.Kill()
		damageLog(t, leader)
		remove(t, leader, logDir+"/recovery-point") // so no peer's log is known to reach its end
		restart(t, leader, time.Minute)

		intact := followers[1]
		assert.Contains(t, get(t, w, intact.name+httpPort, "/readyz"), "a file is damaged, so it does not vote")
		assert.False(t, strings.Contains(intact.output(), "MTU"), "it blames the network")
	})
}
