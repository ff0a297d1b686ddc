//go:build deploy && linux

package packaging

import (
	"fmt"
	"sync"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/recovery"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/internal/node/client"
	"github.com/quorate/quorate/kafka/records"
)

// writer gives one user after the other a quota. It connects to the pods' addresses, so that it sees the quorum's
// outages but not those of DNS.
type writer struct {
	k         *kubernetes
	listeners map[string]client.Dialer // by ":PORT"

	mu      sync.Mutex
	acked   int           // users 0 to acked-1 were acknowledged; guarded by mu
	last    time.Time     // of the last acknowledgement; guarded by mu
	longest time.Duration // between two acknowledgements, since the last call of gap; guarded by mu
}

func startWriter(k *kubernetes, listeners map[string]client.Dialer) *writer {
	w := &writer{k: k, listeners: listeners, last: time.Now()}
	go func() {
		for n := 0; k.Context().Err() == nil; time.Sleep(200 * time.Millisecond) {
			if w.write(n) {
				n++
				w.mu.Lock()
				w.acked, w.last, w.longest = n, time.Now(), max(w.longest, time.Since(w.last))
				w.mu.Unlock()
			}
		}
	}()
	return w
}

// write sends the request to all pods at once, and reports whether one acknowledged it.
func (w *writer) write(n int) bool {
	pods := w.k.polled()
	results := make(chan bool, len(pods)*len(w.listeners))
	for _, p := range pods {
		for port, dialer := range w.listeners {
			go func() {
				conn, err := dialer.Dial(p.Status.PodIP+port, time.Now().Add(time.Second))
				if err != nil {
					results <- false
					return
				}
				defer conn.Close()
				r, err := conn.Ask(&kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{{
					Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "user", Name: new(fmt.Sprint(n))}}, Ops: []kmsg.AlterClientQuotasRequestEntryOp{{Key: "producer_byte_rate", Value: 1}},
				}}})
				results <- err == nil && wire.FirstError(r) == 0
			}()
		}
	}
	for range cap(results) {
		if <-results {
			return true
		}
	}
	return false
}

// gap waits for another acknowledgement. It returns their number, and the longest wait since the last call.
func (w *writer) gap() (acked int, longest time.Duration) {
	began := time.Now()
	eventually(w.k.T, "a write is acknowledged", func() bool {
		w.mu.Lock()
		defer w.mu.Unlock()
		if !w.last.After(began) {
			return false
		}
		acked, longest, w.longest = w.acked, w.longest, 0
		return true
	})
	return acked, longest
}

// requireStored requires the first n writes in the log of a data directory.
func (w *writer) requireStored(dir string, n int) {
	var missing []int
	require.Eventually(w.k, func() bool {
		m, err := recovery.Metadata(dir)
		if err != nil || m == nil { // the node may have changed a file
			return false
		}
		users := map[string]bool{}
		for r := range m.All() {
			if q, ok := r.(*records.ClientQuotaRecord); ok {
				users[*q.Entity[0].EntityName] = true
			}
		}
		missing = nil
		for i := range n {
			if !users[fmt.Sprint(i)] {
				missing = append(missing, i)
			}
		}
		return missing == nil
	}, time.Minute, 200*time.Millisecond, "%s lacks acknowledged writes: %v", dir, &missing)
}
