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

// Called, if not nil, collects the edits whose functions are called.
var Called map[int]bool

// iterations counts loop iterations since an edited function was entered.
var iterations int

// Begin is the first call of a function that has the edits from lo to hi. It reports whether one of them is active.
func Begin(lo, hi int) bool {
	if Called != nil && !Called[lo] {
		for i := lo; i <= hi; i++ {
			Called[i] = true
		}
	}
	if Edit < lo || Edit > hi {
		return false
	}
	iterations = 0
	return true
}

// Iterate counts a loop iteration, and panics if an edit has made the loop infinite.
func Iterate() {
	iterations++
	if iterations > 100_000 {
		panic("infinite loop")
	}
}
