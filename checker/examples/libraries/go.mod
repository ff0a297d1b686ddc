module github.com/quorate/quorate/checker/examples/libraries

go 1.27.0

replace github.com/quorate/quorate => ../../..

// The first version with the fix. Without this line, other requirements would select a later one.
replace golang.org/x/sync => golang.org/x/sync v0.0.0-20200317015054-43a5402ce75a

require (
	github.com/jackc/puddle v1.1.3
	github.com/panjf2000/ants/v2 v2.12.1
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
