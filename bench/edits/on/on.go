// Package on selects the active edit. Only the edited copies of sources that bench/edits builds import it.
package on

import (
	"os"
	"strconv"
)

// Edit is the number of the active edit, or 0.
var Edit int

// Variable is the environment variable that selects the edit in tests.
const Variable = "QUORATE_EDIT"

func init() { Edit, _ = strconv.Atoi(os.Getenv(Variable)) }

// Met, if not nil, collects the edits whose functions are called.
var Met map[int]bool

// turns counts loop iterations since an edited function was entered.
var turns int

// Begin reports whether one of the edits from lo to hi is active.
func Begin(lo, hi int) bool {
	if Met != nil {
		for i := lo; i <= hi && !Met[lo]; i++ {
			Met[hi+lo-i] = true
		}
	}
	if Edit < lo || Edit > hi {
		return false
	}
	turns = 0
	return true
}

// Turn counts a loop iteration, and panics if an edit has made the loop infinite.
func Turn() {
	turns++
	if turns > 100_000 {
		panic("infinite loop")
	}
}
