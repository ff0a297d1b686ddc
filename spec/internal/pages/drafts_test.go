package main

import (
	"io/fs"
	"os"
	"path"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/spec/internal/tables"
)

const napDraft = `package kraft

// Naps (KIP-0).
// A leader takes naps.

// Nap makes a leader nap.
//
//spec:switch Napping: software that naps
func (c *Ctx) Nap(r *Replica, dst ID, napEnd Offset, out *Outbox) bool {
	if !c.Require(MayNap, r.Version&Napping != 0) {
		return false
	}
	r.NapEnd = napEnd
	out.send(request(r, NapNotice, dst))
	return true
}

// HandleNapNoticeRequest refuses.
func (c *Ctx) HandleNapNoticeRequest(r *Replica, m *Msg, out *Outbox) bool {
	out.send(respond(r, m, NapRefused))
	return true
}

// HandleNapNoticeResponse does nothing.
func (c *Ctx) HandleNapNoticeResponse(r *Replica, m *Msg) bool { return true }

func endsNap(r *Replica, upTo Offset) bool {
	end := napLimit(r)
	if r.Version&Napping == 0 {
		return true
	}
	return upTo <= end
}

func napLimit(r *Replica) Offset {
	end := r.Log.End()
	return min(end, r.NapEnd+1)
}

// napIsShort holds if no nap ends beyond a log.
//
//spec:invariant Nap
func napIsShort(r *Replica) bool { return r.NapEnd <= r.Log.End() }

// napsAreRare holds if at most one replica naps.
//
//spec:invariant Nap
func napsAreRare(replicas []*Replica) bool {
	n := 0
	for _, r := range replicas {
		if r.NapEnd > 0 {
			n++
		}
	}
	return n <= 1
}
`

const yawnDraft = `package kraft

// Yawns (KIP-00).

//spec:switch Yawning: software that yawns
func yawn(r *Replica) {
	if r.Version&Yawning != 0 {
		r.HasFetched = false
	}
}
`

// editsOfDrafts has a file, a text in it, and what the drafts add after that text.
var editsOfDrafts = [][3]string{
	{"state.go", "type Replica struct {\n", "// NapEnd ends a nap.\nNapEnd Offset `spec:\"Leader\"`\n"},
	{"message.go", "type Msg struct {\n", "// NapHint tells of a nap.\nNapHint bool\n"},
	{"message.go", "\tPositionOutOfRange\n", "NapRefused\n"},
	{"ctx.go", "so a new one goes here.\n", "\n// NapEnd is the end of a new nap.\nNapEnd Offset\n"},
	{"fetch.go", "!c.Require(SomethingToFlush, !r.Flushed()) ||\n", "!c.Require(NapOver, endsNap(r, upTo)) ||\n"},
	{"election.go", "\tr.Role = Leader\n", "yawn(r)\nnaps := r.Version&Napping != 0\nif naps {\nr.NapEnd = 1\n}\n"},
	{"message.go", "PreVote: m.PreVote,", " NapHint: r.NapEnd > 0,"},
	{"commit.go", "return hw > r.EpochStart", " && (r.Version&Napping == 0 || hw > r.NapEnd)"},
}

// addDrafts edits the source, and derives its tables again.
func addDrafts(t *testing.T, edits [][3]string) {
	editedFiles = map[string]string{"../kraft/kip0.go": napDraft, "../kraft/kip00.go": yawnDraft}
	t.Cleanup(func() { editedFiles = nil })
	for _, edit := range edits {
		file := "../kraft/" + edit[0]
		require.Contains(t, readText(file), edit[1])
		editedFiles[file] = strings.Replace(readText(file), edit[1], edit[1]+edit[2], 1)
	}
	spec := fstest.MapFS{}
	require.NoError(t, fs.WalkDir(os.DirFS(".."), ".", func(name string, _ fs.DirEntry, err error) error {
		if path.Ext(name) == ".go" {
			spec[name] = &fstest.MapFile{Data: []byte(readText("../" + name))}
		}
		return err
	}))
	for name, text := range editedFiles {
		spec[strings.TrimPrefix(name, "../")] = &fstest.MapFile{Data: []byte(text)}
	}
	update, err := tables.Derive(spec)
	require.NoError(t, err)
	for name, text := range update.Files {
		editedFiles["../"+name] = text
	}
}

func TestOnlyItsOwnPageShowsADraft(t *testing.T) {
	before, err := generatePages()
	require.NoError(t, err)
	addDrafts(t, editsOfDrafts)
	after, err := generatePages()
	require.NoError(t, err)
	for name, text := range before {
		if name != indexFile {
			assert.Equal(t, text, after[name], name)
		}
	}
	assert.Regexp(t, `no part of the protocol: \[Naps \(KIP-0\)\]\(protocol/kip0.md\), \[Yawns`, after[indexFile])

	naps, yawns := after["protocol/kip0.md"], after["protocol/kip00.md"]
	for _, want := range []string{
		"| switch | `Napping` | software that naps |", "| variable, zero unless the role is Leader | `NapEnd Offset` |",
		"| field of a message | `NapHint bool` |", "| parameter | `NapEnd Offset` |", "| error code | `NapRefused` |",
		"+    when (r.Version & Napping) != 0  // MayNap", "+    when endsNap(r, upTo)  // NapOver", "+func napLimit(",
		"\n     when r.Role != Down  // IsUp\n", "+    if naps { r.NapEnd = 1 }", "hw <= r.NapEnd", "#### respond\nIt is a part of `Handle",
		"| `NapsAreRare` | in each state | at most one replica naps |", "func napIsShort(", "No model enables this draft",
	} {
		assert.Contains(t, naps, want)
	}
	assert.NotContains(t, strings.ToLower(naps), "yawn")
	assert.Contains(t, yawns, "+    yawn(r)")
	assert.NotRegexp(t, `\b[Nn]ap`, yawns)
}

func TestDraftThatActsWithoutItsSwitchIsRefused(t *testing.T) {
	addDrafts(t, append([][3]string{{"election.go", "\tr.Role = Leader\n", "r.EpochStart = napLimit(r)\n"}}, editsOfDrafts...))
	_, err := generatePages()
	assert.ErrorContains(t, err, "napLimit belongs to a draft, but acts without it")
}
