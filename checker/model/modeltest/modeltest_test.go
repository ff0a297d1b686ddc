package modeltest_test

import (
	"fmt"
	"io"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"

	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/checker/examples/jobs"
	"github.com/quorate/quorate/checker/model"
	"github.com/quorate/quorate/checker/model/modeltest"
	"github.com/quorate/quorate/checker/module"
)

type recorder struct {
	testing.TB
	text string
}

func (r *recorder) Fatal(args ...any)                 { r.text = fmt.Sprint(args...); runtime.Goexit() }
func (r *recorder) Fatalf(format string, args ...any) { r.Fatal(fmt.Sprintf(format, args...)) }

// failure returns the message with which f fails its test.
func failure(t *testing.T, f func(testing.TB)) string {
	r, done := &recorder{TB: t}, make(chan struct{})
	go func() {
		defer close(done)
		f(r)
	}()
	<-done
	return r.text
}

// stack is a buggy implementation that takes the newest job instead of the oldest.
func stack(r *modeltest.Run[jobs.State]) {
	var all []jobs.Job
	r.On("Put", func(j jobs.Job) { all = append(all, j) })
	r.On("Take", func() { all = all[:len(all)-1] })
	modeltest.Compare(r, "queue", func(s *jobs.State) []jobs.Job { return s.Queue }, func() []jobs.Job { return all })
}

func TestFailures(t *testing.T) {
	m := jobs.Model()
	text := failure(t, func(t testing.TB) { modeltest.Drive(t, m, stack) })
	require.Contains(t, text, "queue is [a], but the model has [b]")
	require.Contains(t, text, "modeltest.Replay(t, m, stack,\n\t\t\"Put(a)\",\n\t\t\"Put(b)\",\n\t\t\"Take\",\n\t)")
	for want, f := range map[string]func(testing.TB){
		"after 3 steps":        func(t testing.TB) { modeltest.DriveRandom(t, m, stack, modeltest.Random{}) },
		"queue is [b]":         func(t testing.TB) { modeltest.Replay(t, m, stack, "Put(b)", "Put(a)", "Take") },
		"Take, is not enabled": func(t testing.TB) { modeltest.Replay(t, m, stack, "Take") },
		"Put has no handler":   func(t testing.TB) { modeltest.Drive(t, m, func(*modeltest.Run[jobs.State]) {}) },
		"want func(jobs.Job)": func(t testing.TB) {
			modeltest.Drive(t, m, func(r *modeltest.Run[jobs.State]) { r.On("Put", func(int) {}) })
		},
		"nothing is checked": func(t testing.TB) {
			modeltest.Drive(t, m, func(r *modeltest.Run[jobs.State]) { r.On("Put", func() {}); r.On("Take", func() {}) })
		},
		"panic: boom": func(t testing.TB) {
			modeltest.Drive(t, m, func(r *modeltest.Run[jobs.State]) { stack(r); r.On("Take", func() { panic("boom") }) })
		},
		"never takes Drop": func(t testing.TB) {
			m := jobs.Model()
			m.Action("Drop", func(s *jobs.State) bool { return len(s.Queue) > 2 })
			modeltest.Check(t, m)
		},
		"has no property": func(t testing.TB) {
			m := model.New("bit", false)
			m.Action("Flip", func(s *bool) bool { *s = !*s; return true })
			modeltest.Check(t, m)
		},
		"Put(a)": func(t testing.TB) {
			m := jobs.Model()
			m.Invariant("Empty", func(s *jobs.State) bool { return len(s.Queue) == 0 })
			modeltest.Check(t, m)
		},
	} {
		require.Contains(t, failure(t, f), want)
	}
}

func logs(texts ...string) (all []io.Reader) {
	for _, text := range texts {
		all = append(all, strings.NewReader(strings.ReplaceAll(text, "}{", "}\r\n\n{")))
	}
	return all
}

func TestValidate(t *testing.T) {
	const put, take = `{"time":"2026-01-05T10:00:01Z","msg":"Put"}`, `{"time":"2026-01-05T10:00:00Z","msg":"Take"}`
	for _, c := range []struct {
		logs modeltest.Logs
		err  error
		want string
	}{
		{modeltest.Logs{Readers: logs("\ufeff" + `{"msg":"put","id":7}{"msg":"hello"}{"msg":"Take","done":{"b":true}}`)}, nil, `no such field, view or argument: ["id"]`},
		{modeltest.Logs{Readers: logs(`{"msg":"Put","job":"a"}{"msg":"Take","size":1}`)}, modeltest.ErrRejected, "Take gives size = 0, but the log has 1"},
		{modeltest.Logs{Readers: logs(`{"msg":"Put","job":"a"}{"msg":"Put","queue":["b","a"]}`)}, modeltest.ErrRejected, "> log1:3"},
		{modeltest.Logs{Readers: logs("\ufeff" + put + "\n\ufeff" + strings.Replace(take, ":00Z", ":02Z", 1))}, nil, "accepted: 2 events"},
		{modeltest.Logs{Readers: logs(take)}, modeltest.ErrRejected, "Take is not enabled. These are: Put"},
		{modeltest.Logs{Readers: logs(take), Hidden: []string{"Put"}}, nil, "no value was compared"},
		{modeltest.Logs{Readers: logs(take), Hidden: []string{"Put"}, MaxCandidates: 2}, modeltest.ErrNoVerdict, "more than 2 states"},
		{modeltest.Logs{Readers: logs(put + `{"msg":"status","size":2}`), Stutter: []string{"status"}}, modeltest.ErrRejected, "gives size = 1"},
		{modeltest.Logs{Readers: logs(put, take)}, modeltest.ErrRejected, "merged by time"},
		{modeltest.Logs{Readers: logs(put, take), Skew: time.Second}, modeltest.ErrNoVerdict, "within the skew"},
		{modeltest.Logs{Readers: logs(put, take, strings.Replace(put, ":01Z", ":05Z", 1)), Skew: time.Second}, nil, "accepted: 3 events"},
		{modeltest.Logs{Readers: logs(`{"vars":["queue"],"states":[{"queue":[]},{"queue":["a"]}]}`)}, nil, ""},
		{modeltest.Logs{Readers: logs(`{"vars":["queue"],"states":[{"queue":[]},{"queue":["a","b"]}]}`)}, modeltest.ErrRejected, ""},
	} {
		text, err := modeltest.Validate(t.Context(), jobs.Model(), c.logs)
		require.Equal(t, c.err, err, text)
		require.Contains(t, text, c.want)
	}
	for log, want := range map[string]string{"": "the log has no events", `{"msg":"hello"}`: "the log has no events", put + "\npanic: x": "log1:2: the line is not a JSON object"} {
		_, err := modeltest.Validate(t.Context(), jobs.Model(), modeltest.Logs{Readers: logs(log)})
		require.ErrorContains(t, err, want)
	}
}

func BenchmarkValidate(b *testing.B) {
	const events = 100_000
	type state struct{ Queue []int }
	m := model.New("queue", state{})
	model.Action(m, "Put", model.Range[int](4), func(s *state, n int) bool { s.Queue = append(s.Queue, n); return true })
	m.Action("Take", func(s *state) bool { s.Queue = s.Queue[1:]; return true }).When("NotEmpty", func(s *state) bool { return len(s.Queue) > 0 })
	const head = `{"time":"2026-01-05T10:00:00.123456789Z","level":"INFO","msg":`
	log := strings.Repeat(head+`"Put","arg":2,"queue":[2]}`+"\n"+head+`"Take","queue":[]}`+"\n", events/2)
	for b.Loop() {
		_, err := modeltest.Validate(b.Context(), m, modeltest.Logs{Readers: []io.Reader{strings.NewReader(log)}})
		require.NoError(b, err)
	}
	b.ReportMetric(float64(b.N*events)/b.Elapsed().Seconds(), "events/s")
}

// A rejection names the logged argument and the guard that refuses it, and step invariants apply to logs.
func TestRejectedSteps(t *testing.T) {
	type lock struct{ Holder string }
	m := model.New("lock", lock{})
	model.Action(m, "Acquire", []string{"a", "b", "c"}, func(s *lock, who string) bool { s.Holder = who; return true }).
		When("Free", func(s *lock, who string) bool { return s.Holder == "" || who != "b" })
	m.StepInvariant("NotStolen", func(before, after *lock) bool { return before.Holder == "" || *before == *after })
	for who, want := range map[string]string{
		"b": `Acquire is not enabled with arg = "b", because its guard Free is false. These are: Acquire(a), Acquire(c)`,
		"c": "Acquire(c) fits the log, but violates NotStolen",
	} {
		log := `{"msg":"Acquire","arg":"a"}` + "\n" + `{"msg":"Acquire","arg":"` + who + `"}`
		report, err := modeltest.Validate(t.Context(), m, modeltest.Logs{Readers: []io.Reader{strings.NewReader(log)}})
		require.ErrorIs(t, err, modeltest.ErrRejected)
		require.Contains(t, report, want)
	}
}

// The store is an actor that has no element in the Token array, and the message also has a field named Token.
func TestAttributesOfAMessage(t *testing.T) {
	type write struct{ Token int }
	type state struct {
		Token   [1]int `model:"by=Actor"`
		Written int
		Net     model.Network[write]
	}
	m := model.New("lease", state{})
	m.Action("Send", func(s *state) bool { s.Net.Send(0, 1, write{7}); return true })
	model.Receive(m, "Store", func(s *state) *model.Network[write] { return &s.Net },
		func(s *state, e model.Envelope[write]) bool { s.Written = e.Body.Token; return true })
	for line, want := range map[string]error{
		`{"msg":"Store","token":7,"written":7}`:          nil,
		`{"msg":"Store","body":{"token":7},"elapsed":1}`: nil,
		`{"msg":"Store","token":8}`:                      modeltest.ErrRejected,
		`{"msg":"Store","writen":8}`:                     modeltest.ErrNoVerdict,
		`{"msg":"Store","writetn":8}`:                    modeltest.ErrNoVerdict,
		`{"msg":"Stored","written":8}`:                   modeltest.ErrNoVerdict,
		`{"msg":"Stores"}`:                               nil,
	} {
		report, err := modeltest.Validate(t.Context(), m, modeltest.Logs{Readers: logs(`{"msg":"Send"}` + "\n" + line), Ignore: []string{"Stores"}})
		require.Equal(t, want, err, "%s\n%s", line, report)
	}
}

func TestScenario(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	require.Equal(t, []jobs.Job{"b"}, modeltest.Scenario(t, jobs.Model(), "!Take", "Put(a)", "!Put(a)", "Put(b)", "Take").Queue)
	for want, steps := range map[string][]string{
		"violate Exclusive":  {"Acquire(n0)", "Acquire(n1)"},
		"is not enabled":     {"Release(n0)"},
		"is enabled":         {"!Acquire(n0)"},
		"check its spelling": {"!Release(0)"},
	} {
		require.Contains(t, failure(t, func(t testing.TB) { modeltest.Scenario(t, lockModel(), steps...) }), want)
	}
}

func TestNamedModels(t *testing.T) {
	build := func(constant string, states uint64) func(*model.Config) *model.Model[lockState] {
		return func(c *model.Config) *model.Model[lockState] {
			c.Named("flags", nil, 2)
			c.Named("two", map[string]int{constant: 2}, states)
			m, all := model.New("flags", lockState{}), model.Range[model.Actor](c.Int("actors", 1))
			model.Action(m, "Set", all, func(s *lockState, a model.Actor) bool { s.Held[a] = true; return true })
			m.Reachable("Any", func(s *lockState) bool { return s.Held[0] || s.Held[1] })
			model.Symmetric(m, all)
			return m
		}
	}
	modeltest.CheckAll(t, build("actors", 4))
	require.Contains(t, failure(t, func(t testing.TB) { modeltest.CheckAll(t, build("actors", 5)) }), "two has 4 states, but 5 are pinned")
	require.Contains(t, failure(t, func(t testing.TB) { modeltest.CheckAll(t, build("actor", 4)) }), `"actor", which is not a constant`)
	for states, code := range map[uint64]int{4: 0, 5: 1} {
		var out strings.Builder
		p := &command.Program{Name: "p", Modules: []*module.Module{model.Module(build("actors", states))}}
		require.Equal(t, code, p.Run(t.Context(), strings.Fields("check -model two"), &out, &out), "%s", &out)
		require.Zero(t, p.Run(t.Context(), strings.Fields("check -model two -symmetry"), &out, &out), "%s", &out)
	}
}

type logRecorder struct {
	testing.TB
	text string
}

func (r *logRecorder) Logf(format string, args ...any) { r.text += fmt.Sprintf(format, args...) }

func TestPassNamesTheBound(t *testing.T) {
	m := model.New("counter", 0)
	m.Action("Add", func(n *int) bool { *n++; return true })
	m.Invariant("Natural", func(n *int) bool { return *n >= 0 })
	m.Bound("small", func(n *int) bool { return *n < 5 })
	log := &logRecorder{TB: t}
	modeltest.Check(log, m)
	require.Contains(t, log.text, "counter holds: 5 states; the bound small cut steps from 1 of them")
}

func TestLogInUTF16(t *testing.T) {
	const log = `{"msg":"Put","job":"a"}` + "\n"
	saved, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(log)
	require.NoError(t, err)
	want, err := modeltest.Validate(t.Context(), jobs.Model(), modeltest.Logs{Readers: []io.Reader{strings.NewReader(log)}})
	require.NoError(t, err, want)
	got, err := modeltest.Validate(t.Context(), jobs.Model(), modeltest.Logs{Readers: []io.Reader{strings.NewReader(saved)}})
	require.NoError(t, err, got)
	require.Equal(t, want, got)
}
