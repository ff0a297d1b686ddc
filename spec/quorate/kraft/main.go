// Command kraft is spec/quorate with only the models of KRaft itself. Go compiles the search again for the state
// type of each other specification, so this program's first build takes a third less time:
//
//	go run ./spec/quorate/kraft check -model election -drop-guard BecomeLeader.HasMajority
package main

import (
	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/internal/workcopy"
	"github.com/quorate/quorate/spec"
	"github.com/quorate/quorate/spec/internal/unbounded"
)

func main() {
	(&command.Program{
		Name: "quorate", Short: "Explore the specification of KRaft", Modules: []*module.Module{unbounded.Module()},
		Before: func(*cobra.Command) error { return workcopy.RefuseOlder(spec.Source) },
	}).Main()
}
