package recording_test

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/event/calls"
)

// edited copies the recording as JSON. edit gets each node's entries, and returns those to keep.
func (c *cluster) edited(t *testing.T, edit func([]event.Entry) []event.Entry) (dir string) {
	dir = t.TempDir()
	for i := range c.members {
		r, err := event.Open(c.file(i))
		require.NoError(t, err)
		defer r.Close()
		var entries []event.Entry
		var e event.Entry
		for err := r.ReadEntry(&e); err != io.EOF; err = r.ReadEntry(&e) {
			require.NoError(t, err)
			entries, e = append(entries, e), event.Entry{}
		}
		var text []byte
		for _, e := range edit(entries) {
			text = event.AppendEntry(text, &e)
		}
		require.False(t, bytes.Contains(text, []byte(secret)))
		require.NoError(t, os.WriteFile(filepath.Join(dir, fmt.Sprintf("node-%d.ndjson", i+1)), text, 0o600))
	}
	return dir
}

// every returns an edit that changes all events, or all calls, with an action.
func every(action string, change func(*event.Entry)) func([]event.Entry) []event.Entry {
	return func(list []event.Entry) []event.Entry {
		for i := range list {
			if e := &list[i]; e.Event != nil && e.Event.Action == action || e.Call != nil && string(e.Call.Action) == action {
				change(e)
			}
		}
		return list
	}
}

// withoutTails removes the last entries of each process, as a kill or a power failure does.
func withoutTails(list []event.Entry, count func() int) (kept []event.Entry) {
	began := 0
	for _, e := range list {
		kept = append(kept, e)
		if e.End == event.EndOfRecording {
			kept = kept[:max(began+1, len(kept)-count())]
			began = len(kept)
		}
	}
	return kept
}

// Each check rejects an edit of a healthy recording, and no loss of its last entries is rejected.
func TestEdits(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	c := newCluster(t, 3, ".events", 0)
	for range 3 {
		leader := c.write(40)
		c.write(1, func() bool { return c.members[leader].State().Snapshot.End > 0 })
		c.close(leader)
		c.write(40)
		c.start(leader)
	}
	c.write(40)
	c.stop()
	whole := judged(t, c.dir)
	require.NoError(t, whole.Broken())
	assert.Empty(t, whole.Traces.Stats.Assumed)
	assert.Positive(t, whole.Calls.State.LoadsCompared)
	asJSON := judged(t, c.edited(t, slices.Clone))
	assert.Equal(t, whole.Traces.Stats, asJSON.Traces.Stats)
	assert.Equal(t, whole.Calls, asJSON.Calls)

	forgetLeader := every("Restart", func(e *event.Entry) {
		s := &e.Event.State
		s.Role, s.Leader, s.Voted, e.Event.Attach.Granted = "Unattached", -1, -1, nil
		if s.Epoch > s.LastEpoch {
			s.Epoch = s.LastEpoch
		}
	})
	for want, edit := range map[string]func([]event.Entry) []event.Entry{
		"knew its id to be":            every("HandleVoteRequest", func(e *event.Entry) { e.Request.Cluster = "" }),
		"handles a request of cluster": every("HandleFetchRequest", func(e *event.Entry) { e.Request.Cluster = "other" }),
		"comes from directory":         every("HandleFetchRequest", func(e *event.Entry) { e.Request.From.Dir = "other" }),
		"send.error: specification 125": every("HandleVoteRequest", func(e *event.Entry) {
			e.Request.To.Dir = "other" // the voter ignores for whom the request is
		}),
		"never sent": every("HandleFetchResponse", func(e *event.Entry) {
			if e.Event.Seq > 100 {
				e.Event.Recv.Correlation += 1000
			}
		}),
		"differs from the message that was sent": every("HandleVoteRequest", func(e *event.Entry) { e.Event.Recv.Offset++ }),
		"a majority has fetched": every("Resign", func(e *event.Entry) {
			e.Event.Action = "CheckQuorumResign"
		}),
		"cannot result from a crash": forgetLeader,
		"has lost what it had made durable": func(list []event.Entry) []event.Entry {
			return withoutTails(forgetLeader(list), func() int { return 5 })
		},
		"loaded from the snapshot": every("Load", func(e *event.Entry) { e.Call.State++ }),
		"a different batch":        every("Apply", func(e *event.Entry) { e.Call.Batch = calls.Shorten(rand.Uint64()) }),
		"NoUncommittedReplay":      every("Apply", func(e *event.Entry) { e.Call.End += 1000 }),
		"the batch starts at":      every("Apply", func(e *event.Entry) { e.Call.Base++ }),
		"LeaderCaughtUp":           every("Lead", func(e *event.Entry) { e.Call.Epoch++ }),
		"CommittedIsTrue":          every("Committed", func(e *event.Entry) { e.Call.Base-- }),
		"FailedIsTrue":             every("Committed", func(e *event.Entry) { e.Call.Action = calls.Failed }),
	} {
		report := judged(t, c.edited(t, edit))
		assert.Equal(t, traces.Rejected, report.Verdict(), want)
		assert.ErrorContains(t, report.Broken(), want)
	}
	random := rand.New(rand.NewPCG(3, 4))
	for range 20 {
		dir := c.edited(t, func(list []event.Entry) []event.Entry {
			return withoutTails(list, func() int { return random.IntN(1 << random.IntN(11)) })
		})
		require.NoError(t, judged(t, dir).Broken())
	}

	text, err := os.ReadFile(c.file(0))
	require.NoError(t, err)
	text[bytes.Index(text, []byte("\n="))+10] ^= 1
	require.NoError(t, os.WriteFile(c.file(0), text, 0o600))
	report := judged(t, c.dir)
	assert.Equal(t, traces.Undecided, report.Verdict())
	assert.ErrorContains(t, report.Broken(), "the file is damaged")
}
