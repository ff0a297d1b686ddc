package system

import "github.com/quorate/quorate/checker/module"

// pins holds each model's expected distinct states and depth. After changing the specification, update them with:
// go test ./spec/audit -run TestConcerns -update
var pins = map[string]module.Pin{
	"bootstrap-format":           {Distinct: 3883, Depth: 38},
	"bootstrap-cases":            {Distinct: 223384, Depth: 48},
	"bootstrap-cases-atomic":     {Distinct: 8403, Depth: 25},
	"bootstrap-failover":         {Distinct: 573289, Depth: 81},
	"bootstrap-failover-atomic":  {Distinct: 371765, Depth: 34},
	"bootstrap-mixed":            {Distinct: 12812, Depth: 43},
	"bootstrap-queue":            {Distinct: 12991, Depth: 46},
	"bootstrap-retention":        {Distinct: 44081, Depth: 50},
	"bootstrap-retention-one":    {Distinct: 192797, Depth: 45},
	"bootstrap-reformat":         {Distinct: 36741, Depth: 40},
	"bootstrap-reformat-atomic":  {Distinct: 1869, Depth: 20},
	"bootstrap-upgrade":          {Distinct: 322389, Depth: 45},
	"bootstrap-upgrade-one":      {Distinct: 179815, Depth: 48},
	"bootstrap-old-software":     {Distinct: 802, Depth: 19},
	"bootstrap-wiped":            {Distinct: 51016, Depth: 36},
	"bootstrap-failover-any":     {Distinct: 621182, Depth: 62},
	"bootstrap-failover-four":    {Distinct: 7888844, Depth: 81},
	"bootstrap-failover-crashes": {Distinct: 2966034, Depth: 71},
}
