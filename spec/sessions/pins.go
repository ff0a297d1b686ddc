package sessions

import "github.com/quorate/quorate/checker/module"

// pins are the distinct states and the depth of each model. Any change of the
// specification shows here: go test ./spec/audit -run TestConcerns -update-concerns
var pins = map[string]module.Pin{
	"sessions":       {Distinct: 489445, Depth: 19},
	"sessions-reads": {Distinct: 44077, Depth: 18},
}
