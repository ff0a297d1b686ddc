package models

import (
	"fmt"
	"go/format"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/spec/kraft"
)

type constants struct {
	constant string
	values   []string
}

// domain has, for each constant that brings something about, the values that a standing model
// is to have together with any value of any other: most bugs need two conditions at once. A
// model with more of something has all behaviours of one with less, but for voters.
var domain = []constants{
	{"voters", []string{"1", "2", "3"}},
	{"observers", []string{"1"}},
	{"pre-vote", []string{"none", "A", "all"}},
	{"epochs", []string{"3"}},
	{"records", []string{"1"}},
	{"crashes", []string{"1"}},
	{"reads", []string{"2"}},
	{"resignations", []string{"1"}},
	{"late", []string{"1"}},
	{"snapshots", []string{"1"}},
	{"snapshot-parts", []string{"2"}},
	{"adds", []string{"1"}},
	{"removes", []string{"1"}},
	{"updates", []string{"1"}},
	{"in-flight", []string{"2"}},
}

// value is one of the domain.
type value struct{ constant, value string }

func (v value) String() string { return v.constant + "=" + v.value }

func (v value) in(m *kraft.Model) bool {
	c := kraft.Constants[slices.IndexFunc(kraft.Constants, func(c kraft.Constant) bool { return c.Name == v.constant })]
	has := c.Get(m)
	n, err := strconv.Atoi(has)
	least, _ := strconv.Atoi(v.value)
	switch {
	case v.constant == "voters":
		return min(n, 3) == least
	case v.constant == "adds":
		return n >= least && m.Observers > 0
	case err == nil:
		return n >= least
	case v.value == "A":
		return has != "none" && has != "all"
	}
	return has == v.value
}

// eachPair shows the pairs of values of different constants.
func eachPair(show func(a, b value)) {
	for i, one := range domain {
		for _, other := range domain[i+1:] {
			for _, x := range one.values {
				for _, y := range other.values {
					show(value{one.constant, x}, value{other.constant, y})
				}
			}
		}
	}
}

// have reports whether a standing model has both values. Models of the upgrade do not count.
func have(m *kraft.Model, a, b value) bool {
	return !m.Deep && m.Unsafe == "" && !m.BeginsStatic && a.in(m) && b.in(m) && counts(m, a)
}

// counts says whether a pair that begins with a value says anything in a model. Where fewer than
// three vote there is no majority without the old leader: it counts for its voters only.
func counts(m *kraft.Model, a value) bool {
	return a.constant == "voters" || m.Voters+min(int(m.Adds), m.Observers) >= 3
}

// missing are the pairs that no standing model has.
func missing(models []kraft.Model) (list [][2]value) {
	eachPair(func(a, b value) {
		if !slices.ContainsFunc(models, func(m kraft.Model) bool { return have(&m, a, b) }) {
			list = append(list, [2]value{a, b})
		}
	})
	return list
}

// table is docs/pairs.md: how many standing models have both values of a pair.
func table() string {
	b := `# Which conditions meet in a model

How many of the models that ` + "`quorate check`" + ` explores have both: a bug that needs two conditions at
once shows only where they meet. A model with more of something counts for less of it too. Where
fewer than three vote, only the number of voters counts. ` + "`go test ./spec/kraft/models -run TestPairs -update`" + `
writes this table, and finds small models for pairs that none has
([` + "`pairs_found.go`" + `](../spec/kraft/models/pairs_found.go)). ` + "`make check-deep`" + ` explores a small model for any three that meet in none of them.

`
	var list []value
	for _, d := range domain {
		for _, v := range d.values {
			list = append(list, value{d.constant, v})
		}
	}
	b += "| |"
	for _, v := range list[:len(list)-1] {
		b += " " + strings.ReplaceAll(v.String(), "=", " ") + " |"
	}
	b += "\n|---|" + strings.Repeat("---:|", len(list)-1) + "\n"
	for i, row := range list[1:] {
		b += "| " + strings.ReplaceAll(row.String(), "=", " ") + " |"
		for _, column := range list[:len(list)-1] {
			n := ""
			if j := slices.Index(list, column); j <= i && column.constant != row.constant {
				n = strconv.Itoa(len(slices.DeleteFunc(slices.Clone(Models), func(m kraft.Model) bool { return !have(&m, column, row) })))
			}
			b += " " + n + " |"
		}
		b += "\n"
	}
	return b
}

const tableFile = "../../../docs/pairs.md"

func TestPairs(t *testing.T) {
	if !*update {
		assert.Len(t, Pins, len(Models), "pins.go has a line for each model, and no other")
		text, err := os.ReadFile(tableFile)
		require.NoError(t, err)
		assert.Equal(t, table(), string(text), "%s is not of these models: write it by -update", tableFile)
		assert.Empty(t, missing(Models), "no standing model has both; find some by go test ./spec/kraft/models -run TestPairs -update")
		return
	}
	others := slices.Concat(fixedModels, membershipModels)
	found, models := slices.Clone(pairs), pairModels()
	for i := len(found) - 1; i >= 0; i-- { // what others have by now
		if without := slices.Delete(slices.Clone(models), i, i+1); len(missing(slices.Concat(others, without))) == len(missing(slices.Concat(others, models))) {
			found, models = slices.Delete(found, i, i+1), without
		}
	}
	var none [][2]value
	for {
		left := slices.DeleteFunc(missing(slices.Concat(others, models)), func(p [2]value) bool { return slices.Contains(none, p) })
		if len(left) == 0 {
			break
		}
		m, with := find(t, left)
		if m == nil || !have(m, left[0][0], left[0][1]) {
			t.Errorf("no small model has %s", left[0])
			none = append(none, left[0])
			continue
		}
		t.Log(with)
		found, models = append(found, struct{ name, with string }{name(with[:2]), strings.Join(with, " ")}), append(models, *m)
	}
	text := "package models\n\n// pairs is written by TestPairs with -update.\nvar pairs = []struct{ name, with string }{\n"
	for _, p := range found {
		text += fmt.Sprintf("{%q, %q},\n", p.name, p.with)
	}
	formatted, err := format.Source([]byte(text + "}\n"))
	require.NoError(t, err)
	require.NoError(t, os.WriteFile("pairs_found.go", formatted, 0o644))
	Models = slices.Concat(others, models)
	require.NoError(t, os.WriteFile(tableFile, []byte(table()), 0o644))
}

func name(with []string) string { return strings.ReplaceAll(strings.Join(with, "-with-"), "=", "-") }

// most is how many states a model may have that is there for its pairs, unless the first of
// them alone has more.
const most = 60_000

func small(t *testing.T, with []string, most uint64) *kraft.Model {
	m, err := pairModel(with)
	if err != nil {
		return nil
	}
	res, err := checker.Run(checker.Interned(kraft.NewSystem(&m, kraft.Variant{})), checker.Options{MaxDistinct: most})
	require.NoError(t, err)
	require.Empty(t, res.Violations, m.Constants())
	if res.Status != checker.Holds {
		return nil
	}
	return &m
}

// find is a model for the first pair that is missing. It takes in whatever brings most others,
// as long as it stays small.
func find(t *testing.T, pairs [][2]value) (*kraft.Model, []string) {
	with := []string{pairs[0][0].String(), pairs[0][1].String()}
	m := small(t, with, 8*most)
	if m != nil && !have(m, pairs[0][0], pairs[0][1]) { // who knows no pre-votes is somebody else
		with = append(with, "observers=1")
		m = small(t, with, 8*most)
	}
	refused := map[value]bool{}
	for m != nil {
		gain := map[value]int{}
		for _, p := range pairs {
			for i, v := range p {
				if counts(m, p[0]) && !v.in(m) && p[1-i].in(m) && !refused[v] && !slices.ContainsFunc(with, func(s string) bool { return strings.HasPrefix(s, v.constant+"=") }) {
					gain[v]++
				}
			}
		}
		var best value
		for v, n := range gain {
			if n > gain[best] || n == gain[best] && v.String() < best.String() {
				best = v
			}
		}
		if gain[best] == 0 {
			break
		}
		if next := small(t, append(slices.Clone(with), best.String()), most); next != nil && best.in(next) {
			m, with = next, append(with, best.String())
		} else {
			refused[best] = true
		}
	}
	return m, with
}
