package recording_test

import (
	"io"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/recording"
	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/event/calls"
)

var keyA, keyB = strings.Repeat("a", 32), strings.Repeat("b", 32)

// recordedDigests records the same hash in every field that takes one, and returns what the file has in those fields.
func recordedDigests(t *testing.T, key string, hash uint64) (digests []uint64) {
	path := filepath.Join(t.TempDir(), "node-1.events")
	r := recording.New(recording.Config{FS: fs.OS{}, Node: 1, Key: []byte(key)})
	require.NoError(t, r.Start(path, false))
	r.Call(calls.Event{Action: calls.Apply, End: 1, Batch: hash, State: hash, Records: []uint64{hash}})
	r.Call(calls.Event{Action: calls.Snapshot, End: 2, State: hash})
	e := &event.Event{
		Node: event.Node{ID: 1}, Inc: 1, Seq: 1, Step: 1,
		State: event.State{Has: event.HasDigest, Digest: hash}, Log: &event.LogChange{Digest: hash},
	}
	r.Checkpoint(&event.Replica{Inc: 1}, &event.Entry{Event: e})
	require.NoError(t, r.Stop())
	require.Equal(t, []uint64{hash, hash}, []uint64{e.State.Digest, e.Log.Digest}, "the caller's event is unchanged")

	file, err := event.Open(path)
	require.NoError(t, err)
	defer file.Close()
	for {
		var e event.Entry
		err := file.ReadEntry(&e)
		if err == io.EOF {
			return digests
		}
		require.NoError(t, err)
		switch {
		case e.Event != nil:
			digests = append(digests, e.Event.State.Digest, e.Event.Log.Digest)
		case e.Segment != nil && e.Segment.Snapshot != nil:
			digests = append(digests, e.Segment.Snapshot.State)
		case e.Call != nil && e.Call.Action == calls.Apply:
			digests = append(digests, e.Call.Batch, e.Call.State, e.Call.Records[0])
		case e.Call != nil:
			digests = append(digests, e.Call.State)
		}
	}
}

// A reader who has guessed a hash, but lacks the key, can reproduce no digest.
func TestEveryDigestDependsOnKeyAndHash(t *testing.T) {
	digests := recordedDigests(t, keyA, 7)
	require.Len(t, digests, 7)
	assert.Equal(t, digests, recordedDigests(t, keyA, 7))
	for _, others := range [][]uint64{recordedDigests(t, keyB, 7), recordedDigests(t, "", 7), recordedDigests(t, keyA, 8)} {
		for _, digest := range digests {
			assert.NotContains(t, others, digest)
		}
	}
	short := recording.New(recording.Config{FS: fs.OS{}, Key: []byte("short")})
	assert.ErrorContains(t, short.Start(filepath.Join(t.TempDir(), "node-1.events"), false), "the key has 5 bytes")
}

// Nodes with the same key are compared, also beside a node with another key. The report says what was not.
func TestDifferentKeys(t *testing.T) {
	c := newCluster(t, 3, ".events", 0, keyB, keyA, keyA)
	c.write(100, func() bool {
		return c.members[0].State().Snapshot.End > 0 && c.members[1].State().Snapshot.End > 0 &&
			c.members[2].State().Snapshot.End > 0
	})
	c.close(0)
	c.members[0].key = nil
	c.start(0)
	c.write(20)
	c.stop()
	report := judged(t, c.dir)
	require.ErrorContains(t, report.Broken(), "The rest is valid: -without key accepts that")
	assert.Positive(t, report.Calls.State.Batches)
	assert.Positive(t, report.Calls.State.OtherKey.Batches)
	assert.Positive(t, report.Calls.State.OtherKey.Loads)
	assert.Contains(t, report.Calls.Text(), "not compared, for lack of a shared key")
	assert.Contains(t, report.Traces.Stats.PartialText(), "not compared between 3 keys, used by nodes [1], [2 3]")

	// Node 3 has other data than node 2, whichever node reports an offset first.
	for want, change := range map[string]func(*event.Entry){
		"a different batch": func(e *event.Entry) {
			if e.Call != nil && e.Call.Batch != 0 {
				e.Call.Batch++
			}
		},
		"the log's digest differs": func(e *event.Entry) {
			if e.Event != nil && e.Event.State.Digest != 0 {
				e.Event.State.Digest++
				if e.Event.Log != nil {
					e.Event.Log.Digest++
				}
			}
		},
	} {
		dir := c.edited(t, func(list []event.Entry) []event.Entry {
			for i := 0; i < len(list) && list[0].Segment.Node == 3; i++ {
				change(&list[i])
			}
			return list
		})
		assert.ErrorContains(t, judged(t, dir).Broken(), want)
	}

	// Its states may have other digests only if those have another version.
	for version, rejected := range map[uint8]bool{0: true, 1: false} {
		dir := c.edited(t, func(list []event.Entry) []event.Entry {
			for i := 0; i < len(list) && list[0].Segment.Node == 3; i++ {
				if e := &list[i]; e.Segment != nil {
					e.Segment.StateVersion = version
				} else if e.Call != nil && e.Call.State != 0 {
					e.Call.State++
				}
			}
			return list
		})
		assert.Equal(t, rejected, judged(t, dir).Verdict() == traces.Rejected, "version %d", version)
	}
}
