package timers

import "github.com/quorate/quorate/checker/module"

// pins holds each model's expected distinct states and depth. After changing the specification, update them with:
// go test ./spec/audit -run TestConcerns -update-concerns
var pins = map[string]module.Pin{
	"timers-failover":      {Distinct: 14009, Depth: 119},
	"timers-prevote":       {Distinct: 64382, Depth: 242},
	"timers-tight":         {Distinct: 151686, Depth: 183},
	"timers-partial":       {Distinct: 333748, Depth: 612},
	"timers-lease":         {Distinct: 683274, Depth: 265},
	"timers-lease-slow":    {Distinct: 46927, Depth: 254},
	"timers-lease-restart": {Distinct: 274374, Depth: 438},
	"timers-lease-drift":   {Distinct: 257842, Depth: 254},
	"timers-fast-failover": {Distinct: 50778, Depth: 92},
	"timers-stall":         {Distinct: 12555, Depth: 102},
	"timers-resign":        {Distinct: 15126, Depth: 112},
	"timers-vote":          {Distinct: 14960, Depth: 201},
	"timers-transfer":      {Distinct: 548, Depth: 83},
}
