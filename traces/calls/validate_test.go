package calls

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/designs/users"
)

// The leader commits record 7, refuses record 8, and is killed in the middle of a line. The follower applies and
// loads the same records.
const (
	leader = `{"v":1,"action":"Start"}
{"v":1,"action":"Apply","end":1,"epoch":1}
{"v":1,"action":"Lead","epoch":1}
{"v":1,"action":"Propose","records":[7]}
{"v":1,"action":"Apply","base":1,"end":2,"epoch":1,"records":[7]}
{"v":1,"action":"Committed","base":1,"epoch":1,"records":[7]}
{"v":1,"action":"Snapshot","end":2,"epoch":1}
{"v":1,"action":"Propose","records":[8]}
{"v":1,"action":"Failed","records":[8]}
{"v":1,"action":"Pro
{"v":1,"action":"Start"}
{"v":1,"action":"Load","end":2,"epoch":1}
{"v":1,"action":"Close"}
`
	follower = `{"v":1,"action":"Start"}
{"v":1,"action":"Apply","end":1,"epoch":1}
{"v":1,"action":"Apply","base":1,"end":2,"epoch":1,"records":[7]}
`
)

func validate(t *testing.T, old, new string) (*Result, error) {
	dir := t.TempDir()
	require.Contains(t, leader, old)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "calls-1.ndjson"), []byte(strings.Replace(leader, old, new, 1)), 0o644))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "calls-2.ndjson"), []byte("\ufeff"+strings.ReplaceAll(follower, "\n", "\r\n")), 0o644))
	paths, err := Find(dir)
	require.NoError(t, err)
	return Validate(paths)
}

func TestAccepts(t *testing.T) {
	r, err := validate(t, "", "")
	require.NoError(t, err)
	assert.Equal(t, &Result{Events: 15}, r)
}

func TestRejects(t *testing.T) {
	for _, c := range []struct{ old, new, property string }{
		{`"Committed","base":1`, `"Committed","base":2`, "CommittedIsTrue"},
		{`"Committed","base":1,"epoch":1`, `"Committed","base":1,"epoch":2`, "CommittedIsTrue"},
		{`"Failed","records":[8]`, `"Failed","records":[7]`, "FailedIsTrue"},
		{`"Lead","epoch":1`, `"Lead","epoch":2`, "LeaderCaughtUp"},
		{`"Apply","base":1,"end":2`, `"Apply","base":2,"end":3`, "StateIsReplay"},
		{`"end":2,"epoch":1,"records":[7]`, `"end":2,"epoch":1,"records":[9]`, "StateIsReplay"},
		{`"Snapshot","end":2`, `"Snapshot","end":1`, "StateIsReplay"},
		{`"Load","end":2,"epoch":1`, `"Load","end":2,"epoch":2`, "StateIsReplay"},
		{`"Close"}`, `"Close"}` + "\n" + `{"v":1,"action":"Lead","epoch":1}`, "QuietAfterShutdown"},
	} {
		r, err := validate(t, c.old, c.new)
		require.NoError(t, err)
		require.NotNil(t, r.Violation, c.new)
		assert.Equal(t, c.property, r.Violation.Property, c.new)
		assert.True(t, slices.ContainsFunc(users.Properties, func(p contract.Property) bool { return p.Name == c.property }))
	}
}

func TestMalformed(t *testing.T) {
	for _, c := range []struct{ old, new, want string }{
		{`"Lead","epoch":1}`, `"Le`, "calls-1.ndjson:3: byte 19: action: unexpected EOF"},
		{`"Lead"`, `"Follow"`, `unknown action "Follow"`},
		{`{"v":1`, `{"v":2`, "format version 2"},
		{`"Apply","end":1`, `"Apply","end":1000000000000`, "has 0 records"},
	} {
		_, err := validate(t, c.old, c.new)
		assert.ErrorContains(t, err, c.want)
	}
}
