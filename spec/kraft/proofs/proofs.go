package proofs

import (
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/kraft"
)

// Proofs returns the proofs under a variant of the protocol. Each assumes the ones before it.
func Proofs(v kraft.Variant) []contract.Proof[ProofState] {
	domain := func() contract.Domain[ProofState] { return ProofDomain(v) }
	var assumed []Conjunct
	var all []contract.Proof[ProofState]
	for _, p := range []contract.Proof[ProofState]{
		{Name: "election-safety", Doc: "an epoch has at most one leader, ever", Lemmas: []contract.Lemma{stepLemma(v), messageLemma(v), majorityLemma(v)}, Invariant: electionInvariant, Theorem: electionTheorem},
		{Name: "log-matching", Doc: "a pair (epoch, offset) names one record, and one past of it", Lemmas: []contract.Lemma{matchingLemma(v), fetchLemma(v)}, Invariant: logInvariant, Theorem: logTheorem},
		{Name: "leader-completeness", Doc: "a leader has what a majority has flushed in its epoch or an earlier one", Lemmas: []contract.Lemma{truncationLemma(v), grantLemma(v)}, Invariant: completenessInvariant, Theorem: completenessTheorem},
		{Name: "commit-safety", Doc: "what was exposed as committed is never lost and never different", Lemmas: []contract.Lemma{watermarkLemma(v)}, Invariant: commitInvariant, Theorem: commitTheorem},
	} {
		p.Invariant = slices.Clone(p.Invariant)
		for i := range p.Invariant {
			if change := breaking[p.Invariant[i].Name]; change != nil {
				p.Invariant[i].Break = func(d contract.Dice, s *ProofState) {
					change(d, s)
					s.derive()
				}
			}
		}
		p.Actions, p.Branches, p.Domain = proofActionNames(), proofBranches(), domain
		p.Assumed = slices.Clip(assumed)
		assumed = slices.Concat(assumed, p.Invariant, p.Theorem)
		all = append(all, p)
	}
	return all
}

// proofActionNames returns the names of the actions by number, with "" for those not covered.
func proofActionNames() []string {
	names := kraft.ActionNames()
	for a := range kraft.NumReplicaActions {
		if !proofsTry(a) {
			names[a] = ""
		}
	}
	return names
}

// proofBranches returns the sometimes properties that the proofs' actions may reach, by bit.
func proofBranches() []string {
	var names []string
	for i, p := range kraft.Properties {
		if p.Kind == contract.Sometimes && (kraft.SnapshotBranches|kraft.MembershipBranches)>>i&1 == 0 {
			names = append(names, p.Name)
		} else {
			names = append(names, "")
		}
	}
	return names
}
