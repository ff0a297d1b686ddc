package judge_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/judge"
)

var schedules = flag.Int("schedules", 4, "the number of seeds of TestCopies")

// A recording is copied again and again while its nodes write and rotate it, and copies are interrupted. Plain checks
// and one that follows never reject a healthy run, never accept a divergence of which both sides are copied, and give the
// complete copy the verdict of the original.
func TestCopies(t *testing.T) {
	testlevel.RequireUnlessSet(t, testlevel.Merge, "schedules")
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	var runs []*recording
	for _, ext := range []string{event.BinaryExt, ".ndjson"} {
		runs = append(runs, load(t, rotating, ext, false), load(t, rotating, ext, true))
	}
	counts := map[string]int{}
	for seed := range *schedules {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := &copying{T: t, Rand: rand.New(rand.NewPCG(uint64(seed), 0)), dir: t.TempDir(), counts: counts}
				c.recording = runs[c.IntN(len(runs))]
				c.run([]string{"cp", "scp", "rsync", "tar"}[seed%4])
			})
		})
	}
	for _, key := range slices.Sorted(maps.Keys(counts)) {
		t.Log(key, counts[key])
	}
}

// Following the nodes' own files takes each entry once, although they are renamed and deleted.
func TestFollowReadsOnce(t *testing.T) {
	r := load(t, rotating, event.BinaryExt, false)
	synctest.Test(t, func(t *testing.T) {
		c := &copying{T: t, Rand: rand.New(rand.NewPCG(1, 0)), recording: r, dir: t.TempDir()}
		ctx, interrupt := context.WithCancel(t.Context())
		go func() {
			defer interrupt()
			for running := true; running; time.Sleep(10*time.Millisecond + time.Microsecond) {
				before := c.current
				running = c.grow(1)
				for node, i := range c.current {
					path := c.target(node, r.name(node, i, i))
					if i > before[node] {
						assert.NoError(t, os.Rename(path, c.target(node, r.name(node, i-1, i))))
					}
					if i > before[node] && i >= 3 {
						assert.NoError(t, os.Remove(c.target(node, r.name(node, i-3, i))))
					}
					f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)
					assert.NoError(t, err)
					_, err = f.Write(r.nodes[node][i].content[:c.size[node]])
					assert.NoError(t, errors.Join(err, f.Close()))
				}
			}
		}()
		s := traces.Stream{Paths: []string{c.dir}, Follow: true, OnRestart: func() { t.Error("it begins again") }}
		got, err := judge.Stream(ctx, s, traces.Options{})
		require.NoError(t, err)
		require.NoError(t, got.Broken())
		want, err := judge.Recording(rotating)
		require.NoError(t, err)
		assert.Equal(t, want.Traces.Stats.Events, got.Traces.Stats.Events)
		assert.Equal(t, want.Calls, got.Calls)
	})
}

// copying is one schedule.
type copying struct {
	*testing.T
	*rand.Rand
	*recording
	counts map[string]int
	dir    string

	perHost bool // each node's files go to a directory of their own
	keeps   int  // the number of files that a node keeps, or 0 for all
	// Each node has written size bytes of file number current.
	current, size [3]int
	steps         int // until the next interruption
}

func (c *copying) run(tool string) {
	c.perHost = c.IntN(2) == 0
	if tool == "rsync" && c.IntN(3) == 0 {
		c.keeps = 3 // with --delete
	}
	ctx, interrupt := context.WithCancel(c.Context())
	defer interrupt()
	var followed *judge.Report
	done := make(chan error, 1)
	go func() {
		var err error
		followed, err = judge.Stream(ctx, traces.Stream{Paths: []string{c.dir}, Deep: true, Follow: true}, traces.Options{})
		done <- err
	}()
	copyHost := map[string]func(int){"cp": c.cp, "scp": c.scp, "rsync": c.rsync, "tar": c.tar}[tool]
	for c.grow(1 + c.IntN(60)) {
		for _, node := range c.Perm(3) {
			c.steps = 1 + c.IntN(1<<c.IntN(8))
			copyHost(node)
			if c.steps <= 0 {
				c.counts["interruptions"]++
			}
			if c.IntN(3) == 0 {
				c.checkPartial()
			}
		}
	}
	original := layout{}
	for node := range 3 {
		c.steps = 1 << 30
		copyHost(node)
		for name, i := range c.list(node) {
			original[name] = c.nodes[node][i].content
		}
	}
	want, err := judge.Recording(original.write(c.T))
	require.NoError(c, err)
	got, err := checkAll(c.dir)
	require.NoError(c, err)
	require.Equal(c, []traces.Verdict{want.Verdict()}, verdicts(got), got[0].Broken())
	interrupt()
	require.NoError(c, <-done)
	if c.keeps == 0 {
		require.Equal(c, c.sides[0] != nil, want.Verdict() == traces.Rejected)
		require.Equal(c, want.Verdict(), followed.Verdict(), followed.Broken())
	} else { // it may have seen more files, or have missed some
		c.judgePartial([]traces.Verdict{followed.Verdict()}, followed.Broken())
	}
	if want.Verdict() == traces.Accepted {
		require.Equal(c, want.Traces.Stats.Events, got[0].Traces.Stats.Events)
	}
	c.counts["complete copies by "+tool+": "+want.Verdict().String()]++
}

func (c *copying) checkPartial() {
	reports, err := checkAll(c.dir)
	if err != nil {
		require.Regexp(c, "no recording|no events|archive|incomplete", err.Error())
		c.counts["partial copies: nothing to read yet"]++
		return
	}
	var broken error
	for _, r := range reports {
		broken = errors.Join(broken, r.Broken())
		c.counts["partial copies: "+r.Verdict().String()]++
	}
	c.judgePartial(verdicts(reports), broken)
}

func (c *copying) judgePartial(got []traces.Verdict, broken error) {
	if c.sides[0] == nil {
		require.NotContains(c, got, traces.Rejected, broken)
	} else if c.hasBothSides() {
		require.NotEqual(c, traces.Accepted, slices.Max(got))
		c.counts["partial copies with both sides of a divergence"]++
	}
}

func (c *copying) hasBothSides() bool {
	var all []byte
	require.NoError(c, filepath.WalkDir(c.dir, func(path string, d fs.DirEntry, err error) error {
		content, _ := os.ReadFile(path) // a directory has none
		if z, err := gzip.NewReader(bytes.NewReader(content)); err == nil {
			content, _ = io.ReadAll(z) // as far as it goes
		}
		all = append(all, content...)
		return err
	}))
	has := func(line []byte) bool { return bytes.Contains(all, line) }
	return has(c.sides[0][0]) && slices.ContainsFunc(c.sides[1], has)
}

// grow lets the nodes write for some steps. It returns false once they have finished.
func (c *copying) grow(steps int) (running bool) {
	for node, files := range c.nodes {
		for range steps {
			content := files[c.current[node]].content
			if c.size[node] < len(content) {
				c.size[node] = min(len(content), c.size[node]+c.IntN(len(files[0].content)/20))
			} else if c.current[node] < len(files)-1 {
				c.current[node], c.size[node] = c.current[node]+1, 0
			}
		}
		running = running || c.current[node] < len(files)-1 || c.size[node] < len(files[len(files)-1].content)
	}
	return running
}

// list returns the numbers of a node's files, by their names.
func (c *copying) list(node int) map[string]int {
	names := map[string]int{}
	for i := 0; i <= c.current[node]; i++ {
		if c.keeps == 0 || i > c.current[node]-c.keeps {
			names[c.name(node, i, c.current[node])] = i
		}
	}
	return names
}

// names returns a node's files in the order of a shell's pattern, or of a directory.
func (c *copying) names(node int) []string {
	names := slices.Sorted(maps.Keys(c.list(node)))
	if c.IntN(2) == 0 {
		c.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	}
	return names
}

// open returns the contents, at any later time, of the file that has a name now.
func (c *copying) open(node int, name string) (contents func() []byte) {
	i, exists := c.list(node)[name]
	if !exists {
		return nil
	}
	return func() []byte {
		if i == c.current[node] {
			return c.nodes[node][i].content[:c.size[node]]
		}
		return c.nodes[node][i].content
	}
}

// step lets the nodes and the follower run. It returns false if the copy is interrupted.
func (c *copying) step() bool {
	if c.IntN(4) == 0 {
		c.grow(1)
	}
	if c.IntN(12) == 0 {
		time.Sleep(time.Duration(c.IntN(1500))*time.Millisecond + time.Microsecond) // never when the follower wakes
	}
	c.steps--
	return c.steps > 0
}

func (c *copying) target(node int, name string) string {
	dir := c.dir
	if c.perHost {
		dir = filepath.Join(dir, fmt.Sprint("host", node+1))
	}
	require.NoError(c, os.MkdirAll(dir, 0o700))
	return filepath.Join(dir, name)
}

// transfer writes a file in blocks from its beginning, and truncates it at the end. It reports whether it got there.
func (c *copying) transfer(path string, flag int, contents func() []byte) bool {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|flag, 0o600)
	require.NoError(c, err)
	defer f.Close()
	at := 0
	for c.step() {
		rest := contents()[at:]
		if len(rest) == 0 {
			require.NoError(c, f.Truncate(int64(at)))
			return true
		}
		n, err := f.Write(rest[:min(len(rest), 1024*(1+c.IntN(1+len(c.nodes[0][0].content)/1024)))])
		require.NoError(c, err)
		at += n
	}
	return false
}

// fixed returns the contents at this moment, for a program that first takes a file's size.
func fixed(contents func() []byte) func() []byte {
	now := contents()
	return func() []byte { return now }
}

// cp truncates each target, and reads to the end of the file.
func (c *copying) cp(node int) {
	for _, name := range c.names(node) {
		if !c.transfer(c.target(node, name), os.O_TRUNC, c.open(node, name)) {
			return
		}
	}
}

// scp writes over each target.
func (c *copying) scp(node int) {
	for _, name := range c.names(node) {
		if !c.transfer(c.target(node, name), 0, fixed(c.open(node, name))) {
			return
		}
	}
}

// rsync writes each changed file under a temporary name. After an interruption, that file stays, is removed, or takes
// the target's place, as with --partial.
func (c *copying) rsync(node int) {
	for _, name := range c.names(node) {
		path, contents := c.target(node, name), c.open(node, name)
		if old, _ := os.ReadFile(path); contents == nil || bytes.Equal(old, contents()) {
			continue
		}
		temp := c.target(node, fmt.Sprintf(".%s.%06d", name, c.IntN(1e6)))
		whole := c.transfer(temp, os.O_EXCL, fixed(contents))
		switch fate := c.IntN(3); {
		case whole || fate == 0:
			require.NoError(c, os.Rename(temp, path))
		case fate == 1:
			require.NoError(c, os.Remove(temp))
		}
		if !whole {
			return
		}
	}
	old, err := filepath.Glob(c.target(node, fmt.Sprintf("*node-%d.*", node+1)))
	require.NoError(c, err)
	for _, path := range old {
		if _, exists := c.list(node)[filepath.Base(path)]; !exists && c.keeps > 0 {
			require.NoError(c, os.Remove(path))
		}
	}
}

// tar writes an archive for each host, compressed for two of them.
func (c *copying) tar(node int) {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	for _, name := range c.names(node) {
		content := c.open(node, name)()
		require.NoError(c, w.WriteHeader(&tar.Header{Name: "traces/" + name, Mode: 0o600, Size: int64(len(content))}))
		_, err := w.Write(content)
		require.NoError(c, err)
		c.grow(c.IntN(3))
	}
	require.NoError(c, w.Close())
	name, content := fmt.Sprintf("host%d.tar", node+1), archive.Bytes()
	if node > 0 {
		name, content = name+".gz", gzipped(content)
	}
	c.transfer(c.target(node, name), os.O_TRUNC, func() []byte { return content })
}
