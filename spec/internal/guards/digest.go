package guards

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"sync"

	"github.com/quorate/quorate/spec"
	"github.com/quorate/quorate/spec/internal/tables"
)

// conditions has a digest of the code of each guard. It is read from the source, since an edit of a condition needs no go generate.
var conditions = sync.OnceValue(func() map[string]string {
	all, err := tables.Conditions(spec.Source)
	if err != nil {
		panic(err) // package spec has refused such a source
	}
	return all
})

// digest identifies what a row of a module claims: the code of its guard, and its reason.
func (r Row) digest(module string) string {
	_, guard, _ := strings.Cut(r.Guard, ".")
	code := conditions()[module+" "+r.Guard] + conditions()[module+" "+guard]
	sum := sha256.Sum256([]byte(code + r.Verdict() + r.Text))
	return fmt.Sprintf("%x", sum[:4])
}

// untaken follows the digest of a reason whose action no safe model takes.
const untaken = " untaken"

// IsSearched reports whether the checker has looked for a counterexample to a reason since it or its guard last changed.
func (r Row) IsSearched(module string) bool {
	return strings.TrimSuffix(searched[module+" "+r.Guard], untaken) == r.digest(module)
}

// Record returns the entry of a reason that stands. If it is new, isTaken says whether the search has met its action.
func (r Row) Record(module string, isTaken bool) string {
	switch {
	case r.IsSearched(module):
		return searched[module+" "+r.Guard]
	case isTaken:
		return r.digest(module)
	}
	return r.digest(module) + untaken
}
