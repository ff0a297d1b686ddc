package kafkasql

import "github.com/quorate/quorate/checker/module"

// pins holds each model's expected distinct states and depth. After changing the specification, update them with:
// go test ./spec/audit -run TestConcerns -update
var pins = map[string]module.Pin{
	"kafkasql-t":               {Distinct: 11672, Depth: 23},
	"kafkasql-t-deep":          {Distinct: 1188150, Depth: 39},
	"kafkasql-t-capture":       {Distinct: 16028, Depth: 31},
	"kafkasql-t-damage":        {Distinct: 28807, Depth: 31},
	"kafkasql-t-keep-one":      {Distinct: 1784, Depth: 22},
	"kafkasql-t-gc":            {Distinct: 226931, Depth: 36},
	"kafkasql-t-gc-paused":     {Distinct: 62599, Depth: 29},
	"kafkasql-t-gc-deep":       {Distinct: 1497479, Depth: 40},
	"kafkasql-t-damage-gc":     {Distinct: 6386, Depth: 32},
	"kafkasql-t-rewind":        {Distinct: 290277, Depth: 35},
	"kafkasql-t-recreated":     {Distinct: 194856, Depth: 34},
	"kafkasql-t-local":         {Distinct: 8835, Depth: 25},
	"kafkasql-t-local-behind":  {Distinct: 598, Depth: 16},
	"kafkasql-t-local-restore": {Distinct: 502, Depth: 17},
	"kafkasql-t-store":         {Distinct: 78438, Depth: 31},
	"kafkasql-t-fails":         {Distinct: 69540, Depth: 32},
	"kafkasql-t-versions":      {Distinct: 218639, Depth: 33},
	"kafkasql-t-rejected":      {Distinct: 32948, Depth: 30},
	"kafkasql-t-clients":       {Distinct: 16564, Depth: 21},
	"kafkasql-t-early":         {Distinct: 1546, Depth: 17},
	"kafkasql-t-schedule":      {Distinct: 178820, Depth: 27},
	"kafkasql-b":               {Distinct: 47900, Depth: 23},
	"kafkasql-b-capture":       {Distinct: 12244, Depth: 29},
	"kafkasql-b-literal":       {Distinct: 10070, Depth: 23},
	"kafkasql-a":               {Distinct: 773367, Depth: 52},
	"kafkasql-a-literal":       {Distinct: 571625, Depth: 45},
	"kafkasql-a-export":        {Distinct: 240, Depth: 17},
	"kafkasql-a-lost":          {Distinct: 745, Depth: 27},
	"kafkasql-a-clock":         {Distinct: 25721, Depth: 43},
	"kafkasql-a-service":       {Distinct: 447, Depth: 24},
	"kafkasql-a-paused":        {Distinct: 7355, Depth: 33},
	"kafkasql-a-alone":         {Distinct: 8, Depth: 8},
	"kafkasql-a-lock":          {Distinct: 40652, Depth: 44},
	"kafkasql-t-live":          {Distinct: 1950, Depth: 20},
	"kafkasql-t-endless":       {Distinct: 117, Depth: 12},
}
