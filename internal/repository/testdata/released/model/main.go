// Command model asks the specification of KRaft by the names that it was released with.
package main

import (
	"fmt"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/spec"
)

func main() {
	m, ok := spec.ModelNamed("commit")
	if !ok {
		panic("no model commit")
	}
	pin, _ := m.Pin()
	r, err := checker.Run(checker.Interned(spec.NewSystem(m, spec.Variant{})), checker.Options{Workers: 1})
	if err != nil {
		panic(err)
	}
	fmt.Println("as pinned:", r.Distinct == pin.Distinct)

	mu, _ := spec.MutationNamed("KAFKA-10533")
	m, _ = spec.ModelNamed(mu.Model)
	r, err = checker.Run(checker.Interned(spec.NewSystem(m, spec.Variant{Mutation: mu})), checker.Options{Workers: 1, Properties: []string{mu.Property}})
	if err != nil {
		panic(err)
	}
	fmt.Println(mu.ID, r.Status, len(r.Violations[0].Trace)-1 == mu.Steps)

	live, _ := spec.LiveModelNamed("live-append")
	l, err := checker.RunLiveness(checker.InternedLive(spec.NewLiveSystem(live, spec.Variant{})), checker.Options{})
	if err != nil {
		panic(err)
	}
	fmt.Println(live.Name, l.Status)
}
