package modeltest_test

import (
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

func readersOf(logs ...string) (readers []io.Reader) {
	for _, log := range logs {
		readers = append(readers, strings.NewReader(log))
	}
	return readers
}

func eventAt(second int, action, attributes string) string {
	return fmt.Sprintf(`{"time":"2026-01-01T00:00:%02dZ","msg":%q%s}`+"\n", second, action, attributes)
}

// Four logs have 500 events each in one second, which are too many to merge in every way.
func TestManyEqualTimes(t *testing.T) {
	type state struct {
		Busy [4]bool `model:"by=Actor"`
	}
	for name, row := range map[string]struct {
		slots int
		last  string // a further event of the first log
		want  string
	}{
		"independent workers":    {4, "", "accepted: 2000 events"},
		"one stops twice":        {4, eventAt(0, "Stop", `,"actor":0`), "rejected"},
		"one logs a wrong value": {4, eventAt(0, "Start", `,"actor":0,"g":{"busy":false,"request":"r"}`), "rejected"},
		"they share three slots": {3, "", "equal times leave the order open, first at log1:1 and log2:1"},
	} {
		m, all := model.New("workers", state{}), model.Range[model.Actor](4)
		model.Action(m, "Start", all, func(s *state, a model.Actor) bool { s.Busy[a] = !s.Busy[a]; return s.Busy[a] })
		model.Action(m, "Stop", all, func(s *state, a model.Actor) bool { s.Busy[a] = !s.Busy[a]; return !s.Busy[a] })
		m.Invariant("Slots", func(s *state) bool { return row.slots == 4 || slices.Contains(s.Busy[:], false) })
		logs := make([]string, len(all))
		for actor := range logs {
			for i := range 500 {
				attributes := fmt.Sprintf(`,"actor":%d,"g":{"busy":%t,"request":"r%d"}`, actor, i%2 == 0, i)
				logs[actor] += eventAt(0, []string{"Start", "Stop"}[i%2], attributes)
			}
		}
		logs[0] += row.last
		text, _ := modeltest.Validate(t.Context(), m, modeltest.Logs{Readers: readersOf(logs...), MaxCandidates: 2000})
		require.Contains(t, text, row.want, name)
	}
}

// On random tables of transitions, the logs are accepted if every merge fits, and rejected if none does. Action 0 may be hidden.
func TestEqualTimesAgainstAllMerges(t *testing.T) {
	type event struct{ action, state, second int } // A state of -1 is not logged.
	const states, actions = 4, 4
	counts := map[error]int{}
	for seed := range uint64(1500) {
		r, m := rand.New(rand.NewPCG(seed, 1)), model.New("table", 0)
		var table [actions][states]int // A successor of states is disabled.
		for action := range table {
			shift, noise := r.IntN(states), r.IntN(2) // Shifts commute.
			for from := range states {
				if table[action][from] = (from + shift) % states; r.IntN(4) < noise {
					table[action][from] = r.IntN(states + 1)
				}
			}
			m.Action(fmt.Sprint("A", action), func(s *int) bool { *s = table[action][*s]; return *s < states })
		}
		options := modeltest.Logs{}
		if r.IntN(3) == 0 {
			options.Hidden = []string{"A0"}
		}
		logs := make([][]event, 2+r.IntN(2))
		for i := range logs {
			text, second := "", 0
			for range 1 + r.IntN(3) {
				second += r.IntN(4) / 3
				e, attributes := event{1 + r.IntN(actions-1), -1, second}, ""
				if r.IntN(6) == 0 {
					e.state = r.IntN(states)
					attributes = fmt.Sprint(`,"state":`, e.state)
				}
				logs[i], text = append(logs[i], e), text+eventAt(second, fmt.Sprint("A", e.action), attributes)
			}
			options.Readers = append(options.Readers, strings.NewReader(text))
		}

		someFit, someFail := false, false
		var merge func(possible [states + 1]bool, logs [][]event)
		merge = func(possible [states + 1]bool, logs [][]event) {
			for i := 0; options.Hidden != nil && i < states*states; i++ {
				possible[table[0][i%states]] = possible[table[0][i%states]] || possible[i%states]
			}
			logs = slices.DeleteFunc(slices.Clone(logs), func(log []event) bool { return len(log) == 0 })
			if fits := slices.Contains(possible[:states], true); !fits || len(logs) == 0 {
				someFit, someFail = someFit || fits, someFail || !fits
				return
			}
			for i, log := range logs {
				if slices.ContainsFunc(logs, func(other []event) bool { return other[0].second < log[0].second }) {
					continue
				}
				var next [states + 1]bool
				for from, to := range table[log[0].action] {
					next[to] = next[to] || possible[from] && (log[0].state < 0 || log[0].state == to)
				}
				logs[i] = log[1:]
				merge(next, logs)
				logs[i] = log
			}
		}
		merge([states + 1]bool{true}, logs)

		var want error
		if !someFit {
			want = modeltest.ErrRejected
		} else if someFail {
			want = modeltest.ErrNoVerdict
		}
		text, err := modeltest.Validate(t.Context(), m, options)
		require.Equal(t, want, err, "seed %d: %s", seed, text)
		counts[want]++
	}
	for _, verdict := range []error{nil, modeltest.ErrRejected, modeltest.ErrNoVerdict} {
		require.Greater(t, counts[verdict], 100, verdict)
	}
}

// Two pushes fit into the array, but the test of whether pushes commute may try more.
func TestEqualTimesStayWithinTheModel(t *testing.T) {
	type state struct {
		Items [2]bool
		Size  int
	}
	m := model.New("stack", state{})
	m.Action("Push", func(s *state) bool { s.Items[s.Size] = true; s.Size++; return true })
	m.Action("Look", func(*state) bool { return true })
	logs := readersOf(strings.Repeat(eventAt(0, "Push", ""), 2), strings.Repeat(eventAt(0, "Look", ""), 5))
	modeltest.Conform(t, m, modeltest.Logs{Readers: logs})
}
