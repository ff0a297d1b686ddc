package system

import "github.com/quorate/quorate/checker/module"

// pins holds each model's expected distinct states and depth. After changing the specification, update them with:
// go test ./spec/audit -run TestConcerns -update
var pins = map[string]module.Pin{
	"cluster-id-start":         {Distinct: 3151, Depth: 13},
	"cluster-id-discovery":     {Distinct: 46245, Depth: 46},
	"cluster-id-epochs":        {Distinct: 137102, Depth: 51},
	"cluster-id-snapshot":      {Distinct: 112826, Depth: 40},
	"cluster-id-wrong":         {Distinct: 54604, Depth: 32},
	"cluster-id-wrong-two":     {Distinct: 204691, Depth: 43},
	"cluster-id-bounds":        {Distinct: 1858945, Depth: 57},
	"cluster-id-bounds-deep":   {Distinct: 10191809, Depth: 61},
	"cluster-id-booting-both":  {Distinct: 18510, Depth: 35},
	"cluster-id-disks":         {Distinct: 28281, Depth: 39},
	"cluster-id-replaced":      {Distinct: 3087, Depth: 31},
	"cluster-id-voters":        {Distinct: 304513, Depth: 45},
	"cluster-id-upgrade":       {Distinct: 33206, Depth: 33},
	"cluster-id-low":           {Distinct: 24779, Depth: 45},
	"cluster-id-operator":      {Distinct: 601, Depth: 15},
	"cluster-id-r2":            {Distinct: 595951, Depth: 54},
	"cluster-id-r2-disks":      {Distinct: 890, Depth: 26},
	"cluster-id-old-log":       {Distinct: 2458, Depth: 29},
	"cluster-id-unscanned-one": {Distinct: 43, Depth: 22},
	"cluster-id-unscanned":     {Distinct: 357, Depth: 22},
}
