package stages

import (
	"bytes"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

// Calls arrive evenly, and all those of a batch end together. The first call after a commit waits longest, so a
// recorder that follows the next call whenever it is free sees twice the true latency.
func TestEveryPlaceInABatchIsFollowedEquallyOften(t *testing.T) {
	const batches, places, oneIn = 2000, 8, 4
	synctest.Test(t, func(t *testing.T) {
		r := Recorder{OneIn: oneIn}
		var followed [places]atomic.Int64
		for range batches {
			var calls sync.WaitGroup
			for place := range time.Duration(places) {
				calls.Go(func() {
					time.Sleep(place * time.Millisecond)
					assert.NoError(t, r.Call(nil, make([]byte, 100), func(command []byte) error {
						if bytes.HasPrefix(command, mark) {
							followed[place].Add(1)
						}
						time.Sleep((places - place) * time.Millisecond)
						return nil
					}))
				})
			}
			calls.Wait()
		}
		for place := range places {
			assert.InEpsilon(t, batches/oneIn, followed[place].Load(), 0.15, "place %d", place)
		}
	})
}
