package users

import "github.com/quorate/quorate/checker/module"

// pins holds each model's expected distinct states and depth. After changing the specification, update them with:
// go test ./spec/audit -run TestConcerns -update
var pins = map[string]module.Pin{
	"users-client":           {Distinct: 970639, Depth: 35},
	"users-read":             {Distinct: 248858, Depth: 27},
	"users-snapshot":         {Distinct: 196920, Depth: 34},
	"users-repeat":           {Distinct: 47892, Depth: 32},
	"users-shutdown":         {Distinct: 3980, Depth: 20},
	"users-damaged-snapshot": {Distinct: 17443, Depth: 26},
	"users-damaged-vote":     {Distinct: 38518, Depth: 22},
	"users-takeover":         {Distinct: 68968, Depth: 24},
	"users-repair":           {Distinct: 337740, Depth: 26},
	"users-voters":           {Distinct: 4260, Depth: 18},
	"users-voters-deposed":   {Distinct: 25880, Depth: 21},
	"users-join":             {Distinct: 1624, Depth: 18},
}
