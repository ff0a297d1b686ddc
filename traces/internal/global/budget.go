package global

// This file bounds the search for hidden steps.

import "github.com/quorate/quorate/spec/kraft"

// Budget bounds the search for hidden steps.
type Budget struct {
	Hidden, MaxWorlds, MaxSearch int
	Each                         [kraft.MaxReplicas]int // the maximum number of hidden steps between two events of each node
	NoInvariants                 bool
	Clean                        bool // the protocol is unmodified, and the voter set is static
	Tries                        int
	Exhausted                    bool
}
