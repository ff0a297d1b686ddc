package registry_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/registry"
	"github.com/quorate/quorate/impl/registry/internal/journal"
	"github.com/quorate/quorate/impl/registry/internal/trace"
	"github.com/quorate/quorate/spec/kafkasql"
	"github.com/stretchr/testify/require"
)

// specified translates a recorded run to the specification's terms, in which an offset is that of the next record
// and an image has two halves. Each start of an instance becomes a separate instance.
func specified(events []trace.Event, records int) kafkasql.Run {
	run := kafkasql.Run{Keep: 2, Records: records}
	number := map[string]int{}
	for _, e := range events {
		step := kafkasql.Recorded{Action: e.Action, Process: -1, Offset: -1}
		switch e.Action {
		case trace.TrimJournal, trace.CollectGarbage, trace.DamageObject:
		default:
			n, ok := number[e.Instance]
			if !ok {
				n = len(number)
				number[e.Instance] = n
			}
			step.Process = n
		}
		switch e.Action {
		case trace.Append:
			continue // an append may be recorded after it was applied
		case trace.CollectGarbage:
			if strings.HasSuffix(e.Key, ".json") {
				continue // the manifest stored next to an image
			}
		case trace.Install, trace.BecomeReady, trace.FinishCapture:
			step.Offset = int(e.Offset) + 1
		case trace.TrimJournal:
			step.Offset = int(e.Offset)
		case trace.Apply:
			for at := e.First; at < e.Offset; at++ {
				run.Steps = append(run.Steps, kafkasql.Recorded{Action: trace.Apply, Process: step.Process, Offset: int(at) + 1})
			}
			step.Offset = int(e.Offset) + 1
		}
		run.Steps = append(run.Steps, step)
	}
	run.Instances = len(number)
	return run
}

// followable translates a recorded run of any length to the specification's events.
func followable(events []trace.Event) (run []kafkasql.Event) {
	for _, e := range events {
		f := kafkasql.Event{
			Action: e.Action, Life: e.Instance, Image: e.Checkpoint, Key: e.Key, Offset: e.Offset + 1, First: e.First, Epoch: e.Epoch,
			Start: e.Start, End: e.End, Kept: e.Kept,
		}
		switch {
		case e.Action == trace.Append, e.Action == trace.CollectGarbage && strings.HasSuffix(e.Key, ".json"):
			continue // an append may be recorded after it was applied, and a manifest is not a commit
		case e.Action == trace.TrimJournal:
			f.Offset = e.Offset
		}
		run = append(run, f)
	}
	return run
}

func (n *inst) crash() {
	n.stop()
	n.w.trace.Record(trace.Event{Action: trace.Crash, Instance: n.ID(), Offset: -1})
}

// The instances' actions are a behaviour of the specification. The run has writes during a capture, a checkpoint
// that is overtaken during its upload, a trim, an image that is then damaged, a collected image, and killed
// instances.
func TestConform(t *testing.T) {
	w := newWorld(t, mutation{})
	captured, capturing, goOn := pausing("mid-copy")
	t.Cleanup(goOn)
	uploaded, uploading, resume := pausing("mid-upload")
	t.Cleanup(resume)

	a, b := w.start("", captured), w.start("", uploaded)
	a.fill("a", 1)
	_ = b.digest()
	late, early := make(chan error, 1), make(chan error, 1)
	go func() { _, err := b.Checkpoint(w.ctx); late <- err }()
	<-uploading
	go func() { _, err := a.Checkpoint(w.ctx); early <- err }()
	<-capturing
	a.fill("b", 2)
	goOn()
	require.NoError(t, <-early)
	second := a.checkpoint()
	a.fill("c", 1)
	_ = b.digest()
	resume()
	require.NoError(t, <-late)
	third := a.checkpoint()
	_, err := a.Trim(w.ctx, false)
	require.NoError(t, err)
	collected, err := a.Collect(w.ctx)
	require.NoError(t, err)
	require.Len(t, collected, 4)
	b.crash()
	w.change(third.Key, flip)
	w.trace.Record(trace.Event{Action: trace.DamageObject, Key: third.Key, Offset: -1})
	a.crash()
	c := w.start("", func(*registry.Config) {})
	require.Equal(t, second.ID, c.Began().From.ID)
	_ = c.digest()
	c.stop()
	w.validate()

	events, err := trace.Read(strings.NewReader(w.lines.String()))
	require.NoError(t, err)
	run := specified(events, 4)
	n, err := kafkasql.Conform(run)
	require.NoError(t, err, "%d of %d steps", n, len(run.Steps))
	require.Greater(t, n, 40)
	n, err = kafkasql.Follow(followable(events), 2)
	require.NoError(t, err, "%d of %d steps", n, len(events))

	// A run that omits or repeats a step is rejected.
	for i, s := range run.Steps {
		switch s.Action {
		case trace.Crash, trace.CollectGarbage, trace.DamageObject, trace.TrimJournal:
			continue // global actions may be omitted
		case trace.Apply:
			continue // only a later step could reveal it
		}
		other := run
		other.Steps = append(append([]kafkasql.Recorded{}, run.Steps[:i]...), run.Steps[i+1:]...)
		if last(run.Steps, i) {
			continue
		}
		_, err := kafkasql.Conform(other)
		require.Error(t, err, "without step %d, %+v", i, s)
	}
	requireDetected(t, followable(events))
}

// requireDetected removes or alters, one at a time, the events that others depend on, and requires a rejection.
func requireDetected(t *testing.T, run []kafkasql.Event) {
	t.Helper()
	last := map[string]int{}
	for i, e := range run {
		last[e.Life] = i
	}
	for i, e := range run {
		change := func(name string, f func(e *kafkasql.Event)) {
			other := slices.Clone(run)
			f(&other[i])
			_, err := kafkasql.Follow(other, 2)
			require.Error(t, err, "%s of step %d, %+v", name, i+1, e)
		}
		switch e.Action {
		case trace.Start, trace.Choose, trace.FetchImage, trace.Install, trace.ReplayAll, trace.BecomeReady, trace.BeginCapture, trace.FinishCapture,
			trace.UploadChunk, trace.VerifyUpload:
			if i < last[e.Life] {
				_, err := kafkasql.Follow(append(slices.Clone(run[:i]), run[i+1:]...), 2)
				require.Error(t, err, "without step %d, %+v", i+1, e)
			}
		}
		switch e.Action {
		case trace.Choose, trace.Install:
			change("offset", func(e *kafkasql.Event) { e.Offset++ })
			change("epoch", func(e *kafkasql.Event) { e.Epoch++ })
			change("image", func(e *kafkasql.Event) { e.Image = "x" })
		case trace.TrimJournal:
			change("offset", func(e *kafkasql.Event) { e.Offset += 2 })
			change("kept", func(e *kafkasql.Event) { e.Kept = e.Kept[1:] })
		case trace.CollectGarbage:
			change("kept", func(e *kafkasql.Event) { e.Kept = e.Kept[1:] })
		case trace.BecomeReady:
			change("offset", func(e *kafkasql.Event) { e.Offset-- })
		case trace.Apply:
			change("first", func(e *kafkasql.Event) { e.First = -1 })
		case trace.RejectImage:
			change("action", func(e *kafkasql.Event) { e.Action = trace.Install })
		}
	}
}

// last reports whether no later step of the instance depends on a step.
func last(steps []kafkasql.Recorded, i int) bool {
	for _, s := range steps[i+1:] {
		if s.Process == steps[i].Process && s.Action != trace.Crash {
			return false
		}
	}
	return true
}

// outrun is a journal that trims each record from an offset on before its reader gets it.
type outrun struct {
	journal.Journal
	from int64
}

func (j outrun) Read(ctx context.Context, from int64) ([]journal.Record, int64, error) {
	records, next, err := j.Journal.Read(ctx, from)
	if err != nil || from < j.from {
		return records, next, err
	}
	if _, err := j.TrimTo(ctx, next); err != nil {
		return nil, from, err
	}
	return j.Journal.Read(ctx, from)
}

// An instance that has to stop during a checkpoint abandons it first, whether its next records were trimmed or its last ones lost.
func TestEndDuringCheckpoint(t *testing.T) {
	const applied = 3
	for action, loseRecords := range map[string]func(*world){
		trace.NoticeRewind: func(w *world) { w.mem.Rewind(applied - 1) },
		trace.OutOfRange: func(w *world) {
			_, err := w.mem.Append(w.ctx, []byte("never read"))
			require.NoError(w.t, err)
		},
	} {
		t.Run(action, func(t *testing.T) {
			w := newWorld(t, mutation{})
			w.journal = outrun{w.mem, applied}
			paused, reached, resume := pausing("mid-copy")
			a := w.start("", paused)
			t.Cleanup(resume)
			a.fill("a", applied)
			made := make(chan error, 1)
			go func() { _, err := a.Checkpoint(w.ctx); made <- err }()
			<-reached
			loseRecords(w)
			require.Eventually(t, func() bool { return !a.IsReady() }, patience, time.Millisecond)
			resume()
			<-made // it may have ended before it saw the cancellation
			<-a.Done()
			events, err := trace.Read(strings.NewReader(w.lines.String()))
			require.NoError(t, err)
			require.Equal(t, action, events[len(events)-1].Action)
			w.validate()
		})
	}
}
