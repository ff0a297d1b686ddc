package repair

import "github.com/quorate/quorate/checker/module"

// pins holds each model's expected distinct states and depth. After changing the specification, update them with:
// go test ./spec/audit -run TestConcerns -update-concerns
var pins = map[string]module.Pin{
	"repair":           {Distinct: 17215, Depth: 13},
	"repair-epochs":    {Distinct: 19416, Depth: 12},
	"repair-twice":     {Distinct: 35952, Depth: 11},
	"repair-all":       {Distinct: 24290, Depth: 13},
	"repair-unflushed": {Distinct: 65119, Depth: 15},
	"repair-no-trace":  {Distinct: 1403, Depth: 9},
	"repair-hasty":     {Distinct: 8398, Depth: 12},
	"repair-overlap":   {Distinct: 1996926, Depth: 19},
	"repair-deep":      {Distinct: 1669852, Depth: 14},
}
