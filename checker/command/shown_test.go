package command

import (
	"bytes"
	"encoding/json"
	"fmt"
	"html"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/model"
	"github.com/quorate/quorate/checker/model/modeltest"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/internal/shared/chromium"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

type rpc struct {
	Kind      string
	Term      int
	Candidate model.Actor
	Granted   bool
	Entries   []string
	Index     int
}

type voter struct {
	Role       string
	VotedFor   model.Actor
	Log        []string
	MatchIndex [5]int
}

type voters struct {
	Nodes   [5]voter `model:"by=Actor"`
	Wire    model.Network[rpc]
	Crashes int
}

// fiveVoters begins with a ping from n4 to n0, which then wins term 0 and appends an entry. So the term, the candidate
// and the index are zero in every message.
func fiveVoters(wire model.Network[rpc]) *model.Model[voters] {
	s := voters{Wire: wire}
	for i := range s.Nodes {
		s.Nodes[i] = voter{Role: "follower", VotedFor: model.Nobody}
	}
	s.Wire.Send(4, 0, rpc{Kind: "ping"})
	m := model.New("five", s)
	a := model.NewActors(m, func(s *voters) []voter { return s.Nodes[:] }, func(s *voters) *model.Network[rpc] { return &s.Wire })
	a.Receive("Receive", func(n *voter, e model.Envelope[rpc], out *model.Outbox[rpc]) bool {
		switch b := e.Body; {
		case b.Kind == "ping" && n.Role == "follower":
			n.Role = "candidate"
			out.Send(2, rpc{Kind: "vote", Candidate: out.Self})
			out.Send(3, rpc{Kind: "probe"})
		case b.Kind == "vote" && b.Term >= 0 && n.VotedFor == model.Nobody:
			n.VotedFor = b.Candidate
			out.SendAnonymously(e.From, rpc{Kind: "reply", Granted: true})
		case b.Kind == "reply" && b.Granted && n.Role == "candidate":
			n.Role = "leader"
			out.Broadcast(rpc{Kind: "append", Entries: []string{"<b>x</b>"}})
		case b.Kind == "append":
			n.Log = b.Entries[b.Index:] // Another index panics or changes the log.
		default:
			return false
		}
		return true
	})
	m.Invariant("ProbesHaveATerm", func(s *voters) bool {
		for e := range s.Wire.All() {
			if e.Body.Kind == "probe" && e.Body.Term == 0 && len(s.Nodes[4].Log) > 0 {
				return false
			}
		}
		return true
	})
	return m
}

func violation(t *testing.T, m *model.Model[voters]) *checker.Result {
	r, err := m.Check(checker.Options{Workers: 1})
	require.ErrorContains(t, err, "violates ProbesHaveATerm")
	return r.Safety
}

func TestMessagesShowTheFieldsThatTheirKindUses(t *testing.T) {
	for _, wire := range []model.Network[rpc]{{}, {Lossy: true}, {Duplicating: true}, {FIFO: true, Duplicating: true}} {
		r := violation(t, fiveVoters(wire))
		var text, page bytes.Buffer
		require.NoError(t, r.WriteText(&text))
		require.NoError(t, report.WritePage(&page, "five", r.Behaviours("")))
		for _, want := range []string{
			"{kind: ping}",
			"{kind: vote, term: 0, candidate: n0}", // the handler reads both
			"{kind: reply, granted: true}",
			`{kind: append, entries: ["<b>x</b>"], index: 0}`,
			"{kind: probe, term: 0}", // only the invariant reads it
		} {
			assert.Contains(t, text.String(), want, wire)
			assert.Contains(t, html.UnescapeString(page.String()), want, wire)
		}
		assert.NotContains(t, text.String()+page.String(), "granted: false", wire)
		assert.NotContains(t, page.String(), "<b>")
		encoded, err := json.Marshal(r)
		require.NoError(t, err)
		assert.Contains(t, string(encoded), "{kind: ping, term: 0, candidate: n0, granted: false, entries: [], index: 0}")
	}
}

func TestScenarioTakesStepsAsReportsPrintThem(t *testing.T) {
	s := modeltest.Scenario(t, fiveVoters(model.Network[rpc]{}),
		"!Receive(n4 to n0: {kind: pin})", "!Receive(n4 to n0: {})", "!Receive(n4 to n0: {kind: ping, term: 1})",
		"Receive(n4 to n0: {kind: ping})",
		"Receive(n0 to n2: {kind: vote, term: 0, candidate: n0, granted: false, entries: [], index: 0})",
		"!Receive(n-1 to n0: {kind: reply})", "Receive(n-1 to n0: {kind: reply, granted: true})")
	assert.Equal(t, "leader", s.Nodes[0].Role)
}

// Each arrow starts at its sender's card, also that of an initial message and that of an anonymous one.
func TestArrowsStartAtTheirSenders(t *testing.T) {
	var svg bytes.Buffer
	require.NoError(t, violation(t, fiveVoters(model.Network[rpc]{})).Behaviours("")[0].WriteSVG(&svg))
	x := func(pattern string) float64 {
		match := regexp.MustCompile(pattern).FindStringSubmatch(svg.String())
		require.NotNil(t, match, pattern)
		n, err := strconv.Atoi(match[1])
		require.NoError(t, err)
		return float64(n)
	}
	lifeline := func(node int) float64 { return x(fmt.Sprintf(`<text x="(\d+)"[^>]*>n%d<`, node)) }
	card := x(`class="card initial" x="\d+" y="\d+" width="(\d+)"`)
	for kind, sender := range map[string]int{"ping": 4, "reply": 2} {
		assert.InDelta(t, lifeline(sender)-card/2, x(`d="M(\d+) [^"]*"/>\n<text class="label"[^>]*>\{kind: `+kind), 1, kind)
	}
	assert.NotContains(t, svg.String(), ">environment<")
	assert.NotContains(t, svg.String(), ">wire <", "the arrows show the network")
}

func TestHide(t *testing.T) {
	run := func(args ...string) (stdout, stderr string) {
		var out, errs bytes.Buffer
		cmd := (&Program{Name: "five", Modules: []*module.Module{fiveVoters(model.Network[rpc]{}).Module()}}).check()
		cmd.SetOut(&out)
		cmd.SetErr(&errs)
		cmd.SetArgs(append(args, "--model=five", "--workers=1", "--hide=MatchIndex,n1.role,n3,wire,crashs"))
		require.Error(t, cmd.ExecuteContext(t.Context()))
		return out.String(), errs.String()
	}
	for _, format := range []string{"--format=text", "--details", "--format=svg", "--format=html"} {
		out, errs := run(format)
		for _, hidden := range []string{"matchIndex", "n1: role", "n3: role", "wire"} {
			assert.NotContains(t, out, hidden, format)
		}
		for _, kept := range []string{"n1: votedFor", "n2: role", "crashes", "{kind: ping}"} {
			assert.Contains(t, out, kept, format)
		}
		assert.Regexp(t, `^[^\n]*-hide: unknown variable "crashs", did you mean "crashes"[^\n]*\n(Error|$)`, errs)
	}
	for _, format := range []string{"--format=json", "--format=itf"} {
		out, _ := run(format)
		assert.Contains(t, out, "matchIndex", format)
	}
}

func votersExplorer(t *testing.T) *explorer {
	runnable, err := fiveVoters(model.Network[rpc]{Lossy: true}).Module().Models[0].New(module.Variant{})
	require.NoError(t, err)
	return &explorer{model: runnable, hide: []string{"crashes"}}
}

func TestExplorerGoesToTheViolation(t *testing.T) {
	get := func(e *explorer, path string) *httptest.ResponseRecorder {
		w := httptest.NewRecorder()
		e.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "http://localhost:1"+path, nil))
		return w
	}
	e := votersExplorer(t)
	assert.Contains(t, get(e, "/").Body.String(), `href="violation"`)
	path := get(e, "/violation").Header().Get("Location")
	page := get(e, path).Body.String()
	assert.Contains(t, page, "Violates ProbesHaveATerm")
	assert.Contains(t, page, ">environment: Lose(n0 to n3: {kind: probe, term: 0})<")
	assert.Contains(t, path, "granted%3A+false", "an address does not depend on which fields are shown")
	diagram := get(e, "/diagram"+path[1:]).Body.String()
	assert.Contains(t, diagram, "violates ProbesHaveATerm")
	assert.NotContains(t, diagram, "crashes")

	m := model.New("bit", false)
	m.Action("Flip", func(b *bool) bool { *b = !*b; return true })
	safe, err := m.Module().Models[0].New(module.Variant{})
	require.NoError(t, err)
	assert.Contains(t, get(&explorer{model: safe}, "/violation").Body.String(), "none of the 2 states violates")
}

func TestFiveNodesFitInABrowser(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	var page bytes.Buffer
	require.NoError(t, report.WritePage(&page, "five", violation(t, fiveVoters(model.Network[rpc]{})).Behaviours("")))
	mux := http.NewServeMux()
	mux.Handle("/", votersExplorer(t))
	mux.HandleFunc("/page", func(w http.ResponseWriter, _ *http.Request) { w.Write(page.Bytes()) })
	mux.HandleFunc("/favicon.ico", func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc("/fit", func(w http.ResponseWriter, r *http.Request) { http.ServeFile(w, r, "testdata/fit.html") })
	server := httptest.NewServer(mux)
	defer server.Close()
	const want = ", at 4/4, step in sight true, nodes 5, full size true, scrolls sideways false, markup 0\n"
	assert.Equal(t, "/page"+want+"/violation"+want, chromium.Run(t, server.URL+"/fit"))
}
