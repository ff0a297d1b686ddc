package kraftd

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/metrics"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/recovery"
)

// heal repairs the node's directory before the node starts, or after it has stopped for a repair. It returns errInterrupted
// after a signal.
func (o *options) heal(log *slog.Logger, signals <-chan os.Signal, stopped error) error {
	if !o.node.Repair {
		return nil
	}
	ctx, cancel := context.WithCancelCause(context.Background())
	watched := make(chan struct{})
	go func() {
		defer close(watched)
		select {
		case <-signals:
			cancel(errInterrupted)
		case <-ctx.Done():
		}
	}()
	err := o.healUntil(ctx, log, stopped != nil)
	cancel(nil)
	<-watched
	if cause := context.Cause(ctx); errors.Is(cause, errInterrupted) {
		return cause
	}
	return err
}

func (o *options) healUntil(ctx context.Context, log *slog.Logger, wasRunning bool) error {
	if wasRunning {
		if err := o.restarts.Wait(ctx); err != nil {
			return err
		}
	}
	cfg := o.node
	if o.file != nil {
		cfg.Properties = filepath.Join(cfg.Dir, metaprops.FileName)
	}
	status := &repairStatus{o: o, log: log}
	defer status.close()
	restored := false
	options := recovery.HealOptions{Trouble: status.set, Restored: func(string) { restored = true }}
	if o.file != nil {
		options.ClusterID = func() string {
			d, _ := o.decide(Directories(o.file)) // claim reports any error that outlasts the repair
			return d.ClusterID
		}
	}
	repaired, err := recovery.Heal(ctx, cfg, options)
	if err != nil {
		return err
	}
	if repaired || restored || wasRunning {
		o.repairs++
	}
	if o.file != nil {
		o.useBootstrap(o.file) // the damage may have hidden that the quorum is dynamic
	}
	return nil
}

// repairStatus serves the metrics and probes during a repair. The node is alive, since a restart would not help it.
type repairStatus struct {
	o       *options
	log     *slog.Logger
	tracker *metrics.Tracker
	text    atomic.Pointer[string]
	stop    func()
}

func (s *repairStatus) set(text string) {
	s.text.Store(&text)
	if s.tracker == nil {
		s.tracker = s.o.newTracker(core.ReplicaKey{ID: s.o.node.ID}, nil)
		s.serve()
	}
	s.tracker.SetDamaged(text)
}

func (s *repairStatus) serve() {
	if s.o.metrics == "" {
		return
	}
	handler := s.o.absentHandler(s.tracker, func() string { return "is damaged: " + *s.text.Load() })
	var err error
	if _, s.stop, err = s.o.serveHTTP(handler); err != nil {
		s.log.Warn("cannot serve metrics during the repair", "error", err)
	}
}

func (s *repairStatus) close() {
	if s.stop != nil {
		s.stop()
	}
}

// newTracker returns a tracker that continues the count of this process's repairs.
func (o *options) newTracker(self core.ReplicaKey, voters []node.Voter) *metrics.Tracker {
	tracker := metrics.NewTracker(self, voters)
	tracker.WatchCertificates(o.keys())
	for range o.repairs {
		tracker.Repaired()
	}
	return tracker
}
