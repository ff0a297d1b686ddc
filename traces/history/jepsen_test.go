package history

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/linear"
)

// jepsenKeys is a history of two keyed registers, in the format of jepsen.independent.
const jepsenKeys = `; two keys
#jepsen.history.Op{:index 0, :time 1, :type :invoke, :process 0, :f :write, :value [:x 1]}
#jepsen.history.Op{:index 1, :time 2, :type :ok, :process 0, :f :write, :value [:x 1]}
#jepsen.history.Op{:index 2, :time 3, :type :info, :process :nemesis, :f :kill, :value ["n1"]}
#jepsen.history.Op{:index 3, :time 4, :type :invoke, :process 1, :f :cas, :value [:x [1 2]]}
#jepsen.history.Op{:index 4, :time 5, :type :info, :process 1, :f :cas, :value [:x [1 2]], :error :timeout}
#jepsen.history.Op{:index 5, :time 6, :type :info, :process :nemesis, :f :kill, :value {"n1" :killed}}
#jepsen.history.Op{:index 6, :time 7, :type :invoke, :process 0, :f :read, :value ["y" nil]}
#jepsen.history.Op{:index 7, :time 8, :type :ok, :process 0, :f :read, :value ["y" nil]}
#jepsen.history.Op{:index 8, :time 9, :type :invoke, :process 0, :f :read, :value [:x nil]}
#jepsen.history.Op{:index 9, :time 9, :type :ok, :process 0, :f :read, :value [:x 2]}
`

// entries returns a history of sequential operations. Each argument is the type, function and value of one entry.
func entries(list ...string) string {
	var b strings.Builder
	for i, text := range list {
		kind, rest, _ := strings.Cut(text, " ")
		f, value, _ := strings.Cut(rest, " ")
		b.WriteString("{:process " + string(rune('0'+i/2)) + " :type :" + kind + " :f :" + f + " :value " + value + "}\n")
	}
	return b.String()
}

func TestJepsen(t *testing.T) {
	// A write of 1, followed by the given entries.
	after := func(list ...string) string {
		return entries(append([]string{"invoke write 1", "ok write 1"}, list...)...)
	}
	for name, c := range map[string]struct {
		text  string
		wrong int // index of the non-linearizable operation, or -1
	}{
		"keys":                       {jepsenKeys, -1},
		"a stale read of a key":      {strings.Replace(jepsenKeys, "[:x 2]}", "[:x 3]}", 1), 3},
		"a list":                     {"(" + after("invoke read nil", "ok read 1") + ")", -1},
		"nothing at first":           {entries("invoke read nil", "ok read nil", "invoke cas [nil 1]", "ok cas [nil 1]", "invoke read nil", "ok read 1"), -1},
		"a lost write":               {after("invoke read nil", "ok read nil"), 1},
		"a text is no number":        {after("invoke read nil", `ok read "1"`), 1},
		"a write of nil":             {after("invoke write nil", "ok write nil", "invoke read nil", "ok read nil"), -1},
		"a set that timed out":       {after("invoke cas [1 2]", "info cas [1 2]", "invoke read nil", "ok read 2"), -1},
		"a set that failed":          {after("invoke cas [1 2]", "fail cas [1 2]", "invoke read nil", "ok read 2"), 2},
		"a set from another value":   {after("invoke cas [3 2]", "ok cas [3 2]"), 1},
		"an answer that never came":  {after("invoke read nil", "ok read 1", "invoke write 2"), -1},
		"a register of pairs":        {entries("invoke write [1 2]", "ok write [1 2]", "invoke read nil", "ok read [1 2]"), -1},
		"a lock":                     {entries("invoke acquire nil", "ok acquire nil", "invoke release nil", "ok release nil", "invoke acquire nil", "ok acquire nil"), -1},
		"a lock that two have":       {entries("invoke acquire nil", "ok acquire nil", "invoke acquire nil", "ok acquire nil"), 1},
		"a lock, released by nobody": {entries("invoke release nil", "ok release nil"), 0},
	} {
		t.Run(name, func(t *testing.T) {
			h, err := ReadObjects(strings.NewReader(c.text), "history.edn")
			require.NoError(t, err)
			res, err := h.Check(linear.Limits{}, "")
			require.NoError(t, err)
			if c.wrong < 0 {
				require.Equal(t, linear.Linearizable, res.Verdict, res.Violation)
				return
			}
			require.Equal(t, linear.NotLinearizable, res.Verdict)
			require.Equal(t, c.wrong, res.Violation.Later, res.Violation.Text)
		})
	}
	// Check the same history in the format of history.txt and of Jepsen's log.
	for _, logger := range []string{"", "INFO  jepsen.util - ", "    "} {
		text := "0\t:invoke\t:write\t1\n0\t:ok\t:write\t1\n1\t:invoke\t:cas\t[1 2]\n1\t:info\t:cas\t:timed-out\t:timeout\n:nemesis\t:info\t:start\tnil\n0\t:invoke\t:read\tnil\n0\t:ok\t:read\t2\n"
		h, err := ReadObjects(strings.NewReader(logger+strings.ReplaceAll(strings.TrimSpace(text), "\n", "\n"+logger)+"\n"), "history.txt")
		require.NoError(t, err)
		require.Len(t, h.Ops, 3)
		require.Equal(t, &linear.KeyValueOp{Kind: linear.CompareAndSet, Old: "1", Value: "2"}, h.Ops[1].Input)
		require.Len(t, h.Marks, 1)
		res, err := h.Check(linear.Limits{}, "")
		require.NoError(t, err)
		require.Equal(t, linear.Linearizable, res.Verdict)
	}
	h, err := ReadObjects(strings.NewReader(jepsenKeys), "history.edn")
	require.NoError(t, err)
	require.Equal(t, []Mark{{What: ":kill", From: 2, To: 5, Note: `["n1"]`}}, h.Marks)
	h.Initial = "7"
	res, err := h.Check(linear.Limits{}, "")
	require.NoError(t, err)
	require.Equal(t, linear.NotLinearizable, res.Verdict, "y is not there, and was")
}

func TestJepsenFaults(t *testing.T) {
	for text, want := range map[string]string{
		"{:a 1}":                 "f:1: byte 0: want a Jepsen operation",
		"0\t:invoke\t:read":      "f:1: byte 0: :value: the field is missing",
		"0\t:invoke\t:write\t[1": "f:1: byte 0: :value: unexpected end of file in the form",
		"0\t:invoke\t:read\tnil\n0\t:gone\t:read\tnil":     "f:2: byte 20: want process, type, function and value",
		"0\t:invoke\t:read\tnil\nINFO w - 0\tok\t:read\t1": "want process, type, function and value",
		"; no more": "the history has no client operations",
		entries("invoke read [[:r 1 nil] [:r 2 nil]]"):                             "f:1: byte 0: :read [[:r 1 nil] [:r 2 nil]] is a transaction",
		entries("invoke txn [[:r 1 2]]"):                                           "f:1: byte 0: :f :txn: want :read, :write or :cas",
		entries("ok read 1"):                                                       "process 0 completes an operation that it has not invoked",
		entries("invoke read nil", "invoke read nil"):                              "f:2: byte 47: process 0 invokes an operation before its operation at index 0 has completed",
		entries("invoke read nil", "done read nil"):                                ":type :done: want :invoke, :ok, :fail or :info",
		entries("invoke cas [1 nil]"):                                              "a new value that is not nil",
		entries("invoke read [1 nil]", "ok read [1 1]", "invoke write 2"):          ":write 2: some operations have a key, as in [k v], and others have none: see line 1",
		strings.Replace(entries("invoke read nil"), "process 0", "process 1.5", 1): ":process 1.5: want a number",
		entries("invoke read nil") + "{:type":                                      "f:2: byte 47: unexpected end of file in the form",
	} {
		_, err := ReadObjects(strings.NewReader(text), "f")
		require.ErrorContains(t, err, want, text)
	}
}

func TestUneditedJepsenLog(t *testing.T) {
	const noise = "java.io.IOException: refused\n\tat java.net.Socket.connect(Socket.java:1)\n4096\t/var/lib\n"
	for _, logger := range []string{
		"INFO [2024-03-01 10:00:01,000] jepsen worker 0 - jepsen.util ",
		"2024-03-01 10:00:01,000{GMT}\tINFO\t[jepsen worker 0] jepsen.util: ",
		"[10:00:01] ",
	} {
		log := logger + "Running test:\n" + strings.Repeat(" :option false\n", 10_000) + noise +
			logger + "0\t:invoke\t:write\t1\n" + noise + logger + "0\t:ok\t:write\t1\n"
		for _, text := range []string{log, "\ufeff" + strings.ReplaceAll(log, "\n", "\r\n")} {
			h, err := ReadObjects(strings.NewReader(text), "jepsen.log")
			require.NoError(t, err, logger)
			require.Len(t, h.Ops, 1)
			require.Equal(t, linear.Known, h.Ops[0].Outcome)
		}
	}
}

// calls returns a history of sequential operations of one process. Each has the fields of its invocation and, after "=>", those
// of its completion, if they differ.
func calls(list ...string) string {
	var b strings.Builder
	for _, text := range list {
		invocation, completion, differs := strings.Cut(text, " => ")
		if !differs {
			completion = invocation
		}
		b.WriteString("{:process 0 :type :invoke " + invocation + "}\n{:process 0 :type :ok " + completion + "}\n")
	}
	return b.String()
}

func TestJepsenKeyField(t *testing.T) {
	writes := []string{`:f :write :key "a" :value 1`, `:f :write :key "a" :value 2 :node "n1"`, `:f :write :key "b" :value 1`}
	for text, want := range map[string]linear.Verdict{
		calls(append(writes, `:f :read :key "a" => :f :read :key "a" :value 2`)...):        linear.Linearizable,
		calls(append(writes, `:f :read :key "a" => :f :read :value 1`)...):                 linear.NotLinearizable,
		calls(`:f :write :key 1 :value [2 3]`, `:f :read :key 1 => :f :read :value [2 3]`): linear.Linearizable,
		calls(`:f :acquire :key 1`, `:f :acquire :key 2`):                                  linear.Linearizable,
		calls(`:f :acquire :key 1`, `:f :acquire :key 1`):                                  linear.NotLinearizable,
	} {
		h, err := ReadObjects(strings.NewReader(text), "f")
		require.NoError(t, err, text)
		res, err := h.Check(linear.Limits{}, "")
		require.NoError(t, err)
		require.Equal(t, want, res.Verdict, text)
	}
}

func TestJepsenIgnoresNoMeaning(t *testing.T) {
	for text, want := range map[string]string{
		calls(`:f :write :value [0 [nil 3]] => :f :write :value [0 [1 3]]`): ":value [0 [nil 3]], but completes with [0 [1 3]]",
		calls(`:f :cas :value [1 2] => :f :cas :value false`):               "but completes with false",
		calls(`:f :read => :f :write :value 1`):                             "the :f :read, but completes with :write",
		calls(`:f :read :key 1 => :f :read :key 2`):                         "the :key 1, but completes with 2",
		calls(`:f :read => :f :read :key 2`):                                "the :key nil, but completes with 2",
		calls(`:f :read :key 1`, `:f :read`):                                "some operations have the field :key",
		calls(`:f :read :value [1 nil] => :f :read :value [2 5]`):           "the :read of key 1 completes with the :value [2 5]",
		calls(`:f :read :value :x => :f :read :value 5`):                    "the :read is invoked with the :value :x",
		calls(`:f :write :register 2 :value 1`):                             "the field :register is unknown",
		calls(`:f :read => :f :read :value 1 :version 7`):                   "the field :version is unknown",
		calls(`:f :write :value 1 :value 2`):                                "the field :value occurs twice",
		calls(`:f :acquire :value "lock-1"`):                                `:acquire has the :value "lock-1"`,
		calls(`:f :acquire => :f :acquire :value {:fence 3}`):               "but completes with {:fence 3}",
		calls(`:f :acquire`, `:f :read`):                                    "earlier ones are of a lock",
		calls(`:f :read :index 5`, `:f :read :index 2`):                     ":index 2 follows :index 5",
		calls(`:f :read :time 50`, `:f :read :time 20`):                     "completes at :time 20",
		calls(`:f :read`) + `{:process "c1" :type :invoke :f :write}`:       `:process "c1": want a number`,
		calls(`:f :read`) + `{:type :invoke :f :write}`:                     ":process nil: want a number",
	} {
		_, err := ReadObjects(strings.NewReader(text), "f")
		require.ErrorContains(t, err, want, text)
	}
	for _, text := range []string{`[{"process":1,"type":"invoke","f":"read"}]`, "[\n  {\n", `{"type":"invoke","f":"read"}`} {
		_, err := Read(strings.NewReader(text+"\n"), "f")
		require.ErrorContains(t, err, "a Jepsen history in JSON", text)
		require.NotContains(t, err.Error(), "history.txt", "that file lacks the field :key")
	}
	_, err := Read(strings.NewReader("[\n"), "f")
	require.ErrorContains(t, err, "want one object on each line", "a list need not be Jepsen's")
}
