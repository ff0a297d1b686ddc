package outages

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/impl/replicated"
)

// journal records the calls of a load, and checks the promises of docs/embedding.md. A command's position is the machine's count after it.
type journal struct {
	// submitting makes the order of calls that of their submission.
	submitting sync.Mutex

	mu    sync.Mutex // guards the following fields, and the calls
	calls []*loadCall
	// seen is the highest count that a linearizable call has returned, and written that of each node's writes.
	seen    int
	written map[*replicated.Node]int
}

type loadCall struct {
	*callers
	node         *replicated.Node
	ctx          pooledContext
	began, ended time.Time
	// follows is the count that the call must observe at least.
	follows  int
	position int // 0 unless a machine has executed it
	ranTwice bool
	answer   int
	err      error
}

// begin returns the call's id.
func (j *journal) begin(c *loadCall) int {
	j.mu.Lock()
	defer j.mu.Unlock()
	c.began, c.follows = time.Now(), j.seen
	if c.method == queryStale {
		c.follows = j.written[c.node]
	}
	j.calls = append(j.calls, c)
	return len(j.calls) - 1
}

func (j *journal) executed(id, position int) {
	j.mu.Lock()
	defer j.mu.Unlock()
	c := j.calls[id]
	c.ranTwice = c.ranTwice || c.position != 0 && c.position != position
	c.position = position
}

func (j *journal) end(c *loadCall, result []byte, err error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	c.ended, c.err = time.Now(), err
	if err != nil {
		return
	}
	c.answer = numberAt(result, 0)
	if c.method != queryStale {
		j.seen = max(j.seen, c.answer)
	}
	if c.method.writes() {
		j.written[c.node] = max(j.written[c.node], c.answer)
	}
}

// brokenPromise describes what is wrong with a call, or is empty. submitted is the last position of its node's earlier submissions.
func (c *loadCall) brokenPromise(submitted int) string {
	hasRun := c.position != 0
	limit, _ := c.ctx.Context.Deadline()
	switch {
	case c.ranTwice:
		return "ran twice, or at different positions"
	case hasRun && c.err != nil && !errors.Is(c.err, replicated.ErrUnknown):
		return "ran after a definite error"
	case hasRun && c.position < submitted:
		return "ran before an earlier submission"
	case c.err == nil && c.method.writes() && c.answer != c.position:
		return "returned another command's result"
	case c.err == nil && c.answer < c.follows:
		return "missed a write that had returned"
	case c.method != queryStale && c.ended.After(limit):
		return "returned after its deadline"
	case c.ctx.wasUsedLate.Load():
		return "used its context after it had returned"
	}
	return ""
}

// measure adds the figures of the load, whose calls have all returned.
func (j *journal) measure(figures Measures, log io.Writer) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	var latencies []time.Duration
	var failed, unknown, broken int
	submitted := map[*replicated.Node]int{}
	for id, c := range j.calls {
		if why := c.brokenPromise(submitted[c.node]); why != "" {
			fmt.Fprintln(log, "call", id, "of", c.method, why)
			broken++
		}
		if c.method == submit {
			submitted[c.node] = max(submitted[c.node], c.position)
		}
		if errors.Is(c.err, replicated.ErrUnknown) {
			unknown++
		}
		if c.isBackground {
			continue
		}
		latencies = append(latencies, c.ended.Sub(c.began))
		if c.err != nil {
			failed++
		}
	}
	fmt.Fprintln(log, "checked", len(j.calls), "calls")
	if len(latencies) == 0 {
		return errors.New("the load has made no call")
	}
	slices.Sort(latencies)
	figures[LoadLatency] = milliseconds(latencies[len(latencies)*9/10])
	figures[LoadFailed] = percent(failed, len(latencies))
	figures[LoadUnknown] = percent(unknown, len(j.calls))
	figures[BrokenPromises] = broken
	return nil
}
