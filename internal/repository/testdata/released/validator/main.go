// Command validator holds the recorded runs of a folder against the specification.
package main

import (
	"fmt"
	"os"

	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/event"
)

func main() {
	runs, err := traces.Recordings(os.Args[1])
	if err != nil {
		panic(err)
	}
	for _, r := range runs {
		res, err := traces.Validate(r.Inputs, traces.Options{Run: r.Run})
		if err != nil {
			panic(err)
		}
		var last event.Event
		fmt.Println(res.Verdict == traces.Accepted, res.Stats.Events > 0, last.Seq)
	}
}
