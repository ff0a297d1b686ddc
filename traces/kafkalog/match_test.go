package kafkalog

import (
	"math/rand/v2"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/traces/event"
)

// TestIdleQuorum checks that hours of identical requests, some of them lost, are paired correctly and in linear
// memory.
func TestIdleQuorum(t *testing.T) {
	const fetches = 15_000 // two hours of fetches from one follower
	var sent []*sentRequest
	var received []*request
	want := map[*sentRequest]*request{}
	answer := event.Message{Kind: event.Fetch, Response: true, HighWatermark: 7}
	for i := range int64(fetches) {
		s := &sentRequest{after: 10*i + 1}
		sent = append(sent, s)
		if i%700 == 5 {
			continue // lost
		}
		r := &request{when: 10*i + 2, done: true, answers: []*recorded{{Send: []event.Message{answer}}}}
		received = append(received, r)
		want[s] = r
		if i%900 != 7 { // sometimes the response is lost
			s.answered, s.answer, s.answeredAt = true, answer, 10*i+3
		}
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	skew{}.align(received, sent)
	runtime.ReadMemStats(&after)
	require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(256<<20))
	wrong := 0
	for _, s := range sent {
		if s.received != want[s] {
			wrong++
		}
	}
	require.Zero(t, wrong)
}

// Bursts of equal requests follow failed requests, some of which arrived. Timestamps are in milliseconds, and the
// receiver's clock may have a large skew.
func TestPairingAfterFailures(t *testing.T) {
	const ms = int64(time.Millisecond)
	answer := event.Message{Kind: event.Fetch, Response: true, Error: 6}
	for seed := range uint64(60) {
		random := rand.New(rand.NewPCG(seed, 0))
		ahead := []int64{0, 3*ms + ms/3, -40 * ms, int64(time.Hour)}[seed%4]
		now := int64(24 * time.Hour)
		stamp := func(offset int64) int64 {
			now += random.Int64N(ms)
			return (now + offset) / ms * ms
		}
		vote, fetch := content{from: 1, to: 2, kind: event.Vote}, content{from: 1, to: 2, kind: event.Fetch}
		sent, got, want := map[content][]*sentRequest{}, map[content][]*request{}, map[*sentRequest]*request{}
		for i := range 700 {
			c := fetch
			if i%100 == 50 {
				c = vote
			}
			s := &sentRequest{after: stamp(0), failed: c == fetch && (i < 8 || random.IntN(150) == 0)}
			sent[c] = append(sent[c], s)
			if !s.failed || i >= 8 && random.IntN(2) == 0 {
				want[s] = &request{when: stamp(ahead), done: true, answers: []*recorded{{Send: []event.Message{answer}}}}
				got[c] = append(got[c], want[s])
			}
			if s.failed {
				now += 20 * ms // the retry backoff
			} else {
				s.answered, s.answer, s.answeredAt = true, answer, stamp(0)
			}
		}
		pairInOrder([]content{fetch, vote}, got, sent)
		for i, s := range sent[fetch] {
			if s.answered {
				require.Same(t, want[s], s.received, "seed %d, request %d", seed, i)
			}
		}
	}
}
