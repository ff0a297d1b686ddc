package brokers

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/kafka/records"
	"github.com/twmb/franz-go/pkg/kerr"
)

// mutationRate is the quota on partitions created or deleted per second (KIP-599).
const mutationRate = "controller_mutation_rate"

// bucket is the token bucket of the clients that share a quota.
type bucket struct {
	tokens  float64
	updated time.Time
	full    time.Time // the time when the bucket is full again and can be deleted
}

// mutationQuota applies a client's quota to one request. Nil is unlimited.
type mutationQuota struct {
	*bucket
	rate, burst float64
	// strict is set if the request's version allows THROTTLING_QUOTA_EXCEEDED. Older requests are only delayed.
	strict bool
	wait   int32 // milliseconds
}

// mutationQuota returns the most specific quota that applies to the client (ClientQuotaManager).
func (d *draft) mutationQuota(strict bool) *mutationQuota {
	_, user, _ := strings.Cut(d.Client.Principal, ":")
	users := [][]records.EntityData{{{EntityType: "user", EntityName: &user}}, {{EntityType: "user"}}, nil}
	clients := [][]records.EntityData{{{EntityType: "client-id", EntityName: &d.Client.ID}}, {{EntityType: "client-id"}}, nil}
	for _, u := range users {
		for _, c := range clients {
			quota, ok := d.m.Replaced(&records.ClientQuotaRecord{Entity: slices.Concat(u, c), Key: mutationRate}).(*records.ClientQuotaRecord)
			if !ok {
				continue
			}
			var shared entity
			if u != nil {
				shared.user = entityPart{true, user}
			}
			if c != nil {
				shared.client = entityPart{true, d.Client.ID}
			}
			burst := quota.Value * cmp.Or(d.configuration().QuotaWindow, 11*time.Second).Seconds()
			b := d.Sessions.bucket(shared, d.Now)
			b.tokens, b.updated = min(burst, b.tokens+quota.Value*d.Now.Sub(b.updated).Seconds()), d.Now
			return &mutationQuota{bucket: b, rate: quota.Value, burst: burst, strict: strict}
		}
	}
	return nil
}

// bucket returns the bucket of an entity. A new one is full.
func (s *Sessions) bucket(of entity, now time.Time) *bucket {
	if s.buckets[of] == nil {
		if len(s.buckets) >= s.maxBuckets {
			maps.DeleteFunc(s.buckets, func(_ entity, b *bucket) bool { return now.After(b.full) })
			s.maxBuckets = 2 * len(s.buckets)
		}
		s.buckets[of] = &bucket{tokens: math.Inf(1), updated: now}
	}
	return s.buckets[of]
}

// take charges the quota for the given number of partitions. A bucket that is not empty may go negative.
func (q *mutationQuota) take(partitions int) *refusal {
	if q == nil {
		return nil
	}
	exceeded := q.strict && q.tokens < 0
	if !exceeded {
		q.tokens -= float64(partitions)
		q.full = q.updated.Add(time.Duration(min((q.burst-q.tokens)/q.rate, math.MaxInt32) * float64(time.Second)))
	}
	if exceeded || !q.strict && q.tokens < 0 {
		q.wait = int32(min(math.Round(-q.tokens/q.rate*1000), math.MaxInt32))
	}
	if exceeded {
		return refused(kerr.ThrottlingQuotaExceeded, "the client has exceeded its %s of %v partitions per second: retry in %d ms", mutationRate, q.rate, q.wait)
	}
	return nil
}

// throttle returns how many milliseconds the client must wait.
func (q *mutationQuota) throttle() int32 {
	if q == nil {
		return 0
	}
	return q.wait
}
