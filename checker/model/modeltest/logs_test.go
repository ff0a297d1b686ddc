package modeltest_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/model"
	"github.com/quorate/quorate/checker/model/modeltest"
)

type lockState struct {
	Held  [2]bool `model:"by=Actor"`
	Lease struct{ Epoch int }
	Bytes []uint8
}

func lockModel() *model.Model[lockState] {
	m, all := model.New("lock", lockState{Bytes: []uint8{1, 2}}), model.Range[model.Actor](2)
	model.Action(m, "Acquire", all, func(s *lockState, a model.Actor) bool { s.Held[a] = true; return true })
	model.Action(m, "Release", all, func(s *lockState, a model.Actor) bool { s.Held[a] = !s.Held[a]; return !s.Held[a] })
	m.Invariant("Exclusive", func(s *lockState) bool { return !s.Held[0] || !s.Held[1] })
	m.View("holders", func(s *lockState) any { return model.Count(s.Held[:], func(b bool) bool { return b }) })
	return m
}

func TestLoggers(t *testing.T) {
	for _, layout := range []string{
		`{"time":"2026-01-01T00:00:%[3]dZ","level":"INFO","source":{"line":3},"msg":%[1]q,"g":{"actor":%[2]d}}`,
		`{"level":"info","ts":17672256%[3]d.5,"logger":"a","caller":"a/b.go:3","msg":%[1]q,"actor":%[2]d}`,
		`{"level":"info","ts":"2026-01-01T00:00:%[3]d.000+0100","msg":%[1]q,"actor":%[2]d}`,
		`{"level":"info","actor":%[2]d,"time":17672256%[3]d000,"message":%[1]q}`,
		`{"actor":%[2]d,"level":"info","msg":%[1]q,"time":"2026-01-01T00:00:%[3]dZ"}`,
	} {
		log := func(actor, from, to int) string {
			return fmt.Sprintf(layout, "Acquire", actor, from) + fmt.Sprintf(layout, "Release", actor, to)
		}
		for end, want := range map[int]error{15: nil, 40: modeltest.ErrRejected} {
			text, err := modeltest.Validate(t.Context(), lockModel(), modeltest.Logs{Readers: logs(log(0, 10, end), log(1, 20, 30)), Strict: true})
			require.Equal(t, want, err, "%s\n%s", layout, text)
		}
	}
}

// The file holds one event as slog, zap 1.28, zerolog 1.35 and logrus 1.10 wrote it in various configurations.
func TestRecordedLoggers(t *testing.T) {
	lines, err := os.ReadFile("testdata/loggers.jsonl")
	require.NoError(t, err)
	validate := func(all ...string) (string, error) {
		return modeltest.Validate(t.Context(), lockModel(), modeltest.Logs{Readers: logs(all...), Strict: true})
	}
	for line := range strings.Lines(string(lines)) {
		text, err := validate(line, `{"time":"2026-12-26T13:44:21Z","msg":"Release","actor":1}`)
		require.NoError(t, err, "%s%s", line, text)
		_, err = validate(line, `{"time":"2026-12-26T13:44:19Z","msg":"Release","actor":1}`)
		require.Equal(t, modeltest.ErrRejected, err, "the time of %s", line)
		_, err = validate(strings.Replace(line, `"holders":1`, `"holders":2`, 1))
		require.Equal(t, modeltest.ErrRejected, err, "an attribute of %s", line)
	}
}

// Each logger wrote an attribute with a name that it, or another logger, uses itself.
func TestAttributesNamedLikeHeaders(t *testing.T) {
	for line, key := range map[string]string{
		`{"level":"info","msg":"ping","time":"2026-12-26T13:44:20Z","message":"Acquire"}`: "msg",
		`{"level":"info","level":7,"time":"2026-12-26T13:44:20Z","message":"Acquire"}`:    "level",
		`{"time":"2026-12-26T13:44:20Z","level":"INFO","msg":"Acquire","message":"ping"}`: "message",
		`{"level":"info","ts":1798292660.7606573,"msg":"Acquire","time":7}`:               "time",
		`{"level":"info","logger":7,"msg":"Acquire","time":"2026-12-26T13:44:20Z"}`:       "logger",
		`{"fields.msg":7,"level":"info","msg":"Acquire","time":"2026-12-26T13:44:20Z"}`:   "msg",
	} {
		text, _ := modeltest.Validate(t.Context(), lockModel(), modeltest.Logs{Readers: logs(line), Strict: true})
		require.Contains(t, text, fmt.Sprintf("the attribute %q of Acquire was not compared", key), line)
	}
}

func TestUncheckedLogs(t *testing.T) {
	const acquire, release = `{"msg":"Acquire"}`, `{"msg":"Release"}`
	const timed = `{"time":"2026-01-01T00:00:00Z","msg":"Acquire"}`
	for _, c := range []struct {
		logs modeltest.Logs
		err  error
		want string
	}{
		{modeltest.Logs{Readers: logs(acquire, release)}, modeltest.ErrNoVerdict, `log1:1 has no "time"`},
		{modeltest.Logs{Readers: logs(acquire, release), Unordered: true}, modeltest.ErrNoVerdict, "name no actor"},
		{modeltest.Logs{Readers: logs(acquire, release), Unordered: true, Ignore: []string{"actor"}}, nil, ""},
		{modeltest.Logs{Readers: logs(acquire)}, modeltest.ErrNoVerdict, "name no actor"},
		{modeltest.Logs{Readers: logs(acquire), Ignore: []string{"actor"}}, nil, ""},
		{modeltest.Logs{Readers: logs(timed, timed)}, modeltest.ErrNoVerdict, "name no actor"},
		{modeltest.Logs{Readers: logs(timed, strings.Replace(timed, "Acquire", "Release", 1))}, modeltest.ErrNoVerdict, "leave the order open"},
		{modeltest.Logs{Readers: logs(acquire, "")}, modeltest.ErrNoVerdict, "log2 has no events"},
		{modeltest.Logs{Readers: logs(acquire, ""), AllowEmpty: true, Ignore: []string{"actor"}}, nil, ""},
		{modeltest.Logs{Readers: logs(`{"msg":"Acquire","epoch":7}`)}, modeltest.ErrNoVerdict, "names a part of the state"},
		{modeltest.Logs{Readers: logs(`{"msg":"Acquire","holder":7}`)}, modeltest.ErrNoVerdict, `misspelling of "holders"`},
		{modeltest.Logs{Readers: logs(`{"msg":"Acquire","g":{"holders":7}}`)}, modeltest.ErrRejected, "holders = 1"},
		{modeltest.Logs{Readers: logs(`{"msg":"Acquire","g":{"holders":7}}`), Ignore: []string{"g", "actor"}, Strict: true}, nil, ""},
		{modeltest.Logs{Readers: logs(`{"msg":"Acquire","id":7}`), Strict: true}, modeltest.ErrNoVerdict, `"id" of Acquire`},
		{modeltest.Logs{Readers: logs(`{"msg":"Acquire","id":7}`), Ignore: []string{"actor"}}, modeltest.ErrNoVerdict, `"id" of Acquire`},
		{modeltest.Logs{Readers: logs(`{"msg":"Acquire","actor":0,"id":7}`)}, nil, ""},
		{modeltest.Logs{Readers: logs(`{"msg":"Acquire","actor":0}{"msg":"s","arg":1}`), Stutter: []string{"s"}}, modeltest.ErrNoVerdict, `"arg" of a stuttering`},
		{modeltest.Logs{Readers: logs(`{"msg":"Acquire","actor":0}{"msg":"s","actor":1}`), Stutter: []string{"s"}}, nil, `"actor" was not compared in`},
		{modeltest.Logs{Readers: logs(`{"msg":"Acquire","actor":0,"bytes":"AQI="}{"msg":"Rel`)}, nil, "cut off"},
		{modeltest.Logs{Readers: logs(`{"msg":"Release","holders":1}`), Hidden: []string{"Acquire"}}, modeltest.ErrRejected, "violates Exclusive"},
	} {
		text, err := modeltest.Validate(t.Context(), lockModel(), c.logs)
		require.Equal(t, c.err, err, text)
		require.Contains(t, text, c.want)
	}
	synctest.Test(t, func(t *testing.T) {
		modeltest.Conform(t, lockModel(), modeltest.Logs{Readers: logs(acquire), Ignore: []string{"actor"}})
	})
}

// TestLogOracle compares Validate with a search of all merges, on random transition tables and logs. Action 0 is hidden.
func TestLogOracle(t *testing.T) {
	type event struct{ action, state, time int } // A state of -1 is not logged.
	const states = 5
	for seed := range uint64(300) {
		r, m := rand.New(rand.NewPCG(seed, 0)), model.New("table", 0)
		var table [3][states]int // A successor of states is disabled.
		for a := range table {
			for s := range states {
				table[a][s] = r.IntN(states + 1)
			}
			m.Action(fmt.Sprint("A", a), func(s *int) bool { *s = table[a][*s]; return *s < states })
		}
		bad := r.IntN(3 * states)
		m.Invariant("Good", func(s *int) bool { return *s != bad })
		var events [2][]event
		var texts [2]string
		for i := range events {
			for n, at := 1+r.IntN(2), 0; n > 0; n-- {
				at += r.IntN(2)
				e := event{1 + r.IntN(2), max(-1, r.IntN(3*states)-2*states), at}
				key := map[bool]string{true: "other", false: "state"}[e.state < 0]
				events[i], texts[i] = append(events[i], e), texts[i]+fmt.Sprintf(`{"msg":"A%d",%q:%d,"ts":%d}`, e.action, key, e.state, 1_000_000_000+at)
			}
		}
		var fits func(s, hidden int, a, b []event) bool
		fits = func(s, hidden int, a, b []event) bool {
			if s == states || s == bad || hidden > states {
				return false
			}
			takes := func(a, b []event) bool {
				if len(a) == 0 || len(b) > 0 && b[0].time < a[0].time {
					return false
				}
				next := table[a[0].action][s]
				return (a[0].state < 0 || a[0].state == next) && fits(next, 0, a[1:], b)
			}
			return len(a)+len(b) == 0 || takes(a, b) || takes(b, a) || fits(table[0][s], hidden+1, a, b)
		}
		text, err := modeltest.Validate(t.Context(), m, modeltest.Logs{Readers: logs(texts[:]...), Hidden: []string{"A0"}, Unordered: true, Ignore: []string{"other"}})
		require.Equal(t, map[bool]error{false: modeltest.ErrRejected}[fits(0, 0, events[0], events[1])], err, "seed %d: %s", seed, text)
	}
}

func TestInvariantsApplyToAnITFTrace(t *testing.T) {
	type state struct{ Holders int }
	m := model.New("lock", state{})
	m.Action("Acquire", func(s *state) bool { s.Holders++; return true })
	m.Invariant("Exclusive", func(s *state) bool { return s.Holders <= 1 })
	for last, want := range map[string]error{"": nil, `,{"holders":2}`: modeltest.ErrRejected} {
		trace := `{"vars":["holders"],"states":[{"holders":0},{"holders":1}` + last + `]}`
		text, err := modeltest.Validate(t.Context(), m, modeltest.Logs{Readers: logs(trace)})
		require.Equal(t, want, err, text)
	}
}
