package explore

import (
	"reflect"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

// The searches find these interfaces by type assertions. With a wrong signature, most would only become slower.
var _ interface {
	Attempter
	SelfValidating
	hinted
	narrator
	reducer
	reducible
	tagger
	violationExplainer
} = (*internedWorker)(nil)

func TestRawSinkIsAPrefixOfEverySink(t *testing.T) {
	raw := reflect.TypeFor[RawSink]()
	for _, sink := range []reflect.Type{reflect.TypeFor[Sink[byte]](), reflect.TypeFor[Sink[string]](), reflect.TypeFor[Sink[Tuple]]()} {
		assert.LessOrEqual(t, raw.Size(), sink.Size())
		for i := range raw.NumField() - 1 {
			assert.Equal(t, raw.Field(i), sink.Field(i))
		}
	}
}

// words has a state for each string of up to four syllables. Only the search refers to the memory of those strings.
type words struct{}

const syllable = 64

func (words) Info() *contract.Info                { return &contract.Info{Name: "words", Actions: []string{"Add"}} }
func (words) Init(out *Sink[string])              { out.Commit(-1, contract.Instance{}, 0, 0) }
func (words) Check(*string) (_, _ contract.Props) { return 0, 0 }
func (words) Describe(*string) []contract.Field   { return nil }
func (words) Fingerprint(s *string) uint64        { return store.HashBytes([]byte(*s), 0) }

func (words) Next(s *string, out *Sink[string]) {
	if len(*s) == 4*syllable {
		return
	}
	for _, letter := range []string{"a", "b"} {
		runtime.GC() // a lost string would now be freed, and then overwritten
		*out.Slot() = *s + strings.Repeat(letter, syllable)
		out.Commit(-1, contract.Instance{}, 0, 0)
	}
}

// Searches that do not pack their states allow pointers in them, if the specification has its own fingerprint.
func TestStatesWithPointersSurviveCollections(t *testing.T) {
	for _, opt := range []Options{{Order: report.DepthFirst}, {Counterexamples: 2}} {
		opt.SkipValidation = true // its samples would keep the strings alive
		r, err := Run(words{}, opt)
		require.NoError(t, err)
		assert.EqualValues(t, 1+2+4+8+16, r.Distinct)
	}
}
