package kafkasqlc

import "github.com/quorate/quorate/checker/module"

// pins holds each model's expected distinct states and depth. After changing the specification, update them with:
// go test ./spec/audit -run TestConcerns -update
var pins = map[string]module.Pin{
	"kafkasqlc":            {Distinct: 306970, Depth: 31},
	"kafkasqlc-as-shipped": {Distinct: 21363, Depth: 24},
}
