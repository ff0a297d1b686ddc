package kafkalog

// This file bounds the differences between the nodes' clocks, from the messages between them.

import (
	"math"
	"slices"
	"time"
)

// skew is a lower and an upper bound, in nanoseconds, on how far a receiver's clock is ahead of a sender's.
type skew struct{ least, most int64 }

// link is the direction from a sender to a receiver.
type link struct{ from, to int32 }

// skews has the bounds of each link.
type skews map[link]skew

// pairInOrder pairs requests without using correlation ids. It first pairs the requests that have only one possible
// pairing. These pairs give the clock skew, which is needed to pair the rest.
func pairInOrder(order []content, got map[content][]*request, sent map[content][]*sentRequest) skews {
	skews := skews{}
	narrow := func(l link, least, most int64) {
		k, ok := skews[l]
		if !ok {
			k = skew{math.MinInt64, math.MaxInt64}
		}
		skews[l] = skew{max(k.least, least), min(k.most, most)}
	}
	var ambiguous []content
	for _, c := range order {
		answered := slices.DeleteFunc(slices.Clone(sent[c]), func(s *sentRequest) bool { return !s.answered })
		// The counts can agree by chance, if one response was lost and another was sent after the receiver's log ends.
		if !slices.EqualFunc(answered, got[c], responsesAgree) {
			ambiguous = append(ambiguous, c)
			continue
		}
		for i, s := range answered {
			s.received = got[c][i]
			if at := s.received.when; at != 0 && s.after != 0 && s.answeredAt != 0 {
				narrow(link{c.from, c.to}, at-s.answeredAt, at-s.after)
				narrow(link{c.to, c.from}, s.after-at, s.answeredAt-at)
			}
		}
	}
	for _, c := range ambiguous {
		skews[link{c.from, c.to}].estimate().align(got[c], sent[c])
	}
	return skews
}

// responsesAgree reports whether s has got the response that was sent for r, as far as both were logged.
func responsesAgree(s *sentRequest, r *request) bool {
	return !s.answered || !r.done || r.answeredBy(s.answer)
}

// estimate returns zero skew if the bounds allow it. Otherwise it widens the bounds by the resolution of
// timestamps. The bounds are reversed if the clocks drifted.
func (k skew) estimate() skew {
	if k.least <= 0 && k.most >= 0 {
		return skew{}
	}
	const resolution = int64(time.Millisecond)
	return skew{min(k.least, k.most) - resolution, max(k.least, k.most) + resolution}
}

// Costs of unlikely and impossible pairings.
const (
	costFailed  = 1    // the request arrived, although its sender got a network error
	costTime    = 10   // the request arrived before it was sent, or after its response was received
	costMissing = 1000 // a request arrived but was never sent, or was answered but never arrived
	// costAnother applies if the received response is not the one that was sent. It is cheaper to assume that the request
	// arrived after its receiver's log ends, but only if the timestamps agree with that.
	costAnother = costMissing + costTime/2
)

// window is the maximum number of requests that are aligned at once. Alignment takes quadratic time, and an idle
// quorum repeats the same request for hours.
const window = 512

// align pairs received with sent requests, keeping the order of both, at the least cost.
func (k skew) align(received []*request, sent []*sentRequest) {
	for len(received) > 0 && len(sent) > 0 {
		if s := sent[0]; s.answered && k.cost(s, received[0]) == 0 { // no pairing can be cheaper
			s.received = received[0]
			received, sent = received[1:], sent[1:]
			continue
		}
		r, s := k.alignWindow(received[:min(len(received), window)], sent[:min(len(sent), window)], len(received) > window || len(sent) > window)
		received, sent = received[r:], sent[s:]
	}
}

// cost returns the cost of pairing s with r.
func (k skew) cost(s *sentRequest, r *request) int {
	switch {
	case !responsesAgree(s, r):
		return costAnother
	case s.answered && !r.done: // only a process that was killed sends a response without logging it
		return costTime
	case r.when != 0 && (s.after != 0 && r.when < s.after+k.least || s.answeredAt != 0 && r.when > s.answeredAt+k.most):
		return costTime
	case s.failed:
		return costFailed
	}
	return 0
}

// alignWindow pairs the requests of one window, and returns the numbers of requests that it consumed on each side.
// If more requests follow, it consumes only the first half, since later requests may change the best pairing of the
// rest.
func (k skew) alignWindow(received []*request, sent []*sentRequest, more bool) (r, s int) {
	n, m := len(sent), len(received)
	cost := make([][]int, n+1) // cost[i][j] is for the first i sent and the first j received requests
	skip := func(s *sentRequest) int {
		if s.answered {
			return costMissing
		}
		return 0
	}
	for i := range cost {
		cost[i] = make([]int, m+1)
		for j := range cost[i] {
			switch {
			case i == 0:
				cost[i][j] = j * costMissing
			case j == 0:
				cost[i][j] = cost[i-1][0] + skip(sent[i-1])
			default:
				cost[i][j] = min(cost[i-1][j]+skip(sent[i-1]), cost[i][j-1]+costMissing, cost[i-1][j-1]+k.cost(sent[i-1], received[j-1]))
			}
		}
	}
	done := n + m
	if more {
		// The last requests may have arrived after the window. Choose the earliest of the cheapest end points, to
		// leave room for them.
		m = slices.Index(cost[n], slices.Min(cost[n]))
		done = (n + m + 1) / 2
	}
	for i, j := n, m; i+j > 0; {
		if r+s == 0 && i+j <= done {
			r, s = j, i
		}
		switch {
		case j > 0 && cost[i][j] == cost[i][j-1]+costMissing: // if a sender's log ends early, its last requests are missing
			j--
		case i > 0 && j > 0 && cost[i][j] == cost[i-1][j-1]+k.cost(sent[i-1], received[j-1]):
			i, j = i-1, j-1
			if r+s > 0 {
				sent[i].received = received[j]
			}
		default:
			i--
		}
	}
	return r, s
}
