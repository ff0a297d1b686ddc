package judge_test

import (
	"archive/zip"
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/event/ndjson"
	"github.com/quorate/quorate/traces/judge"
)

// each replaces every file of a layout.
func (l layout) each(change func(i int, name string, content []byte) (string, []byte)) layout {
	out := layout{}
	for i, name := range slices.Backward(slices.Sorted(maps.Keys(l))) {
		name, content := change(i, name, l[name])
		out[name] = slices.Concat(out[name], content)
	}
	return out
}

func (l layout) zipped(t *testing.T) []byte {
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	require.NoError(t, z.AddFS(os.DirFS(l.write(t))))
	require.NoError(t, z.Close())
	return b.Bytes()
}

// However the files of a run are named, placed and packed, they get the same verdict.
func TestLayouts(t *testing.T) {
	for _, diverged := range []bool{false, true} {
		r := load(t, rotating, event.BinaryExt, diverged)
		flat, hosts := layout{}.place(r, ".", 1, 2, 3), layout{}.place(r, "host%d/var/traces", 1, 2, 3)
		want, err := judge.Recording(flat.write(t))
		require.NoError(t, err)
		require.Equal(t, diverged, want.Verdict() == traces.Rejected)
		for name, l := range map[string]layout{
			"a directory for each host": hosts,
			"a directory for each file": flat.each(func(i int, _ string, b []byte) (string, []byte) { return fmt.Sprint(i, "/x"), b }),
			"gzip":                      hosts.each(func(_ int, name string, b []byte) (string, []byte) { return name + ".gz", gzipped(b) }),
			"any names":                 flat.each(func(i int, _ string, b []byte) (string, []byte) { return fmt.Sprint(99 - i), b }),
			"joined, newest first":      flat.each(func(_ int, name string, b []byte) (string, []byte) { return name[:6], b }),
			"all joined and compressed": flat.each(func(_ int, _ string, b []byte) (string, []byte) { return "all", gzipped(b) }),
			"carriage returns": flat.each(func(_ int, name string, b []byte) (string, []byte) {
				return name, append([]byte("\ufeff"), bytes.ReplaceAll(b, []byte("\n"), []byte("\r\n"))...)
			}),
			"nested archives": {"all.zip": layout{"a.zip": layout{}.place(r, ".", 1).zipped(t)}.place(r, "b", 2, 3).zipped(t)},
			"an archive too":  layout{"backup": flat.zipped(t)}.place(r, ".", 1, 2, 3),
			"half compressed": layout{"node-2.events.gz": gzipped(r.nodes[1][0].content)[:3000]}.place(r, ".", 1, 2, 3),
		} {
			got, err := checkAll(l.write(t))
			require.NoError(t, err, name)
			if got[0].Doubt != "" {
				require.Contains(t, []string{"a directory for each file", "an archive too"}, name)
				got[0].Doubt = ""
			}
			require.Equal(t, []traces.Verdict{want.Verdict()}, verdicts(got), "%s: %v", name, got[0].Broken())
			if !diverged {
				assert.Equal(t, want.Traces.Stats.Events, got[0].Traces.Stats.Events, name)
				assert.Equal(t, want.Calls, got[0].Calls, name)
			}
		}
	}
}

// A position is that in the file, also if it is joined from several.
func TestPositionInJoinedFile(t *testing.T) {
	r := load(t, rotating, ".ndjson", true)
	joined := layout{}.place(r, ".", 1, 2, 3).each(func(_ int, _ string, b []byte) (string, []byte) { return "all", b })
	report, err := judge.Recording(joined.write(t))
	require.NoError(t, err)
	line := 1 + bytes.Count(joined["all"][:bytes.Index(joined["all"], r.sides[0][0])], []byte("\n"))
	assert.Regexp(t, fmt.Sprintf(`all:%d\b`, line), report.Broken().Error())
}

// A header is found after a half-copied file that ends within a line.
func TestJoinedAfterTornLine(t *testing.T) {
	for _, ext := range []string{event.BinaryExt, ".ndjson"} {
		files := load(t, sameIDs, ext, false).nodes[0]
		half := files[1].content[:len(files[1].content)/2]
		report, err := judge.Recording(layout{"all": slices.Concat(half, files[0].content)}.write(t))
		require.NoError(t, err)
		require.ErrorContains(t, report.Broken(), "The rest is valid: -without 2 accepts that")
		assert.Empty(t, report.Traces.Stats.Attached, "the oldest file was read")
		assert.Equal(t, 1, report.Traces.Stats.Torn)
	}
}

// A file that may have other entries withholds the verdict, and any other is only listed.
func TestLeftOut(t *testing.T) {
	r := load(t, rotating, event.BinaryExt, false)
	last := r.nodes[2][len(r.nodes[2])-1].content
	edited := bytes.Replace(r.nodes[2][0].content, []byte(`"preVote":true`), []byte(`"preVote":true `), 1)
	for _, c := range []struct {
		name    string
		content []byte
		why     string
		verdict traces.Verdict
	}{
		{"node-4.events.xz", []byte("\xfd7zXZ\x00...."), "unxz", traces.Undecided},
		{"host4/node-4.events", nil, "empty", traces.Undecided},
		{"node-3.0000000000001.events", nil, "empty", traces.Undecided},
		{"node-4.events", last[500:], "does not begin like a recording", traces.Undecided},
		{"node-3.events", gzipped(last)[:len(gzipped(last))/2], "incomplete", traces.Undecided},
		{"more.zip", layout{}.place(r, ".", 1).zipped(t)[:999], "zip", traces.Undecided},
		{"edited", edited, "other entries", traces.Undecided},
		{"node-4.events", nil, "empty", traces.Accepted},
		{"notes.txt", []byte("Tuesday"), "not a recording", traces.Accepted},
		{".node-3.events.a1b2c3", last[:len(last)/2], "a copy", traces.Accepted},
	} {
		l := layout{}.place(r, ".", 1, 2, 3)
		l[c.name] = c.content
		dir := l.write(t)
		found, err := checkAll(dir)
		require.NoError(t, err, c.name)
		over, stop := context.WithCancel(t.Context())
		stop()
		followed, err := judge.Stream(over, traces.Stream{Paths: []string{dir}, Deep: true, Follow: true}, traces.Options{})
		require.NoError(t, err, c.name)
		require.Len(t, found, 1, c.name)
		for _, got := range []*judge.Report{found[0], followed} {
			assert.Equal(t, c.verdict, got.Verdict(), c.name)
			assert.Contains(t, got.Traces.Stats.LeftOutText(), filepath.Join(dir, c.name))
			assert.Contains(t, got.Traces.Stats.LeftOutText(), c.why)
		}
	}
}

// Files with one cluster id are one run. If they look like repeated tests, a failure gives no verdict.
func TestRepeatedTests(t *testing.T) {
	a, b := load(t, rotating, event.BinaryExt, false), load(t, sameIDs, event.BinaryExt, false)
	bad := load(t, rotating, event.BinaryExt, true)
	numbered := func(i int, _ string, b []byte) (string, []byte) { return fmt.Sprint(i), b }
	for name, c := range map[string]struct {
		files layout
		want  traces.Verdict
	}{
		"side by side":   {layout{}.place(a, "a", 1, 2, 3).place(b, "b", 1, 2, 3), traces.Undecided},
		"on each host":   {layout{}.place(a, "h%d/a", 1, 2, 3).place(b, "h%d/b", 1, 2, 3), traces.Undecided},
		"one directory":  {layout{}.place(a, "a", 1, 2, 3).place(b, "b", 1, 2, 3).each(numbered), traces.Rejected},
		"edited host":    {layout{}.place(a, "h%d", 1, 2, 3).place(bad, "other", 3), traces.Undecided},
		"a healthy copy": {layout{}.place(a, "a", 1, 2, 3).place(a, "b", 1, 2, 3), traces.Accepted},
	} {
		got, err := checkAll(c.files.write(t))
		require.NoError(t, err, name)
		assert.Equal(t, []traces.Verdict{c.want}, verdicts(got), name)
	}
}

// Nodes 2 and 3 have begun again without their disks and recordings, as the files of a second run show it. Only node 1
// knows the commits that they have lost.
func TestNodesOfOneClusterAreCheckedTogether(t *testing.T) {
	before, after := load(t, rotating, event.BinaryExt, false), load(t, sameIDs, event.BinaryExt, false)
	for name, files := range map[string]layout{
		"one directory":              layout{}.place(before, ".", 1).place(after, ".", 2, 3),
		"a directory for each host":  layout{}.place(before, "h%d", 1).place(after, "h%d", 2, 3),
		"an old recording was saved": layout{}.place(before, "h%d", 1).place(after, "h%d", 2, 3).with(savedAs("h2/old", before, 2)),
	} {
		got, err := checkAll(files.write(t))
		require.NoError(t, err, name)
		assert.Equal(t, []traces.Verdict{traces.Rejected}, verdicts(got), name)
	}
}

// savedAs returns the files of a node under other names.
func savedAs(prefix string, r *recording, node int) layout {
	return layout{}.place(r, ".", node).each(func(i int, _ string, b []byte) (string, []byte) { return fmt.Sprint(prefix, i), b })
}

func (l layout) with(more layout) layout {
	maps.Copy(l, more)
	return l
}

// A file that is missing between two others is a gap, and does not begin another run.
func TestMissingFile(t *testing.T) {
	r := load(t, rotating, event.BinaryExt, false)
	for node, files := range r.nodes {
		for i := 1; i < len(files)-1; i += 3 {
			l := layout{}.place(r, "host%d", 1, 2, 3)
			delete(l, fmt.Sprintf("host%d/%s", node+1, r.name(node, i, len(files)-1)))
			got, err := checkAll(l.write(t))
			require.NoError(t, err)
			require.Len(t, got, 1)
			assert.ErrorContains(t, got[0].Broken(), "the previous file is missing")
		}
	}
}

// A voter's files may lack a few last events, but not those of seconds.
func TestFilesThatEndEarly(t *testing.T) {
	r := load(t, rotating, ".ndjson", false)
	files := r.nodes[2]
	last := files[len(files)-1]
	last.content = last.content[:len(last.content)*9/10]
	for kept, want := range map[int]traces.Verdict{len(files): traces.Accepted, 2: traces.Undecided} {
		r.nodes[2] = files[:kept]
		dir := layout{}.place(r, ".", 1, 2, 3).write(t)
		got, err := judge.Stream(t.Context(), traces.Stream{Paths: []string{dir}}, traces.Options{})
		require.NoError(t, err)
		assert.Equal(t, want, got.Verdict(), "%d files", kept)
		assert.Equal(t, want != traces.Accepted, slices.Equal(got.Traces.Stats.Stream.EndEarly, []int32{3}))

		over, stop := context.WithCancel(t.Context())
		stop()
		got, err = judge.Stream(over, traces.Stream{Paths: []string{dir}, Follow: true}, traces.Options{})
		require.NoError(t, err)
		assert.Equal(t, want, got.Verdict(), "%d files, followed", kept)

		got, err = judge.Stream(t.Context(), traces.Stream{Paths: []string{dir}}, traces.Options{Without: []string{traces.LogEnd}})
		require.NoError(t, err)
		assert.Equal(t, traces.Accepted, got.Verdict())
	}
}

// The files of a process may also end early if the node then restarts, and goes on recording.
func TestFilesThatEndEarlyBeforeARestart(t *testing.T) {
	for _, c := range []struct {
		isCut  bool
		slower int64 // multiplies the times of all events
		want   traces.Verdict
	}{{false, 1000, traces.Accepted}, {true, 1, traces.Accepted}, {true, 1000, traces.Undecided}} {
		l := layout{}
		for id := 1; id <= 5; id++ {
			name := fmt.Sprintf("node-%d.ndjson", id)
			in, err := event.Open(filepath.Join("testdata/install-at-restart", name+".zst"))
			require.NoError(t, err)
			defer in.Close()
			var e event.Entry
			for err := in.ReadEntry(&e); err != io.EOF; err = in.ReadEntry(&e) {
				require.NoError(t, err)
				e.Millis *= c.slower
				l[name] = event.AppendEntry(l[name], &e)
			}
			if c.isCut && id == 3 {
				l[name] = withLongestProcessCut(l[name])
			}
		}
		got, err := judge.Stream(t.Context(), traces.Stream{Paths: []string{l.write(t)}}, traces.Options{})
		require.NoError(t, err)
		assert.Equal(t, c.want, got.Verdict(), "%+v: %v", c, got.Broken())
		assert.Equal(t, c.want != traces.Accepted, slices.Equal(got.Traces.Stats.Stream.EndEarly, []int32{3}), "%+v", c)
	}
}

// withLongestProcessCut keeps only the first fifth of the longest process that another follows.
func withLongestProcessCut(text []byte) []byte {
	lines := slices.Collect(bytes.Lines(text))
	begun, from, to := 0, 0, 0
	for i, line := range lines {
		if bytes.Contains(line, []byte(`"index":0`)) {
			if i-begun > to-from {
				from, to = begun, i
			}
			begun = i
		}
	}
	return bytes.Join(slices.Delete(lines, from+(to-from)/5, to), nil)
}

// Following does not wait for the end of a line that is too long already.
func TestEndlessLine(t *testing.T) {
	header, _, _ := bytes.Cut(load(t, sameIDs, ".ndjson", false).nodes[0][0].content, []byte("\n"))
	dir := layout{"node-1.ndjson": fmt.Appendf(nil, "%s\n%s", header, strings.Repeat("x", ndjson.MaxLine+1))}.write(t)
	_, err := judge.Stream(t.Context(), traces.Stream{Paths: []string{dir}, Follow: true}, traces.Options{})
	assert.ErrorContains(t, err, "node-1.ndjson:2: byte ")
	assert.ErrorContains(t, err, "the line is longer than")
}

// A recording without some fields is still accepted.
func TestDegrade(t *testing.T) {
	all := slices.DeleteFunc(traces.Degradable(), func(name string) bool { return name == "action" || name == "log" })
	for _, kept := range []string{"durable", "flushed"} {
		dir := t.TempDir()
		without := slices.DeleteFunc(slices.Clone(all), func(name string) bool { return name == kept })
		_, _, err := traces.Stream{Paths: []string{rotating}}.Degrade(dir, without, []int32{2})
		require.NoError(t, err)
		_, err = traces.Stream{Paths: []string{dir}}.Each(func(it *traces.Item) bool {
			e := it.Event
			return assert.NotEqualValues(t, 2, it.Node) &&
				assert.True(t, e == nil || e.Attach != nil || e.State.Has&^(event.HasVoters|event.HasFlushed) == 0)
		})
		require.NoError(t, err)
		got, err := judge.Stream(t.Context(), traces.Stream{Paths: []string{dir}}, traces.Options{Without: []string{"2"}})
		require.NoError(t, err)
		assert.NoError(t, got.Broken())
	}
	_, _, err := traces.Stream{Paths: []string{rotating}}.Degrade(t.TempDir(), all, nil)
	assert.ErrorIs(t, err, traces.ErrNeedsSearch)
}
