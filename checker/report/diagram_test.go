package report_test

import (
	"bytes"
	"encoding/xml"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/internal/sample"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

var update = flag.Bool("update", false, "rewrite the golden files in testdata")

// golden compares got with a file in testdata.
func golden(t *testing.T, name string, got []byte) {
	t.Helper()
	path := filepath.Join("testdata", name)
	if *update {
		require.NoError(t, os.WriteFile(path, got, 0o666))
	}
	want, err := os.ReadFile(path)
	require.NoError(t, err)
	if !bytes.Equal(want, got) {
		t.Errorf("%s differs from the new drawing: compare them, and run go test ./checker/report -run %s -update", path, t.Name())
	}
}

// walk returns a seeded random behaviour with the given number of steps.
func walk[S any](spec explore.Spec[S], steps int, seed uint64) []report.TraceStep {
	rnd := rand.New(rand.NewPCG(seed, 0))
	info := spec.Info()
	var state S
	pick := func(give func(*explore.Sink[S])) (next report.TraceStep, ok bool) {
		var list []string
		byText := map[string]report.TraceStep{}
		give(explore.NewSink[S](func(c explore.Successor) {
			after := *store.As[S](c.State)
			s := report.TraceStep{
				Process: c.Process, Actor: info.ProcessName(c.Process), Instance: c.Instance, Step: info.StepText(c.Process, c.Instance),
				Message: c.Detail.Message, Kept: c.Detail.Kept, Sends: c.Detail.Sends, Inner: c.Detail.Inner,
				Fields: spec.Describe(&after),
			}
			for i := range s.Inner {
				s.Inner[i].Actor = info.ProcessName(s.Inner[i].Process)
				if !s.Inner[i].Lost {
					s.Inner[i].Step = info.StepText(s.Inner[i].Process, s.Inner[i].Instance)
				}
			}
			text := fmt.Sprintf("%+v", s)
			s.State = after
			list, byText[text] = append(list, text), s
		}))
		if len(list) == 0 {
			return next, false
		}
		// Sort the steps, since the engine's order may change.
		slices.Sort(list)
		next = byText[list[rnd.IntN(len(list))]]
		state = next.State.(S)
		return next, true
	}
	first, _ := pick(spec.Init)
	trace := []report.TraceStep{{Process: -1, Step: "initial state", State: first.State, Fields: first.Fields}}
	for range steps {
		next, ok := pick(func(k *explore.Sink[S]) { spec.Next(&state, k) })
		if !ok {
			break
		}
		trace = append(trace, next)
	}
	return trace
}

func busyRelay() *sample.Relay {
	return &sample.Relay{Processes: 3, InFlight: 4, MaxSeq: 2, Budgets: [4]uint8{0, 2, 3, 3}}
}

// TestDiagramGolden draws a behaviour that ends in a loop, and in which messages cross, are lost and are
// duplicated.
func TestDiagramGolden(t *testing.T) {
	sys := busyRelay()
	loop := 9
	d := report.Behaviour{
		Title: "relay: counterexample to Answered, 24 steps", Legend: "ping A->B 1 is the first question of A to B",
		Processes: sys.Info().Processes, Trace: walk(explore.Interned(sys), 24, 5), Loop: &loop, Bad: true,
		Verdict: []string{"violates Answered: whoever asks is answered in the end"},
	}
	var svg, page bytes.Buffer
	require.NoError(t, d.WriteSVG(&svg))
	require.NoError(t, report.WritePage(&page, d.Title, []report.Behaviour{d}))
	golden(t, "relay.svg", svg.Bytes())
	golden(t, "relay.html", page.Bytes())
	golden(t, "relay.itf.json", []byte(itfOf(t, d)))

	// Exchange steps whose responses are lost.
	sys = &sample.Relay{Processes: 2, InFlight: 2, MaxSeq: 3, Immediate: true}
	d = report.Behaviour{Title: "relay: found in 12 steps", Processes: sys.Info().Processes, Trace: walk(explore.Flat(sys), 12, 3)}
	svg.Reset()
	require.NoError(t, d.WriteSVG(&svg))
	golden(t, "relay-exchanges.svg", svg.Bytes())

	// A specification without messages.
	d = report.Behaviour{Title: "grid", Trace: walk(newGrid(sample.Grid{Side: 3}), 4, 1)}
	svg.Reset()
	require.NoError(t, d.WriteSVG(&svg))
	golden(t, "grid.svg", svg.Bytes())
}

// For any behaviour, cards do not overlap, every arrow starts at its sender, everything is inside the picture, and
// the picture is valid XML.
func TestDiagramsAreLaidOut(t *testing.T) {
	systems := []*sample.Relay{
		busyRelay(),
		{Processes: 2, InFlight: 2, MaxSeq: 3, Immediate: true, Budgets: [4]uint8{0, 1, 0, 0}},
		{Processes: 3, InFlight: 6, MaxSeq: 3, Budgets: [4]uint8{0, 0, 9, 9}},
	}
	seeds := uint64(20)
	if testing.Short() {
		seeds = 3
	}
	for i, sys := range systems {
		for seed := range seeds {
			d := report.Behaviour{Title: "relay", Processes: sys.Info().Processes, Trace: walk(explore.Interned(sys), 40, seed), Verdict: []string{"the end"}}
			out := report.Draw(&d)
			require.Len(t, out.Steps, len(d.Trace)+1)
			var cards []report.DrawnCard
			arrows := 0
			for n, s := range out.Steps {
				assert.GreaterOrEqual(t, s.Height, 0)
				if n > 0 {
					before := out.Steps[n-1]
					require.GreaterOrEqual(t, s.Y, before.Y+before.Height, "step %d begins before the one before it ends", n)
				}
				for _, c := range s.Cards {
					assert.True(t, c.Y >= s.Y && c.Y+c.Height <= s.Y+s.Height, "system %d, seed %d, step %d: a card outside of its step", i, seed, n)
					assert.True(t, c.X >= 0 && c.X+c.Width <= out.Width, "a card outside of the picture")
					for _, line := range c.Lines {
						assert.LessOrEqual(t, line.X+report.TextWidth(line.Len()), c.X+c.Width+1, "text outside of its card: %s", line)
					}
					cards = append(cards, c)
				}
				arrows += len(s.Arrows)
				for _, a := range append(s.Arrows, out.End...) {
					if strings.HasSuffix(a.Label, " 7") {
						continue // in flight initially, with an unknown sender
					}
					assert.Contains(t, a.Path, "V", "system %d, seed %d, step %d: nobody sent %s", i, seed, n, a.Label)
					assert.GreaterOrEqual(t, a.LabelX, 0)
				}
				if t.Failed() {
					return
				}
			}
			for x := range cards {
				for y := range x {
					a, b := cards[x], cards[y]
					apart := a.X >= b.X+b.Width || b.X >= a.X+a.Width || a.Y >= b.Y+b.Height || b.Y >= a.Y+a.Height
					require.True(t, apart, "system %d, seed %d: cards cover each other", i, seed)
				}
			}
			taken := 0
			for _, s := range d.Trace {
				if s.Message != "" {
					taken++
				}
				for _, in := range s.Inner {
					if in.Message != "" {
						taken++
					}
				}
			}
			require.Equal(t, taken, arrows, "an arrow for each message taken")
			var svg, again bytes.Buffer
			require.NoError(t, d.WriteSVG(&svg))
			require.NoError(t, d.WriteSVG(&again))
			require.Equal(t, svg.String(), again.String())
			for x := xml.NewDecoder(&svg); ; {
				_, err := x.Token()
				if err == io.EOF {
					break
				}
				require.NoError(t, err)
			}
		}
	}
}

// A process that the specification does not name still gets a lifeline.
func TestDiagramsNumberProcesses(t *testing.T) {
	value := func(v string) []contract.Field { return []contract.Field{{Path: "counter.value", Value: v}} }
	d := report.Behaviour{Title: "counter", Trace: []report.TraceStep{{Process: -1, Fields: value("0")}, {Process: 1, Step: "Write", Fields: value("1")}}}
	var svg bytes.Buffer
	require.NoError(t, d.WriteSVG(&svg))
	assert.Regexp(t, `(?s)class="name".*>0</text>.*class="name".*>1</text>.*global state`, svg.String())
	assert.Empty(t, d.Processes)
}

// Text from a specification is escaped.
func TestDiagramsEscape(t *testing.T) {
	evil := `</script><script>alert("x")</script>&`
	d := report.Behaviour{
		Title: evil, Legend: evil, Verdict: []string{evil}, Processes: []string{evil},
		Trace: []report.TraceStep{{Process: -1, Step: evil, Fields: []contract.Field{{Path: evil, Value: evil}}}, {Step: evil, Message: evil, Sends: []report.Sent{{Message: evil, To: 0}}, Fields: []contract.Field{{Path: evil, Value: "b"}, {Path: "<x>", Value: evil}}}},
	}
	var svg, page bytes.Buffer
	require.NoError(t, d.WriteSVG(&svg))
	require.NoError(t, report.WritePage(&page, evil, []report.Behaviour{d}))
	assert.NotContains(t, svg.String(), "<script")
	assert.Equal(t, 2, strings.Count(page.String(), "<script"), "the states and the program, and none of the text")
	assert.Equal(t, 2, strings.Count(page.String(), "</script"))
	for _, out := range []string{svg.String(), page.String()} {
		assert.NotRegexp(t, `(src|href)=|url\(|@import`, out, "nothing is loaded")
	}
}
