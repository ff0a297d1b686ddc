// Package kraftproof proves KRaft safe for any number of replicas, epochs and records, and checks
// that spec/kraft refines the model of that proof. docs/proofs is the guide.
//
// model.fol, proof.fol and mutations.fol are the theory. prove.go gives its obligations to a solver.
// abstraction.go maps replicas and messages of spec/kraft to its states, and refine.go checks steps:
// those of models, and those of the replicas that generate.go makes up.
package kraftproof

import (
	_ "embed"
	"math/bits"

	"github.com/quorate/quorate/internal/proof/logic"
)

var (
	//go:embed model.fol
	modelText string
	//go:embed proof.fol
	proofText string
	//go:embed mutations.fol
	mutationsText string
)

// Theory returns the unbounded model of KRaft with its proof and mutations.
func Theory() (*logic.Theory, error) {
	return logic.Parse(
		logic.Source{Name: "model.fol", Text: modelText},
		logic.Source{Name: "proof.fol", Text: proofText},
		logic.Source{Name: "mutations.fol", Text: mutationsText})
}

// defineNumbers gives epochs, offsets and sets of replicas their usual meaning. A set is a bit mask.
func defineNumbers(s *logic.Structure) {
	count := func(set int) int { return bits.OnesCount(uint(set)) }
	for _, name := range []string{"Epoch.<=", "Offset.<=", "Number.<="} {
		s.Define(name, func(a logic.Args) int { return logic.Truth(a[0] <= a[1]) })
	}
	for _, name := range []string{"epoch0", "offset0", "number0", "empty"} {
		s.Define(name, func(logic.Args) int { return 0 })
	}
	s.Define("Set.has", func(a logic.Args) int { return a[0] >> a[1] & 1 })
	s.Define("majority", func(a logic.Args) int { return logic.Truth(a[0]&^a[1] == 0 && 2*count(a[0]) > count(a[1])) })
	s.Define("adjacent", func(a logic.Args) int { return logic.Truth(count(a[0]^a[1]) <= 1) })
}
