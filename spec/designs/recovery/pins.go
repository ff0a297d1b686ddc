package recovery

import "github.com/quorate/quorate/checker/module"

// pins holds each model's expected distinct states and depth. After changing the specification, update them with:
// go test ./spec/audit -run TestConcerns -update
var pins = map[string]module.Pin{
	"recovery":                  {Distinct: 19521, Depth: 32},
	"recovery-choice":           {Distinct: 110526, Depth: 16},
	"recovery-epochs":           {Distinct: 70642, Depth: 32},
	"recovery-snapshot":         {Distinct: 11064, Depth: 27},
	"recovery-one-returns":      {Distinct: 35318, Depth: 25},
	"recovery-newer-returns":    {Distinct: 36680, Depth: 25},
	"recovery-majority-returns": {Distinct: 5532, Depth: 23},
	"recovery-combined":         {Distinct: 9260, Depth: 30},
	"recovery-running":          {Distinct: 13236, Depth: 27},
	"recovery-messages":         {Distinct: 1202, Depth: 10},
	"recovery-damage":           {Distinct: 16131, Depth: 17},
	"recovery-damage-epochs":    {Distinct: 73690, Depth: 17},
	"recovery-damage-deep":      {Distinct: 831940, Depth: 22},
	"recovery-damages-deep":     {Distinct: 282612, Depth: 24},
	"recovery-deep":             {Distinct: 3135086, Depth: 40},
	"recovery-returns-deep":     {Distinct: 2414875, Depth: 36},
}
