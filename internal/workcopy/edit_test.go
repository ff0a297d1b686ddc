package workcopy

import (
	"flag"
	"io/fs"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

var update = flag.Bool("update", false, "record the present source as the release's")

// An author's quick tests pass with an edit. Only a merge needs the record, which follows the review.
func TestSourceIsRecorded(t *testing.T) {
	if !*update {
		testlevel.Require(t, testlevel.Merge)
	}
	edit, err := (&Copy{"../.."}).Edit()
	require.NoError(t, err)
	if *update {
		require.NoError(t, os.WriteFile("released.txt", edit.Digests(), 0o644))
		return
	}
	assert.Empty(t, edit.Changed, "once these changes are reviewed, run go test ./internal/workcopy -update")
}

// edited is a source with some files replaced.
type edited struct {
	fs.FS
	files fstest.MapFS
}

func (e edited) Open(name string) (fs.File, error) {
	if e.files[name] != nil {
		return e.files.Open(name)
	}
	return e.FS.Open(name)
}

func TestEditsOfTheRealSource(t *testing.T) {
	source := os.DirFS("../..")
	unedited, err := ReadEdit(source, nil)
	require.NoError(t, err)
	released := unedited.Digests()
	executed := map[string]bool{
		"spec/kraft.mayExpose": true, "spec/clusterid.Ctx.VotesWithoutID": true, "spec/clusterid.Ctx.MayJoinQuorum": true, "spec/composed.Ctx.Ready": true,
	}

	const end = "" // as the old text, it appends the new one
	for name, row := range map[string]struct {
		file, old, new              string
		changed, trusted, uncovered string
	}{
		"a comment":         {file: "spec/kraft/commit.go", old: "// counts returns", new: "// counts gives"},
		"the ends of lines": {file: "spec/kraft/commit.go", old: "\n", new: "\r\n"},
		"a generated field": {file: "spec/kraft/system/model.go", old: "//spec:switch.\n", new: "//spec:switch.\n\tNaps uint8\n"},
		"a rule": {
			file: "spec/kraft/commit.go", old: "func mayExpose(r *Replica, hw Offset) bool { return ", new: "func mayExpose(r *Replica, hw Offset) bool { return true && ",
			changed: "mayExpose in spec/kraft/commit.go",
		},
		"a step that no process takes": {
			file: "spec/bootstrap/activation.go", old: "TakeSnapshot(c *Controller) bool {", new: "TakeSnapshot(c *Controller) bool {\nc.Up = Yes",
			changed: "TakeSnapshot in spec/bootstrap/activation.go", uncovered: "TakeSnapshot in spec/bootstrap/activation.go",
		},
		"a constant that only such steps read": {
			file: "spec/clusterid/node.go", old: "const locks = ", new: "const locks = !", changed: "locks in spec/clusterid/node.go", uncovered: "locks in spec/clusterid/node.go",
		},
		"a constant that the proof reads": {
			file: "spec/clusterid/scan.go", old: "const staticMayDiscover = ", new: "const staticMayDiscover = !", changed: "staticMayDiscover in spec/clusterid/scan.go",
		},
		"a guard that matters only with a shared node id": {
			file: "spec/clusterid/scan.go", old: "|| !Lists(staticVoters", new: "|| node == 0 || !Lists(staticVoters",
			changed: "MayJoinQuorum in spec/clusterid/scan.go", uncovered: "MayJoinQuorum in spec/clusterid/scan.go",
		},
		"a new branch for a second cluster": {
			file: "spec/composed/node.go", old: "Ready(p *Process) bool {", new: "Ready(p *Process) bool {\nif p.Other {\nreturn true\n}",
			changed: "Ready in spec/composed/node.go", uncovered: "Ready in spec/composed/node.go",
		},
		"the rule for dropped guards": {file: guardsFile, old: end, new: "var more int", changed: guardsFile, trusted: guardsFile},
		"a formula and its helper": {
			file: "spec/kraft/commit.go", old: end, new: "//spec:invariant\nfunc own(r *Replica) bool { return ownPart(r) }\nfunc ownPart(r *Replica) bool { return true }",
			changed: "own in spec/kraft/commit.go, ownPart in spec/kraft/commit.go",
		},
		"a caller of the actions": {
			file: "spec/kraft/system/offers.go", old: end, new: "var more int", changed: "spec/kraft/system/offers.go", uncovered: "spec/kraft/system/offers.go",
		},
		"another specification": {file: "spec/timers/system.go", old: end, new: "var more int", changed: "spec/timers/system.go", uncovered: "spec/timers/system.go"},
		"a pin":                 {file: "spec/kraft/models/pins.go", old: end, new: "var more int", changed: "spec/kraft/models/pins.go"},
		"a fact that is proved": {file: "internal/proof/meaning/invariants.go", old: end, new: "var more int", changed: "internal/proof/meaning/invariants.go"},
		"the mapping": {
			file: "internal/proof/meaning/mapping.go", old: end, new: "var more int", changed: "internal/proof/meaning/mapping.go", trusted: "internal/proof/meaning/mapping.go",
		},
		"an axiom": {file: "docs/proofs/model.fol", old: end, new: "axiom Nothing: false", changed: "docs/proofs/model.fol", trusted: "docs/proofs/model.fol"},
		"the observer of guards": {
			file: "spec/kraft/runner/trial.go", old: end, new: "var more int", changed: "spec/kraft/runner/trial.go", trusted: "spec/kraft/runner/trial.go",
		},
	} {
		t.Run(name, func(t *testing.T) {
			old, err := fs.ReadFile(source, row.file)
			require.NoError(t, err)
			require.Contains(t, string(old), row.old)
			text := string(old) + row.new + "\n"
			if row.old != end {
				text = strings.ReplaceAll(string(old), row.old, row.new)
			}
			edit, err := ReadEdit(edited{source, fstest.MapFS{row.file: {Data: []byte(text)}}}, released)
			require.NoError(t, err)
			assert.Equal(t, row.changed, join(edit.Changed))
			assert.Equal(t, row.trusted, strings.Join(edit.Trusted(), ", "))
			assert.Equal(t, row.uncovered, join(edit.Uncovered(executed)))
			assert.Equal(t, row.file == "spec/kraft/runner/trial.go" || row.file == guardsFile, edit.ChangesContracts())
			assert.Equal(t, row.file == "docs/proofs/model.fol", edit.ChangesModel())
			if name == "a rule" {
				assert.True(t, edit.Reaches("spec/kraft") && edit.Reaches("spec/composed") && edit.Reaches("spec/timers"))
				assert.False(t, edit.Reaches("spec/bootstrap") || edit.Reaches("spec/kafkasql"))
				assert.Subset(t, edit.Callers(), []string{"mayExpose", "Flush", "HandleFetchRequest"})
				assert.NotContains(t, edit.Callers(), "SendFetch")
			}
		})
	}

	deleted, err := ReadEdit(source, append(released, "0123456789abcdef internal/proof/logic/gone.go\n"...))
	require.NoError(t, err)
	assert.Equal(t, []string{"internal/proof/logic/gone.go"}, deleted.Trusted())
}

func join(units []Unit) string {
	var names []string
	for _, u := range units {
		names = append(names, u.String())
	}
	return strings.Join(names, ", ")
}

// A renamed file would silently lose its class.
func TestEachPlaceExists(t *testing.T) {
	edit, err := ReadEdit(os.DirFS("../.."), nil)
	require.NoError(t, err)
	for _, list := range [][]string{contracts(), trusted, checked, judges, partlyCovered, beyondScope} {
		for _, place := range list {
			found := false
			for _, name := range edit.Files() {
				found = found || IsBelow(name, place)
			}
			assert.True(t, found, place)
		}
	}
	var ids []string
	inSteps := edit.inSteps()
	for _, u := range edit.Changed {
		ids = append(ids, u.ID())
		if inSteps[u] && edit.mentionsSwitch(u) && !IsBelow(u.File, beyondScope...) {
			assert.Contains(t, partlyExecuted, u.ID())
		}
	}
	assert.Subset(t, ids, partlyExecuted)
}
