package sessions

import "github.com/quorate/quorate/checker/module"

// pins are the distinct states and the depth of each model. Any change of the
// specification shows here: go test ./spec/audit -run TestConcerns -update-concerns
var pins = map[string]module.Pin{
	"sessions":       {Distinct: 1, Depth: 1},
	"sessions-reads": {Distinct: 1, Depth: 1},
}
