package timers

import "github.com/quorate/quorate/checker/module"

// pins holds each model's expected distinct states and depth. After changing the specification, update them with:
// go test ./spec/audit -run TestConcerns -update
var pins = map[string]module.Pin{
	"timers-failover":       {Distinct: 14287, Depth: 149},
	"timers-prevote":        {Distinct: 62576, Depth: 242},
	"timers-tight":          {Distinct: 147111, Depth: 183},
	"timers-partial":        {Distinct: 407872, Depth: 612},
	"timers-lease":          {Distinct: 682994, Depth: 265},
	"timers-lease-slow":     {Distinct: 46927, Depth: 254},
	"timers-lease-restart":  {Distinct: 274255, Depth: 438},
	"timers-lease-drift":    {Distinct: 257842, Depth: 254},
	"timers-fast-failover":  {Distinct: 50738, Depth: 92},
	"timers-stall":          {Distinct: 12560, Depth: 102},
	"timers-resign":         {Distinct: 15118, Depth: 112},
	"timers-vote":           {Distinct: 14960, Depth: 201},
	"timers-transfer":       {Distinct: 548, Depth: 83},
	"timers-grow":           {Distinct: 37814, Depth: 397},
	"timers-change":         {Distinct: 22835, Depth: 639},
	"timers-shrink":         {Distinct: 481461, Depth: 1169},
	"timers-change-stall":   {Distinct: 249351, Depth: 241},
	"timers-handover":       {Distinct: 494, Depth: 116},
	"timers-change-restart": {Distinct: 7759, Depth: 144},
}
