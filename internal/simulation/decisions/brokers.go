package decisions

// This file judges how the controller has answered the requests of brokers, by their epochs.

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/internal/simulation/exchange"
)

// hasEpoch reports whether a broker is registered with an epoch.
func (j *judge) hasEpoch(id int32, epoch, state int64) bool {
	b := j.brokers.at(id, state)
	return b != nil && b.BrokerEpoch == epoch
}

// judged reports whether the code in the response to a broker shows that the controller has compared its epoch.
func judged(code int16) bool { return code == 0 || code == kerr.StaleBrokerEpoch.Code }

func (j *judge) epochObjection(id int32, epoch, state int64, code int16) string {
	current := j.hasEpoch(id, epoch, state)
	return unless(current == (code == 0), "it is %v that broker %d has epoch %d", current, id, epoch)
}

// brokerEpoch judges a request that must be refused exactly if its broker epoch is stale.
func (j *judge) brokerEpoch(x *exchange.Exchange, id int32, epoch int64, code int16) error {
	if !judged(code) {
		return nil
	}
	return j.inSomeState(x.From, x.To, code == 0, func(state int64) string { return j.epochObjection(id, epoch, state, code) })
}

// heartbeat judges a heartbeat. One that changes nothing is answered from what the node has applied, even if it is deposed.
func (j *judge) heartbeat(x *exchange.Exchange, q *kmsg.BrokerHeartbeatRequest, r *kmsg.BrokerHeartbeatResponse) error {
	if !judged(r.ErrorCode) {
		return nil
	}
	return j.inSomeState(min(x.From, x.NodeFrom), x.To, r.ErrorCode == 0, func(state int64) string {
		if objection := j.epochObjection(q.BrokerID, q.BrokerEpoch, state, r.ErrorCode); objection != "" || r.ErrorCode != 0 {
			return objection
		}
		// The state is that after the decision. A broker has caught up once it has read its registration.
		b, read := j.brokers.at(q.BrokerID, state), q.CurrentMetadataOffset
		wantsIn := r.IsCaughtUp && !q.WantFence && !q.WantShutdown && !b.InControlledShutdown
		return cmp.Or(
			unless(r.IsFenced == b.Fenced, "it is %v that the broker is fenced", b.Fenced),
			unless(!r.IsCaughtUp || read >= b.BrokerEpoch, "the broker has not read its registration"),
			unless(r.IsCaughtUp || read < state-1, "the broker has read every record"),
			unless(!b.Fenced || !wantsIn, "the broker has caught up, and stays fenced"),
			unless(b.Fenced || !q.WantFence || b.InControlledShutdown, "the broker wants to be fenced, and is not"),
			unless(!r.ShouldShutdown || b.Fenced && !j.leads(q.BrokerID, state), "the broker is told to stop, but is unfenced or leads"),
			unless(!r.ShouldShutdown || q.WantShutdown || b.InControlledShutdown, "the broker has not asked to stop"),
			unless(r.ShouldShutdown || !q.WantShutdown || b.InControlledShutdown, "the broker's shutdown has not begun"),
		)
	})
}

// anyPartition reports whether a partition matches in a state.
func (j *judge) anyPartition(state int64, matches func(*partition) bool) bool {
	for id := range j.partitions {
		if p := j.partition(id, state); p != nil && matches(p) {
			return true
		}
	}
	return false
}

func (j *judge) leads(id int32, state int64) bool {
	return j.anyPartition(state, func(p *partition) bool { return p.Leader == id })
}

func (j *judge) registration(x *exchange.Exchange, q *kmsg.BrokerRegistrationRequest, r *kmsg.BrokerRegistrationResponse) error {
	if r.ErrorCode != 0 && r.ErrorCode != kerr.DuplicateBrokerRegistration.Code {
		return nil
	}
	return j.inSomeState(x.From, x.To, r.ErrorCode == 0, func(state int64) string {
		was := j.brokers.at(q.BrokerID, state)
		amends := was != nil && was.IncarnationID == q.IncarnationID
		if r.ErrorCode != 0 {
			return unless(was != nil && !amends, "no other process has the broker's id")
		}
		is := j.brokers.at(q.BrokerID, state+1)
		if state == x.To || is == was || is == nil || is.IncarnationID != q.IncarnationID || is.BrokerEpoch != r.BrokerEpoch {
			return "the next record is not that registration"
		}
		if amends {
			same := is.BrokerEpoch == was.BrokerEpoch && is.Fenced == was.Fenced && is.InControlledShutdown == was.InControlledShutdown
			return unless(same, "an amendment has changed the broker's epoch or state")
		}
		stop := leadershipBroker(was != nil && was.BrokerEpoch == q.PreviousBrokerEpoch && r.Version >= 3)
		eligible := func(p *partition) bool { return slices.Contains(p.EligibleLeaderReplicas, q.BrokerID) }
		return cmp.Or(
			unless(is.Fenced && !is.InControlledShutdown, "a new process is not fenced"),
			unless(was == nil || is.BrokerEpoch > was.BrokerEpoch, "a new process has no later epoch"),
			unless(!j.leads(q.BrokerID, state), "a new process leads"),
			unless(rules.WasClean(stop) || !j.anyPartition(state, eligible), "the broker may have lost data, and stays eligible"),
		)
	})
}

func (j *judge) unregistration(x *exchange.Exchange, q *kmsg.UnregisterBrokerRequest, r *kmsg.UnregisterBrokerResponse) error {
	if r.ErrorCode != 0 && r.ErrorCode != kerr.BrokerIDNotRegistered.Code {
		return nil
	}
	return j.inSomeState(x.From, x.To, r.ErrorCode == 0, func(state int64) string {
		if r.ErrorCode != 0 {
			return unless(j.brokers.at(q.BrokerID, state) == nil, "the broker is registered")
		}
		return unless(j.brokers.gets(q.BrokerID, state, x.To, func(b *broker) bool { return b == nil }), "the broker stays registered")
	})
}
