package sessions

import "github.com/quorate/quorate/checker/module"

// pins holds each model's expected distinct states and depth. After changing the specification, update them with:
// go test ./spec/audit -run TestConcerns -update
var pins = map[string]module.Pin{
	"sessions":        {Distinct: 489445, Depth: 19},
	"sessions-reads":  {Distinct: 44077, Depth: 18},
	"sessions-disk":   {Distinct: 22467, Depth: 20},
	"sessions-stream": {Distinct: 14567, Depth: 15},
	"sessions-order":  {Distinct: 279905, Depth: 20},
	"sessions-epochs": {Distinct: 17279, Depth: 18},
}
