package decisions

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/internal/simulation/exchange"
)

// The log does not show when the controller decided, or when a request arrived. So each check takes the times that are most
// favourable to it.

const (
	// checkSlack is how long a controller may take to notice that a session has expired.
	checkSlack = 2 * time.Second
	// drainTime is how long after the faults a request may still be under way.
	drainTime = 20 * time.Second
)

// sessions judges each time for which a broker is unfenced.
func (j *judge) sessions() error {
	for _, id := range slices.Sorted(maps.Keys(j.brokers)) {
		all := j.brokers[id]
		for i, v := range all {
			if v.value == nil || v.value.Fenced || i > 0 && continues(all[i-1].value, v.value) {
				continue
			}
			s := session{id: id, epoch: v.value.BrokerEpoch, from: v.from, to: int64(len(j.Log)) + 1}
			if n := slices.IndexFunc(all[i:], func(next version[broker]) bool { return !continues(next.value, v.value) }); n >= 0 {
				s.to, s.next = all[i+n].from, all[i+n].value
			}
			if err := j.session(s); err != nil {
				return fmt.Errorf("broker %d, which is unfenced at offset %d, %w", id, s.from-1, err)
			}
		}
	}
	return nil
}

// continues reports whether b is unfenced, and the same process as other.
func continues(b, other *broker) bool {
	return b != nil && !b.Fenced && b.BrokerEpoch == other.BrokerEpoch
}

// session is a broker that is unfenced in the states from one up to another.
type session struct {
	id       int32
	epoch    int64
	from, to int64
	// next is the registration in state to. It is nil if that is deleted, or if the log ends earlier.
	next  *broker
	beats []*exchange.Exchange // the heartbeats that may have arrived
}

func beatOf(x *exchange.Exchange) *kmsg.BrokerHeartbeatRequest {
	return x.Request.(*kmsg.BrokerHeartbeatRequest)
}

// heard reports whether an active controller has answered a heartbeat.
func heard(x *exchange.Exchange) bool {
	r, ok := x.Response.(*kmsg.BrokerHeartbeatResponse)
	return ok && r.ErrorCode == 0
}

// mayCause reports whether a heartbeat may have caused the record that leads to a state. After an error, its records may
// be committed later.
func mayCause(x *exchange.Exchange, state int64) bool {
	return x.From < state && (!heard(x) || state <= x.To)
}

func (j *judge) session(s session) error {
	for _, x := range j.Exchanges {
		if q, ok := x.Request.(*kmsg.BrokerHeartbeatRequest); ok && q.BrokerID == s.id && q.BrokerEpoch == s.epoch && !x.NotSent {
			s.beats = append(s.beats, x)
		}
	}
	first := slices.IndexFunc(s.beats, func(x *exchange.Exchange) bool {
		q := beatOf(x)
		return mayCause(x, s.from) && q.CurrentMetadataOffset >= s.epoch && !q.WantFence && !q.WantShutdown
	})
	if first < 0 {
		return errors.New("has sent no heartbeat that allows that")
	}
	j.counts[Sessions]++
	if err := j.endsInTime(s); err != nil || s.next == nil {
		return err
	}
	stops := j.brokers.at(s.id, s.to-1).InControlledShutdown
	asked := slices.ContainsFunc(s.beats, func(x *exchange.Exchange) bool {
		return mayCause(x, s.to) && (stops || beatOf(x).WantFence || beatOf(x).WantShutdown)
	})
	if asked && s.next.BrokerEpoch == s.epoch {
		return nil
	}
	return j.hasExpired(s, s.beats[first].Call)
}

// hasExpired requires a silence of a whole timeout before the record that fences or replaces a broker. The silence began
// no earlier than the call that unfenced it, and than the epoch, since a new controller starts all sessions anew.
func (j *judge) hasExpired(s session, unfenced time.Duration) error {
	end := j.Log[s.to-1]
	began := j.Log[slices.IndexFunc(j.Log, func(r exchange.Record) bool { return r.Epoch == end.Epoch })].Applied
	since := max(began, unfenced)
	starts := []time.Duration{since}
	beats := slices.DeleteFunc(slices.Clone(s.beats), func(x *exchange.Exchange) bool { return !heard(x) || x.Epoch != end.Epoch })
	for _, x := range beats {
		starts = append(starts, max(since, x.Call))
	}
	var longest time.Duration
	for _, start := range starts {
		until := end.Applied
		for _, x := range beats {
			if x.Call > start {
				until = min(until, x.Return)
			}
		}
		longest = max(longest, until-start)
	}
	if longest < j.SessionTimeout {
		return fmt.Errorf("is fenced or replaced at offset %d, at %v, although the controller of epoch %d has missed it for at most %v",
			s.to-1, end.Applied, end.Epoch, longest)
	}
	j.counts[Fencings]++
	return nil
}

// endsInTime requires a silent broker to be fenced by a controller that demonstrably works. Such a controller commits one
// write after the session has expired, which flushes out earlier fencings, and another after its next check.
func (j *judge) endsInTime(s session) error {
	active := map[int32]time.Duration{} // by epoch: when its controller had certainly begun
	flushed := map[int32]*exchange.Exchange{}
	for _, w := range j.Exchanges {
		if !isWrite(w) || w.Epoch < 0 {
			continue
		}
		if _, known := active[w.Epoch]; !known {
			active[w.Epoch] = w.Return
		}
		if w.From < s.from || w.To >= s.to {
			continue
		}
		silent := max(active[w.Epoch], j.Log[s.from-1].Applied, j.lastContact(s, w))
		expired := silent + j.SessionTimeout + checkSlack
		heardInEpoch := func(x *exchange.Exchange) bool { return heard(x) && x.Epoch == w.Epoch && x.Call < w.Return }
		if !slices.ContainsFunc(s.beats, heardInEpoch) {
			expired = max(expired, active[w.Epoch]+j.Grace+j.SessionTimeout+checkSlack)
		}
		expired += j.shortageSince(silent, w)
		switch first := flushed[w.Epoch]; {
		case w.Call < expired:
		case first == nil || first.Call < expired:
			flushed[w.Epoch] = w
		case w.Call > first.Return+checkSlack:
			return fmt.Errorf("is still unfenced at %v, although node %d commits writes, and has not heard from it since %v", w.Return, w.Node, silent)
		}
	}
	return nil
}

// lastContact returns the latest time at which the node of a write may have held a heartbeat that was sent before.
func (j *judge) lastContact(s session, w *exchange.Exchange) (last time.Duration) {
	for _, x := range s.beats {
		switch {
		case x.Node != w.Node || x.Call > w.Return:
		case x.Response == nil:
			last = max(last, x.Call+drainTime, j.Calm+drainTime)
		default:
			last = max(last, x.Return)
		}
	}
	return last
}

// shortageSince returns for how long the node of a write has had a shortage, between a time and that write.
func (j *judge) shortageSince(since time.Duration, w *exchange.Exchange) (total time.Duration) {
	for _, s := range j.Shortages { // by their beginnings
		if from, until := max(since, s.From), min(s.Until, w.Return); s.Node == w.Node && from < until {
			total, since = total+until-from, until
		}
	}
	return total
}

// isWrite reports whether an exchange has changed a configuration.
func isWrite(x *exchange.Exchange) bool {
	r, ok := x.Response.(*kmsg.IncrementalAlterConfigsResponse)
	return ok && len(r.Resources) > 0 && r.Resources[0].ErrorCode == 0 && x.To > x.From &&
		r.Resources[0].ResourceType == kmsg.ConfigResourceTypeClientMetrics
}
