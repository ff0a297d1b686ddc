package creation

import "github.com/quorate/quorate/checker/module"

// pins holds each model's expected distinct states and depth. After changing the specification, update them with:
// go test ./spec/audit -run TestConcerns -update
var pins = map[string]module.Pin{
	"creation":               {Distinct: 14494, Depth: 28},
	"creation-restart":       {Distinct: 29584, Depth: 23},
	"creation-static":        {Distinct: 119230, Depth: 36},
	"creation-losses":        {Distinct: 60978, Depth: 30},
	"creation-lists":         {Distinct: 37822, Depth: 17},
	"creation-static-lists":  {Distinct: 37728, Depth: 23},
	"creation-emptied":       {Distinct: 119431, Depth: 25},
	"creation-unformatted":   {Distinct: 255, Depth: 9},
	"creation-reformatted":   {Distinct: 10721, Depth: 19},
	"creation-faults":        {Distinct: 165504, Depth: 34},
	"creation-static-faults": {Distinct: 1897138, Depth: 44},
}
