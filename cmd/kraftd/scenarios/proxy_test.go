package scenarios

import (
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/internal/shared/proxy"
)

// recorder forwards connections to a node and records the requests.
type recorder struct {
	addr string
	mu   sync.Mutex
	seen []string // "Fetch null", "FetchSnapshot A", "ApiVersions"; guarded by mu
}

func newProxy(t *testing.T, to string) *recorder {
	p := new(recorder)
	p.addr = proxy.StartTest(t, to, proxy.Pipes(proxy.Frames(p.note), nil)).Addr
	return p
}

func (p *recorder) note(frame []byte) proxy.Verdict {
	r := kbin.Reader{Src: frame}
	key, version := r.Int16(), r.Int16()
	r.Int32()
	r.NullableString()
	q := kmsg.RequestForKey(key)
	q.SetVersion(version)
	if q.IsFlexible() {
		kmsg.SkipTags(&r)
	}
	text := kmsg.NameForKey(key)
	if err := q.ReadFrom(r.Src); err != nil {
		text += " " + err.Error()
	}
	id := func(s *string) string {
		if s == nil {
			return " null"
		}
		return " " + *s
	}
	switch q := q.(type) {
	case *kmsg.FetchRequest:
		text += id(q.ClusterID)
	case *kmsg.FetchSnapshotRequest:
		text += id(q.ClusterID)
	case *kmsg.VoteRequest:
		text += id(q.ClusterID)
	case *kmsg.BeginQuorumEpochRequest:
		text += id(q.ClusterID)
	case *kmsg.AddRaftVoterRequest:
		text += id(q.ClusterID)
	case *kmsg.BrokerRegistrationRequest:
		text += " " + q.ClusterID
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if n := len(p.seen); n == 0 || p.seen[n-1] != text {
		p.seen = append(p.seen, text)
	}
	return proxy.Pass
}

// requestsSeen returns the received requests, with consecutive duplicates removed.
func (p *recorder) requestsSeen() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return append([]string(nil), p.seen...)
}
