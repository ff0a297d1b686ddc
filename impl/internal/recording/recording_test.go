package recording_test

import (
	"context"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/recording"
	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/event/calls"
	"github.com/quorate/quorate/traces/judge"
)

// A recording stays within its limit and has no gap. Any stretch of each node's files is accepted, if they may end at different times.
func TestRotation(t *testing.T) {
	const limit = 4 * recording.MinLimit
	c := newCluster(t, 3, ".events", limit)
	c.write(1, func() bool { return len(c.files(0)) > 1 })
	oldest := c.files(0)[0]
	for range 3 {
		leader := c.write(150)
		c.close(leader)
		c.write(60)
		c.start(leader)
	}
	c.write(1, func() bool { return c.files(0)[0] != oldest })
	c.stop()
	for i := range c.members {
		total := int64(0)
		for _, name := range c.files(i) {
			info, err := os.Stat(name)
			require.NoError(t, err)
			total += info.Size()
		}
		assert.LessOrEqual(t, total, int64(limit))
	}
	report := judged(t, c.dir)
	require.NoError(t, report.Broken())
	assert.Positive(t, report.Traces.Stats.Stream.WithHistory)
	assert.Positive(t, report.Calls.State.Batches)

	random := rand.New(rand.NewPCG(1, 2))
	for range 30 {
		var window []string
		for i := range c.members {
			files := c.files(i)
			files = files[random.IntN(len(files)-1):]
			window = append(window, files[:1+random.IntN(len(files))]...)
		}
		report, err := judge.Stream(t.Context(), traces.Stream{Paths: window}, traces.Options{Without: []string{traces.LogEnd}})
		require.NoError(t, err)
		require.NoError(t, report.Broken(), "%v", window)
	}
	report = judged(t, slices.Delete(c.files(0), 2, 3)...)
	assert.Equal(t, traces.Undecided, report.Verdict())
	assert.ErrorContains(t, report.Broken(), "the previous file is missing")
}

// The node serves through a full or hanging disk. The gap is counted, and gives no verdict.
func TestGap(t *testing.T) {
	for _, fault := range []string{"full", "stays full", "hangs"} {
		t.Run(fault, func(t *testing.T) {
			c := newCluster(t, 3, ".events", 0)
			i := c.write(20)
			m := c.members[i]
			c.write(1, func() bool { info, _ := os.Stat(c.file(i)); return info.Size() > 5000 })
			gap := func() bool { return m.Network().TraceGaps > 0 }
			if fault == "hangs" {
				m.disk.hang.Lock()
				for filler := make([]uint64, 1<<14); !gap(); {
					for k := range filler {
						filler[k] = rand.Uint64()
					}
					m.recorder.Call(calls.Event{Action: calls.Failed, Records: filler})
				}
				c.write(20)
				m.disk.hang.Unlock()
			} else {
				m.disk.full.Store(true)
				c.write(20, gap)
			}
			if fault != "stays full" {
				m.disk.full.Store(false)
				_, before := m.Tracing()
				c.write(20, func() bool { _, events := m.Tracing(); return events > before+100 })
			}
			assert.EqualValues(t, 1, m.Network().TraceGaps)
			c.stop()
			report := judged(t, c.dir)
			require.Equal(t, traces.Undecided, report.Verdict(), report.Broken())
			assert.ErrorContains(t, report.Broken(), "could not write some entries")
			assert.Len(t, report.Traces.Stats.Stream.Gaps, 1)
		})
	}
}

// Following continues through rotations and a restart, and ends when a state machine skips batches.
func TestFollow(t *testing.T) {
	c := newCluster(t, 3, ".ndjson", 8<<20)
	done := make(chan *judge.Report, 1)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go func() {
		report, err := judge.Stream(ctx, traces.Stream{Paths: []string{c.dir}, Follow: true}, traces.Options{})
		assert.NoError(t, err)
		done <- report
	}()
	leader := c.write(20)
	c.close(leader)
	c.start(leader)
	c.write(20, func() bool { return len(c.files(0)) > 2 })
	require.Empty(t, done)
	c.members[leader].skips.Store(true)
	c.write(1, func() bool { return len(done) > 0 })
	report := <-done
	assert.ErrorContains(t, report.Broken(), "differs from the state at that offset")
	assert.Equal(t, 1, report.Traces.Stats.Crashes)
	assert.Empty(t, report.Traces.Stats.Stream.Gaps)
}

// The trace of an earlier release is set aside, and validated together with the recording that follows it.
func TestEarlierRelease(t *testing.T) {
	c := newCluster(t, 1, ".events", 0)
	c.write(5)
	c.close(0)
	events, err := traces.File(c.file(0)).ReadAll()
	require.NoError(t, err)
	require.NoError(t, os.Remove(c.file(0)))
	w, err := event.OpenAppend(c.file(0), events[0].Node)
	require.NoError(t, err)
	require.NoError(t, w.WriteGroup(events))
	require.NoError(t, w.Close())
	c.start(0)
	c.write(5)
	c.stop()
	assert.Len(t, c.files(0), 2)
	report := judged(t, c.dir)
	require.NoError(t, report.Broken())
	assert.Equal(t, 1, report.Traces.Stats.Crashes)
}

func TestWrongPath(t *testing.T) {
	dir := t.TempDir()
	other := filepath.Join(dir, "server.properties")
	require.NoError(t, os.WriteFile(other, []byte("node.id=1\n"), 0o600))
	r := recording.New(recording.Config{FS: fs.OS{}})
	assert.ErrorContains(t, r.Start(other, false), "not a recording")
	assert.ErrorIs(t, r.Start(filepath.Join(dir, "missing", "node-1.events"), false), fs.ErrNotExist)
	assert.Error(t, r.Start(dir, false))
	assert.NoError(t, r.Start(other, true))
	assert.False(t, r.On())
}
