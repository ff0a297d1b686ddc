package modeltest_test

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/model"
	"github.com/quorate/quorate/checker/model/modeltest"
)

// slots is the state of a pool: which items are in use.
type slots = [2]bool

type run = modeltest.Run[slots]

func poolModel() *model.Model[slots] {
	m, items := model.New("pool", slots{}), model.Range[int](2)
	model.Action(m, "Get", items, func(s *slots, i int) bool { s[i] = !s[i]; return s[i] })
	model.Action(m, "Put", items, func(s *slots, i int) bool { s[i] = !s[i]; return !s[i] })
	return m
}

// connect adds a correct pool.
func connect(r *run) *slots {
	used := new(slots)
	r.On("Get", func(i int) { used[i] = true })
	r.On("Put", func(i int) error {
		if !used[i] {
			return errors.New("not in use")
		}
		used[i] = false
		return nil
	})
	modeltest.Compare(r, "used", func(s *slots) slots { return *s }, func() slots { return *used })
	return used
}

func TestDriveWith(t *testing.T) {
	refused, chosen := modeltest.Options{Refused: []string{"Put"}}, modeltest.Options{Chosen: []string{"Get"}}
	release := make(chan struct{})
	defer close(release)
	for _, c := range []struct {
		options modeltest.Options
		change  func(t testing.TB, r *run, used *slots)
		want    string
	}{
		{refused, func(testing.TB, *run, *slots) {}, ""},
		{refused, func(_ testing.TB, r *run, used *slots) {
			r.On("Put", func(i int) error { used[i] = false; return nil })
		}, "1  !Put(0)\n\nthe implementation accepts Put(0)"},
		{chosen, func(_ testing.TB, r *run, used *slots) {
			r.On("Get", func() int {
				i := 1
				if used[1] {
					i = 0
				}
				used[i] = true
				return i
			})
		}, ""},
		{chosen, func(_ testing.TB, r *run, used *slots) {
			r.On("Get", func() int { used[1] = true; return 1 })
		}, "Get chooses 1, which the model does not allow"},
		{modeltest.Options{}, func(_ testing.TB, r *run, used *slots) {
			r.On("Get", func(i int) bool { used[i] = true; return false })
			r.Returns("Get", func(before, _ *slots, i int) bool { return before[1-i] })
		}, "Get returns false, but the model has true"},
		{modeltest.Options{}, func(t testing.TB, r *run, _ *slots) {
			r.On("Put", func() { t.Fatal("broken") })
		}, "ended the test with t.Fatal"},
		{modeltest.Options{Timeout: 100 * time.Millisecond}, func(_ testing.TB, r *run, _ *slots) {
			r.On("Put", func() { <-release })
		}, "hang: the last step"},
		{modeltest.Options{}, func(_ testing.TB, r *run, used *slots) { // Only a pair of edges shows this.
			last := -1
			r.On("Put", func(i int) {
				if used[i], last = false, -1; i == 1 && used[0] {
					last = 1
				}
			})
			r.On("Get", func(i int) { used[i], last = last != i, -1 })
		}, "after 4 steps"},
	} {
		text := failure(t, func(t testing.TB) {
			modeltest.DriveWith(t, poolModel(), func(r *run) { c.change(t, r, connect(r)) }, c.options)
		})
		require.Contains(t, text, c.want)
		require.Equal(t, c.want == "", text == "", text)
	}
}

func TestBubble(t *testing.T) {
	asynchronous := func(r *run) {
		used, requests := connect(r), make(chan int, 1)
		go func() { // It is still blocked at the end of each path.
			for i := range requests {
				time.Sleep(time.Hour)
				used[i] = true
			}
		}()
		r.On("Get", func(i int) { requests <- i; time.Sleep(time.Hour) })
	}
	modeltest.DriveWith(t, poolModel(), asynchronous, modeltest.Options{Bubble: true})
	text := failure(t, func(double testing.TB) {
		modeltest.DriveInBubble(t, double, poolModel(), func(r *run) { connect(r); r.On("Put", func() { <-make(chan int) }) })
	})
	require.Contains(t, text, "after 2 steps")
	require.Contains(t, text, "all goroutines are blocked")
	require.Contains(t, text, "modeltest.Options{Bubble: true, Refused: nil, Chosen: nil}")
}

func TestDriveMustTakeSteps(t *testing.T) {
	m := poolModel()
	m.Action("Never", func(*slots) bool { return false })
	setup := func(r *run) { connect(r); r.On("Never", func() {}) }
	require.Contains(t, failure(t, func(t testing.TB) { modeltest.DriveRandom(t, m, setup, modeltest.Random{Paths: 5}) }), "no path takes Never")
	stuck := model.New("stuck", slots{})
	stuck.Action("Never", func(*slots) bool { return false })
	require.Contains(t, failure(t, func(t testing.TB) { modeltest.Drive(t, stuck, setup) }), "has no step")
}
