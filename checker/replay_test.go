package checker_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/examples/lease"
)

func TestReplayHonoursActionsAndStuttering(t *testing.T) {
	const start = `{"lock":{"token":0}},`
	for _, c := range []struct {
		trace, flags string
		code         int
		want         string
	}{
		{`"states":[{"mbt::actionTaken":"init"},{"mbt::actionTaken":"acquire"},{"mbt::actionTaken":"Write"}]`, "", 0, "accepted, 2 steps"},
		{`"states":[{"mbt::actionTaken":"init"},{"mbt::actionTaken":"Write"}]`, "", 1, "rejected at state 1…action: the trace has Write, the model Acquire(token 1)"},
		{`"states":[` + start + `{"#meta":{"step":"Expire"},"lock":{"token":1}}]`, "", 1, "action: the trace has Expire"},
		{`"states":[` + start + `{"#meta":{"step":"Expire"},"lock":{"token":1}}]`, " -ignore-actions", 0, "accepted"},
		{`"states":[` + start + `{"#meta":{"step":"Acquire(token 2)"},"lock":{"token":1}}]`, "", 1, "the trace has Acquire(token 2), the model Acquire(token 1)"},
		{`"states":[` + start + `{"#meta":{"step":"Acquire","actor":"c2"},"lock":{"holder":"c1"}}]`, "", 1, "actor: the trace has c2, the model c1"},
		{`"states":[` + start + `{"#meta":{"step":"Grab"},"lock":{"token":1}}]`, "", 0, "no such action: Grab"},
		{`"states":[` + start + start + `{"lock":{"token":1}}]`, "", 0, "accepted, 2 steps…1 stuttering"},
		{`"states":[` + start + `{"#meta":{"step":"Acquire"},"lock":{"token":0}}]`, "", 1, "rejected at state 1"},
		{`"loop":0,"states":[{"lock":{"token":0}}]`, "", 0, "then a loop back to state 0"},
		{`"loop":0,"states":[` + start + `{"lock":{"token":1}}]`, "", 1, "the loop from"},
		{`"states":[{},{"mbt::actionTaken":"Grab"}]`, "", 2, "nothing to compare"},
		{`"state":[[1,{"lock":{"token":0}}],[2,{"lock":{"token":1}}]],"action":[[[1,{}],{"name":"Release"},[2,{}]]]`, "", 1, "action: the trace has Release"},
	} {
		file := filepath.Join(t.TempDir(), "trace.json")
		require.NoError(t, os.WriteFile(file, []byte("{"+c.trace+"}"), 0o644))
		(&fault{c.trace, lease.Module, c.code, c.want}).try(t, "replay "+file+c.flags)
	}
}
