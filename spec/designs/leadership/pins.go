package leadership

import "github.com/quorate/quorate/checker/module"

// pins holds each model's expected distinct states and depth. After changing the specification, update them with:
// go test ./spec/audit -run TestConcerns -update
var pins = map[string]module.Pin{
	"leadership":                  {Distinct: 137320, Depth: 21},
	"leadership-sessions":         {Distinct: 306370, Depth: 21},
	"leadership-shutdown":         {Distinct: 110786, Depth: 18},
	"leadership-shutdown-expired": {Distinct: 3414, Depth: 16},
	"leadership-all-stop":         {Distinct: 7572, Depth: 19},
	"leadership-move":             {Distinct: 69199, Depth: 19},
	"leadership-move-back":        {Distinct: 83462, Depth: 21},
	"leadership-spare":            {Distinct: 18331, Depth: 14},
	"leadership-deposed":          {Distinct: 19910, Depth: 13},
	"leadership-min-isr":          {Distinct: 106594, Depth: 24},
	"leadership-offline":          {Distinct: 19479, Depth: 16},
	"leadership-recovery":         {Distinct: 121992, Depth: 28},
	"leadership-directories":      {Distinct: 63440, Depth: 23},
	"leadership-elr-enabled":      {Distinct: 23108, Depth: 20},
	"leadership-without-elr":      {Distinct: 382, Depth: 13},
	"leadership-no-rebalance":     {Distinct: 1496, Depth: 11},
	"leadership-last-removed":     {Distinct: 2189, Depth: 11},
	"leadership-unclean":          {Distinct: 2273, Depth: 17},
	"leadership-unelectable":      {Distinct: 248, Depth: 8},
	"leadership-too-few":          {Distinct: 42, Depth: 5},
	"leadership-resumed":          {Distinct: 42578, Depth: 15},
	"leadership-deep":             {Distinct: 1602167, Depth: 24},
	"leadership-late":             {Distinct: 28986, Depth: 20},
	"leadership-followers":        {Distinct: 30340, Depth: 21},
	"leadership-followers-three":  {Distinct: 27778, Depth: 19},
	"leadership-followers-late":   {Distinct: 103709, Depth: 25},
	"leadership-diverging":        {Distinct: 27824, Depth: 18},
	"leadership-four":             {Distinct: 89031, Depth: 20},
}
