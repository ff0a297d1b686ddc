// Package mutated switches the mutations of package reach on. Only the edited copies of the source import it.
package mutated

import (
	"cmp"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
)

const (
	// OnVariable lists the numbers of the active mutations, separated by spaces.
	OnVariable = "QUORATE_MUTATIONS"
	// LogVariable names a file, to which a process appends the number of each mutation that would have had an effect in it.
	LogVariable = "QUORATE_MUTATION_LOG"
	// Max is the largest number of mutations in one build.
	Max = 1000
)

var (
	active [Max]bool
	logged [Max]atomic.Bool
	log    *os.File
)

func init() {
	for field := range strings.FieldsSeq(os.Getenv(OnVariable)) {
		number, err := strconv.Atoi(field)
		check(err)
		active[number] = true
	}
	if name := os.Getenv(LogVariable); name != "" {
		var err error
		log, err = os.OpenFile(name, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o666)
		check(err)
	}
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

// On reports whether a mutation is active. It is called only where that changes a value or skips a statement.
func On(number int) bool {
	if log != nil && !logged[number].Swap(true) {
		_, err := fmt.Fprintln(log, number)
		check(err)
	}
	return active[number]
}

// The comparisons give the opposite result for equal operands, if their mutation is active.

func Less[T cmp.Ordered](number int, a, b T) bool           { return a < b || a == b && On(number) }
func Greater[T cmp.Ordered](number int, a, b T) bool        { return a > b || a == b && On(number) }
func LessOrEqual[T cmp.Ordered](number int, a, b T) bool    { return a < b || a == b && !On(number) }
func GreaterOrEqual[T cmp.Ordered](number int, a, b T) bool { return a > b || a == b && !On(number) }
