package registry

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"math/rand/v2"
	"time"

	"github.com/quorate/quorate/impl/registry/internal/checkpoint"
	"github.com/quorate/quorate/impl/registry/internal/objects"
)

// ErrNoStore means that no image store is configured.
var ErrNoStore = errors.New("no image store is configured")

// none is the store of an instance that makes no checkpoints.
type none struct{}

func (none) Put(context.Context, string, io.Reader) error { return ErrNoStore }
func (none) Get(context.Context, string) (io.ReadCloser, error) {
	return nil, ErrNoStore
}
func (none) List(context.Context, string) ([]objects.Object, error) { return nil, nil }
func (none) Delete(context.Context, string) error                   { return nil }

// Checkpoint makes a checkpoint of this instance's database, while the instance keeps serving. It may return
// ErrNotReady, ErrNoStore or [checkpoint.ErrBusy].
func (i *Instance) Checkpoint(ctx context.Context) (checkpoint.Commit, error) {
	if i.cfg.Objects == nil {
		return checkpoint.Commit{}, ErrNoStore
	}
	i.checkpointing.RLock()
	defer i.checkpointing.RUnlock()
	if !i.IsReady() {
		// An instance that is behind, or stuck at a record, has nothing that others lack.
		return checkpoint.Commit{}, ErrNotReady
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(i.ctx, cancel)()
	i.slowest.Store(0)
	lag := i.watchLag(ctx)
	c, err := i.manager.Make(ctx, i.DB())
	if err != nil && i.ctx.Err() != nil {
		err = errors.Join(ErrNotReady, i.Err(), err)
	}
	if i.metrics != nil {
		i.metrics.Pause.Observe(i.Pause().Seconds())
		most, recovered := lag()
		i.metrics.LagMax.Set(float64(most))
		i.metrics.LagRecover.Set(recovered.Seconds())
	}
	return c, err
}

// Pause returns the longest time that a transaction blocked others since the last checkpoint began.
func (i *Instance) Pause() time.Duration { return time.Duration(i.slowest.Load()) }

// watchLag samples the number of unapplied records until the returned function is called. That function briefly
// waits for the lag to shrink.
func (i *Instance) watchLag(ctx context.Context) func() (most int64, recovered time.Duration) {
	if i.metrics == nil {
		return nil
	}
	end, lags := make(chan struct{}), make(chan int64, 1)
	lag := func() int64 {
		b, err := i.cfg.Journal.Bounds(ctx)
		if err != nil {
			return 0
		}
		return b.End - i.Next()
	}
	go func() {
		most := lag()
		tick := time.NewTicker(100 * time.Millisecond)
		defer tick.Stop()
		for {
			select {
			case <-end:
				lags <- most
				return
			case <-tick.C:
				most = max(most, lag())
			}
		}
	}()
	return func() (int64, time.Duration) {
		close(end)
		began := time.Now()
		for lag() >= 10 && time.Since(began) < 5*time.Second && ctx.Err() == nil {
			time.Sleep(5 * time.Millisecond)
		}
		return <-lags, time.Since(began)
	}
}

// Trim trims the part of the journal that the kept images cover.
func (i *Instance) Trim(ctx context.Context, dry bool) (checkpoint.Trimmed, error) {
	if i.cfg.Objects == nil {
		return checkpoint.Trimmed{}, ErrNoStore
	}
	if !i.IsReady() {
		return checkpoint.Trimmed{}, ErrNotReady
	}
	return i.manager.Trim(ctx, dry)
}

// Collect deletes the images that are no longer needed.
func (i *Instance) Collect(ctx context.Context) ([]string, error) { return i.manager.Collect(ctx) }

// Checkpoints returns the listed checkpoints, oldest first.
func (i *Instance) Checkpoints(ctx context.Context) ([]checkpoint.Commit, error) {
	commits, _, err := i.manager.List(ctx)
	return commits, err
}

// Verify checks an image as a start would.
func (i *Instance) Verify(ctx context.Context, c checkpoint.Commit) error {
	return i.manager.Verify(ctx, c)
}

// schedule makes a checkpoint whenever one is due and no other instance has made it. Two at once only waste work.
func (i *Instance) schedule() {
	if i.waitReady(i.ctx) != nil {
		return
	}
	look := max(min(i.cfg.Every/4, time.Minute), time.Millisecond)
	wait := look
	if i.cfg.Jitter > 0 {
		wait += rand.N(i.cfg.Jitter)
	}
	failures := 0
	for {
		select {
		case <-time.After(wait):
		case <-i.ctx.Done():
			return
		}
		wait = look
		if err := i.checkpointIfDue(i.ctx); err != nil {
			// Retry with a backoff, sooner than the full interval.
			failures = min(failures+1, 6)
			wait = min(look<<failures, i.cfg.Every)
			slog.Warn("no checkpoint", "instance", i.id, "err", err, "again", wait)
			continue
		}
		failures = 0
	}
}

// checkpointIfDue makes a checkpoint if one is due, and then trims the journal and deletes old images. If it cannot
// determine whether a checkpoint is due, it makes none.
func (i *Instance) checkpointIfDue(ctx context.Context) error {
	kept, v, err := i.manager.Kept(ctx, false)
	if len(kept) > 0 {
		i.newest = time.UnixMilli(kept[0].Time)
	}
	age, distance := -time.Second, v.End
	if !i.newest.IsZero() {
		age = max(i.cfg.Now().Sub(i.newest), 0)
	}
	if i.metrics != nil {
		i.metrics.Age.Set(age.Seconds()) // the age grows even while the list is unreachable
	}
	if err != nil {
		return err
	}
	if len(kept) > 0 {
		distance = v.End - 1 - kept[0].Offset
	}
	if i.metrics != nil {
		i.metrics.Distance.Set(float64(distance))
	}
	if !i.cfg.Rules.Due(age, distance, i.cfg.Every, i.cfg.Least) {
		return nil
	}
	if _, err := i.Checkpoint(ctx); err != nil {
		// The store may be full of garbage.
		_, e := i.Collect(ctx)
		return errors.Join(err, e)
	}
	if i.cfg.Trim {
		if _, err := i.Trim(ctx, false); err != nil && !errors.Is(err, checkpoint.ErrNotCovered) {
			return err
		}
	}
	_, err = i.Collect(ctx)
	return err
}
