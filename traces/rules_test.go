package traces_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/traces"
)

// Node 1 leads epoch 3, with records of the epochs 1, 1 and 3, of which none is committed yet. Node 2 has no trace, so it may
// send any fetch.
func leaderOfEpoch3() []string {
	vote := func(epoch, offset, lastEpoch int) []string {
		m := fmt.Sprintf(`"conn":{"from":1,"to":2,"inc":1,"n":1},"corr":%d,"kind":"Vote","epoch":%[1]d`, epoch)
		return []string{
			`"action":"BecomeCandidate"`,
			fmt.Sprintf(`"send":[{%s,"dir":"request","offset":%d,"lastEpoch":%d}]`, m, offset, lastEpoch),
			fmt.Sprintf(`"recv":{%s,"dir":"response","leader":-1,"granted":true}`, m),
			`"action":"BecomeLeader"`, `"action":"AppendLeaderChange"`,
		}
	}
	const flush = `"action":"Flush","durable":{"logEnd":%d}`
	events := append([]string{`"action":"Restart"`}, vote(1, 0, 0)...)
	events = append(events, `"action":"Append","args":{"count":1}`, fmt.Sprintf(flush, 2), `"action":"Resign"`, `"action":"BecomeCandidate"`)
	return append(append(events, vote(3, 2, 1)...), fmt.Sprintf(flush, 3))
}

// fetched returns an event in which node 1 handles a fetch.
func fetched(corr int, request, response string) string {
	m := fmt.Sprintf(`"conn":{"from":2,"to":1,"inc":1,"n":1},"corr":%d,"kind":"Fetch"`, corr)
	return fmt.Sprintf(`"action":"HandleFetchRequest","recv":{%s,"dir":"request",%s},"send":[{%[1]s,"dir":"response","epoch":3,"leader":1,%[3]s}]`,
		m, request, response)
}

func TestRejectionNamesTheRuleOfAFetch(t *testing.T) {
	const (
		last      = `"offset":2,"records":[[3,"LeaderChange",1]]`
		behind    = `"epoch":3,"offset":2,"lastEpoch":1`
		otherTail = `"epoch":3,"offset":2,"lastEpoch":2`
		atEnd     = `"epoch":3,"offset":3,"lastEpoch":3`
	)
	snapshot := []string{
		fetched(1, atEnd, `"hw":3`),
		`"action":"TakeSnapshot","args":{"snapshot":[3,3]}`, `"action":"AdvanceLogStart","args":{"snapshot":[3,3]}`,
	}
	for name, c := range map[string]struct {
		before               []string
		request              string
		right, wrong, reason string
	}{
		"records after another record": {nil, otherTail, `"hw":-1,"diverging":{"epoch":1,"endOffset":2}`, `"hw":-1,` + last,
			"diverges from the leader's log"},
		"the follower's epoch": {nil, otherTail, `"hw":-1,"diverging":{"epoch":1,"endOffset":2}`, `"hw":-1,"diverging":{"epoch":2,"endOffset":2}`,
			"latest epoch up to 2 and its end: epoch 1, which ends at offset 2"},
		"a needless divergence":  {nil, behind, `"hw":-1,` + last, `"hw":-1,"diverging":{"epoch":1,"endOffset":2}`, "matches the leader's log"},
		"no records":             {nil, behind, `"hw":-1,` + last, `"hw":-1`, "one or more of its records"},
		"records beyond the end": {nil, atEnd, `"hw":3`, `"hw":3,"offset":3,"records":[[3,"Data",1]]`, "matches the end"},
		"an older epoch":         {nil, `"epoch":2,"offset":2,"lastEpoch":1`, `"hw":-1,"error":74`, `"hw":-1,` + last, "older epoch (2, the replica has 3)"},
		"a newer epoch":          {nil, `"epoch":4,"offset":2,"lastEpoch":1`, `"hw":-1,"error":75`, `"hw":-1,` + last, "must be refused with error 75"},
		"a resigned leader":      {[]string{`"action":"Resign"`}, behind, `"hw":-1,"error":6`, `"hw":-1,` + last, "not the leader (role Resigned)"},
		"a needless error":       {nil, behind, `"hw":-1,` + last, `"hw":-1,"error":6`, "without an error"},
		"an old epoch's commit": {nil, behind, `"hw":-1,` + last, `"hw":2,` + last,
			"a record of its own epoch (node 1 at 3, node 2 at 2; the epoch starts at 2)"},
		"a diverged fetch counts": {nil, `"epoch":3,"offset":3,"lastEpoch":1`, `"hw":-1,"diverging":{"epoch":1,"endOffset":2}`,
			`"hw":3,"diverging":{"epoch":1,"endOffset":2}`, "acknowledges nothing"},
		"deleted records": {snapshot, behind, `"hw":3,"snapshot":[3,3]`, `"hw":3,` + last, "must name the latest snapshot"},
	} {
		validate := func(response string) *traces.Rejection {
			files := map[string]string{"run.json": `{"voters":[1,2],"preVote":false,"unlogged":{"nodes":[2],"fields":["log","durable","digest"]}}`}
			for i, e := range append(append(leaderOfEpoch3(), c.before...), fetched(2, c.request, response)) {
				files["node-1.ndjson"] += fmt.Sprintf(`{"v":1,"node":{"id":1},"inc":1,"seq":%d,"step":1,%s}`+"\n", i+1, e)
			}
			return validateFiles(t, files).Rejection
		}
		if r := validate(c.right); r != nil {
			t.Fatal(name, r.Text())
		}
		r := validate(c.wrong)
		require.NotNil(t, r, name)
		assert.Contains(t, r.Why, c.reason, name)
		assert.NotEmpty(t, r.Differences, name)
	}
}
