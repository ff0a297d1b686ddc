package clusterid

import "github.com/quorate/quorate/checker/module"

// pins holds each model's expected distinct states and depth. After changing the specification, update them with:
// go test ./spec/audit -run TestConcerns -update-concerns
var pins = map[string]module.Pin{
	"cluster-id-start":        {Distinct: 3138, Depth: 17},
	"cluster-id-discovery":    {Distinct: 167160, Depth: 48},
	"cluster-id-epochs":       {Distinct: 1012842, Depth: 51},
	"cluster-id-snapshot":     {Distinct: 122558, Depth: 41},
	"cluster-id-wrong":        {Distinct: 43764, Depth: 34},
	"cluster-id-wrong-two":    {Distinct: 85615, Depth: 43},
	"cluster-id-bounds":       {Distinct: 1036029, Depth: 61},
	"cluster-id-bounds-deep":  {Distinct: 5314401, Depth: 65},
	"cluster-id-booting-both": {Distinct: 44130, Depth: 35},
	"cluster-id-disks":        {Distinct: 20717, Depth: 43},
	"cluster-id-replaced":     {Distinct: 2406, Depth: 31},
	"cluster-id-voters":       {Distinct: 379246, Depth: 47},
	"cluster-id-upgrade":      {Distinct: 74871, Depth: 34},
	"cluster-id-low":          {Distinct: 114525, Depth: 47},
	"cluster-id-operator":     {Distinct: 601, Depth: 15},
	"cluster-id-r2":           {Distinct: 595951, Depth: 54},
	"cluster-id-r2-disks":     {Distinct: 890, Depth: 26},
}
