package composed

import "github.com/quorate/quorate/checker/module"

// pins holds each model's expected distinct states and depth. After changing the specification, update them with:
// go test ./spec/audit -run TestConcerns -update-concerns
var pins = map[string]module.Pin{
	"pair-election-commit":           {Distinct: 146732, Depth: 36},
	"pair-election-bootstrap":        {Distinct: 343502, Depth: 39},
	"pair-election-snapshot":         {Distinct: 81611, Depth: 35},
	"pair-election-cluster-id":       {Distinct: 7880, Depth: 26},
	"pair-commit-bootstrap":          {Distinct: 5580, Depth: 28},
	"pair-commit-snapshot":           {Distinct: 15685, Depth: 25},
	"pair-commit-cluster-id":         {Distinct: 664, Depth: 19},
	"pair-bootstrap-snapshot":        {Distinct: 28907, Depth: 31},
	"pair-bootstrap-cluster-id":      {Distinct: 934, Depth: 23},
	"pair-snapshot-cluster-id":       {Distinct: 14936, Depth: 28},
	"five-concerns":                  {Distinct: 775582, Depth: 47},
	"five-concerns-deep":             {Distinct: 13877392, Depth: 51},
	"election-bootstrap-transaction": {Distinct: 1383437, Depth: 39},
	"kafka4-bootstrap":               {Distinct: 170652, Depth: 33},
	"kafka4-five-concerns":           {Distinct: 8561157, Depth: 51},
}
