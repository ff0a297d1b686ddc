package doctor

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// Releases up to 0.9 may log the first roles of a process before its start.
func TestRolesBeforeTheStart(t *testing.T) {
	lines := map[string]string{
		"started":    `msg=started incarnation=1 listen=a:1 voters=1@a:1`,
		"unattached": `msg="is Unattached" epoch=0 leader=none highWatermark=-1`,
		"stands":     `msg="is Candidate" epoch=1 leader=none highWatermark=-1`,
		"leads":      `msg="is Leader" epoch=1 leader=1 highWatermark=-1`,
		"resigned":   `msg="is Resigned" epoch=1 leader=1 highWatermark=-1`,
		"leadsAgain": `msg="is Leader" epoch=2 leader=1 highWatermark=-1`,
		"stops":      `msg=stops signal=terminated`,
		"stopped":    `msg=stopped`,
	}
	for name, c := range map[string]struct {
		log           string // a dot stands for ten seconds
		leads, killed bool
	}{
		"the first start":          {"unattached leads started", true, false},
		"a sole voter":             {"leads started", true, false},
		"a killed sole voter":      {"started leads . leadsAgain started", true, true},
		"a start between roles":    {"unattached started leads", true, false},
		"after a shutdown":         {"started unattached leads . stops resigned stopped resigned leadsAgain started", true, false},
		"after a kill":             {"started unattached leads . resigned leadsAgain started", true, true},
		"both starts":              {"unattached leads started . resigned leadsAgain started", true, true},
		"a quick kill":             {"started unattached stands leads started", false, true},
		"a log without its start":  {"unattached leads . started", false, true},
		"the role of the shutdown": {"started unattached leads . stops resigned stopped started", false, false},
	} {
		log, second := "", 0
		for word := range strings.FieldsSeq(c.log) {
			if word == "." {
				second += 10
			} else {
				log += kraftdLine(1, second, "level=INFO "+lines[word])
			}
		}
		got, text := outcome(t, examine(t, disks{"1.log": log}))
		assert.Equal(t, c.leads, got == "healthy", "%s: %s", name, text)
		assert.Equal(t, c.killed, strings.Contains(text, "killed or crashed"), "%s: %s", name, text)
	}
}
