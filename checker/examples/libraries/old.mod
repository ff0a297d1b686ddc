module github.com/quorate/quorate/checker/examples/libraries

go 1.27.0

replace github.com/quorate/quorate => ../../..

// The last version with the bug. Without this line, other requirements would select a later one.
replace golang.org/x/sync => golang.org/x/sync v0.0.0-20190911185100-cd5d95a43a6e

require (
	github.com/jackc/puddle v1.1.2
	github.com/panjf2000/ants/v2 v2.4.7
	github.com/quorate/quorate v0.0.0
	golang.org/x/sync v0.25.0
)

require (
	github.com/anishathalye/porcupine v1.3.1 // indirect
	github.com/expr-lang/expr v1.18.2 // indirect
	github.com/tidwall/gjson v1.22.4 // indirect
	github.com/tidwall/match v1.2.3 // indirect
	github.com/tidwall/pretty v1.3.2 // indirect
	golang.org/x/text v0.45.0 // indirect
	gonum.org/v1/gonum v0.18.0 // indirect
)
