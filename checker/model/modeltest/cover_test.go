package modeltest_test

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/model"
	"github.com/quorate/quorate/checker/model/modeltest"
)

func TestDriveFollowsVaryingChoices(t *testing.T) {
	type used = [5]bool
	items, options := model.Range[int](5), modeltest.Options{Chosen: []string{"Get"}, PairSteps: -1}
	m := model.New("pool", used{})
	model.Action(m, "Get", items, func(s *used, i int) bool { s[i] = !s[i]; return s[i] })
	model.Action(m, "Put", items, func(s *used, i int) bool { s[i] = !s[i]; return !s[i] })
	for _, broken := range [][]int{nil, {1, 3}} { // The faulty pool fails only when exactly these items are free.
		random := rand.New(rand.NewPCG(1, 1))
		setup := func(r *modeltest.Run[used]) {
			free := slices.Clone(items)
			r.On("Get", func() (int, error) {
				if slices.Sort(free); slices.Equal(free, broken) {
					return 0, errors.New("exhausted")
				}
				item := free[random.IntN(len(free))]
				free = slices.DeleteFunc(free, func(i int) bool { return i == item })
				return item, nil
			})
			r.On("Put", func(i int) { free = append(free, i) })
		}
		for _, text := range []string{
			failure(t, func(t testing.TB) { modeltest.DriveWith(t, m, setup, options) }),
			failure(t, func(t testing.TB) { modeltest.DriveRandom(t, m, setup, modeltest.Random{Paths: 20, Options: &options}) }),
		} {
			require.Equal(t, broken != nil, strings.Contains(text, "exhausted"), text)
			require.Equal(t, broken == nil, text == "", text)
		}
	}
}

func TestDriveNeedsEveryAction(t *testing.T) {
	m := poolModel()
	m.Action("Never", func(*slots) bool { return false })
	setup := func(r *run) { connect(r); r.On("Never", func() {}) }
	require.Contains(t, failure(t, func(t testing.TB) { modeltest.Drive(t, m, setup) }), "no path takes Never")
}

func TestTimesMustOrderEvents(t *testing.T) {
	event := func(second int, action string, item int) string {
		return fmt.Sprintf(`{"time":"2026-01-01T00:00:0%dZ","msg":%q,"arg":%d}`+"\n", second, action, item)
	}
	for want, logs := range map[string][]string{
		"":                     {event(0, "Get", 0) + event(1, "Put", 0), event(0, "Get", 1)},
		"leave the order open": {event(0, "Get", 0) + event(1, "Put", 0), event(1, "Get", 0)},
		"runs backwards":       {event(1, "Get", 0) + event(0, "Put", 0)},
		"the times \"accepted": {event(1, "Put", 0) + event(0, "Get", 0)},
		"rejected after":       {event(1, "Put", 0) + event(0, "Put", 1)},
		"at log1:2 and log2:1": {event(0, "Get", 0) + event(1, "Put", 0), strings.Replace(event(1, "Get", 0), "Z", ".123Z", 1)},
	} {
		for _, strict := range []bool{false, true} {
			var readers []io.Reader
			for _, log := range logs {
				readers = append(readers, strings.NewReader(log))
			}
			text, err := modeltest.Validate(t.Context(), poolModel(), modeltest.Logs{Readers: readers, Strict: strict})
			require.Contains(t, text, want)
			require.Equal(t, want != "", err != nil, text)
		}
	}
}

// Lines that have overtaken each other get a verdict if the order of their times agrees, wherever they are in a long log.
func TestOvertakingLines(t *testing.T) {
	event := func(micros int, action string, item int) string {
		return fmt.Sprintf(`{"time":"2026-01-01T00:00:00.%06dZ","msg":%q,"arg":%d}`+"\n", micros, action, item)
	}
	var long strings.Builder
	for i := range 35_000 {
		long.WriteString(event(10+2*i, "Get", 0) + event(11+2*i, "Put", 0))
	}
	for last, want := range map[string]string{
		event(70_000, "Get", 1): "accepted: 70001 events",
		event(70_000, "Get", 0): `the lines gives "accepted", but that of the times "rejected"`,
		event(1, "Get", 1):      "could not be sorted",
	} {
		text, _ := modeltest.Validate(t.Context(), poolModel(), modeltest.Logs{Readers: []io.Reader{strings.NewReader(long.String() + last)}})
		require.Contains(t, text, want)
	}
}

func TestPromotedFieldsAreCompared(t *testing.T) {
	type Durable struct{ Term int }
	type state struct {
		Nodes [1]struct{ Durable } `model:"by=Actor"`
	}
	m := model.New("terms", state{})
	model.Action(m, "Campaign", []model.Actor{0}, func(s *state, a model.Actor) bool { s.Nodes[a].Term++; return true })
	validate := func(line string) error {
		_, err := modeltest.Validate(t.Context(), m, modeltest.Logs{Readers: []io.Reader{strings.NewReader(line + "\n")}})
		return err
	}
	require.NoError(t, validate(`{"msg":"Campaign","term":1}`))
	require.ErrorIs(t, validate(`{"msg":"Campaign","term":2}`), modeltest.ErrRejected)
	require.ErrorContains(t, validate(`{"msg":"Campaign","term":`+strings.Repeat("[", 1000)), "nests more than")
}
