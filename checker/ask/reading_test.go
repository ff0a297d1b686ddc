package ask

import (
	"testing"

	"github.com/expr-lang/expr/parser"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A result is reused for elements with the same fields, so a predicate that may read more must be opaque.
func TestFieldsThatAPredicateReads(t *testing.T) {
	for text, want := range map[string][]string{
		`any(messages, let m = #; any(replicas, .id == m.to))`:                  {"id", "to"},
		`max(map(filter(replicas, .up), .epoch)) > len(messages)`:               {"up", "epoch"},
		`let l = find(replicas, .leads); l != nil && any(0..2, l.ends[#] > 0)`:  {"leads", "ends"},
		`replicas[0].epoch in [1, first(messages)?.epoch ?? 0] ? true : 1 == 2`: {"epoch", "epoch"},
		`replicas[0] == replicas[1]`:                                            nil,
		`any(replicas, toJSON(#) == "")`:                                        nil,
		`any(replicas, #[.name] == 1)`:                                          nil,
		`any(replicas, .Variable("x") == 1)`:                                    nil,
		`any(map(replicas, #), .up)`:                                            nil,
		`reduce(replicas, #acc + .epoch, 0) > 1`:                                nil,
		`any([replicas[0]], .up)`:                                               nil,
		`len(uniq(messages)) == 1`:                                              nil,
	} {
		tree, err := parser.Parse(text)
		require.NoError(t, err)
		var r reading
		r.requirePlain(scope{"replicas": listOfElements, "messages": listOfElements}, tree.Node)
		if assert.Equal(t, want == nil, r.isOpaque, text) && want != nil {
			assert.ElementsMatch(t, want, r.fields, text)
		}
	}
}
