package replicated_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated"
)

// tally returns each command as its result, and answers how often it has executed one.
type tally struct {
	stateless
	runs map[string]int
}

func (m *tally) Apply(command []byte) []byte {
	m.runs[string(command)]++
	return command
}

func (m *tally) Query(command []byte) []byte { return []byte(strconv.Itoa(m.runs[string(command)])) }

// Callers share groups and their buffers, while some give up, the leader changes, and batches must be divided.
func TestEachCallerOfAGroupHasItsOwnOutcome(t *testing.T) {
	prepare := func(c *damageable) {
		c.tune = func(cfg *replicated.Config) {
			tune := cfg.Tune
			cfg.Machine, cfg.Tune = &tally{runs: map[string]int{}}, func(cfg *node.Config) {
				tune(cfg)
				cfg.Core.MaxBatchRecords = 20
			}
		}
	}
	onDamageable(t, 3, prepare, func(c *damageable) {
		var callers sync.WaitGroup
		for caller := range 100 {
			callers.Go(func() {
				n, random := c.nodes[1+caller%2], rand.New(rand.NewPCG(1, uint64(caller)))
				allowedRuns := map[string]string{}
				for i := range 20 {
					command, patience := fmt.Sprint(caller, "/", i), time.Minute
					if random.IntN(3) == 0 {
						patience = time.Duration(random.IntN(10)) * time.Millisecond
					}
					began := time.Now()
					switch result, err := n.Apply(c.within(patience), []byte(command)); {
					case err == nil || patience == time.Minute:
						assert.Equal(c.t, command, string(result), err)
						allowedRuns[command] = "1"
					case errors.Is(err, replicated.ErrUnknown):
						allowedRuns[command] = "0 1"
					default:
						allowedRuns[command] = "0"
					}
					assert.LessOrEqual(c.t, time.Since(began), patience)
				}
				time.Sleep(time.Second)
				for command, allowed := range allowedRuns {
					assert.Contains(c.t, allowed, string(must(n.QueryStale([]byte(command)))), command)
				}
			})
		}
		for _, to := range []int{2, 3, 1} {
			time.Sleep(30 * time.Millisecond)
			assert.NoError(c.t, c.nodes[to].TransferLeadership(c.within(time.Minute), to))
		}
		callers.Wait()
	})
}

// A burst needs one batch, after the one that its first command may have started alone.
func TestBurstOfSubmissionsSharesRoundTrips(t *testing.T) {
	const trip, size = 100 * time.Millisecond, 8000
	synctest.Test(t, func(t *testing.T) {
		nodes := simulatedVoters(t, time.Millisecond, trip, nil)
		for id, trips := range []time.Duration{3, 6} { // at the leader, and at a follower
			var took []time.Duration
			for range 4 { // the first opens the session and the window
				began := time.Now()
				for range size - 1 {
					nodes[id].Submit(t.Context(), zeros(1))
				}
				must(nodes[id].Submit(t.Context(), zeros(1)).Result())
				took = append(took, time.Since(began))
			}
			t.Log(took)
			require.Less(t, (took[1]+took[2]+took[3])/3, trips*trip)
		}
	})
}
