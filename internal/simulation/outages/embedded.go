package outages

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"sync/atomic"
	"syscall"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// embedded is the program of package replicated. Each node is an entrance.
type embedded struct {
	r       *run
	nodes   []atomic.Pointer[replicated.Node] // nil unless the node is open
	journal journal
}

func newEmbedded(r *run) program {
	return &embedded{r, make([]atomic.Pointer[replicated.Node], r.voters), journal{written: map[*replicated.Node]int{}}}
}

func (e *embedded) newMachine() replicated.StateMachine {
	m := &countingMachine{journal: &e.journal}
	if e.r.hasReports {
		return reportingMachine{m}
	}
	return m
}

func (e *embedded) serve(m *member, p *simhost.Process) {
	stop := make(chan os.Signal, 1)
	p.Host.Notify(stop, os.Interrupt, syscall.SIGTERM)
	cfg := replicated.Config{
		ID: m.id, Dir: dataDir, Addr: m.addr(), Machine: e.newMachine(), Bootstrap: true,
		Logger: slog.New(slog.NewTextHandler(e.r.log, nil)),
		Tune: func(c *node.Config) {
			c.Host = p.Host
			c.Core.FetchTimeout = core.Ticks(e.r.timeouts.fetch.Milliseconds())
			c.Core.RequestTimeout = core.Ticks(e.r.timeouts.request.Milliseconds())
			c.Core.ElectionTimeout = core.Ticks(e.r.timeouts.election.Milliseconds())
		},
	}
	for _, peer := range e.r.members {
		cfg.Join = append(cfg.Join, peer.addr())
	}
	n, err := replicated.Open(p.Context, cfg)
	if err != nil {
		e.r.must(err)
		return
	}
	e.nodes[m.id].Store(n)
	select {
	case <-stop:
	case <-n.Done():
	}
	e.nodes[m.id].CompareAndSwap(n, nil)
	n.Close() // the clients' calls show the effects of an error
}

func (e *embedded) isReady(m *member) bool {
	ctx, cancel := context.WithTimeout(e.r.ctx, deadline)
	defer cancel()
	return e.call(ctx, m.id, write) == nil
}

func (e *embedded) entrances() int { return len(e.nodes) }

func (e *embedded) call(ctx context.Context, entrance int, k kind) (err error) {
	n := e.nodes[entrance].Load()
	switch {
	case n == nil:
		return errDown
	case k == write:
		_, err = n.Apply(ctx, []byte("a small command"))
	case k == read:
		_, err = n.Query(ctx, nil)
	case k == refusal:
		const stranger = 99
		answer := n.TransferLeadership(ctx, stranger)
		if answer == nil || !strings.Contains(answer.Error(), "is not a voter") {
			err = fmt.Errorf("a transfer to a stranger returns %v", answer)
		}
	}
	return err
}

// transfer asks a node to make another one the leader.
func (e *embedded) transfer(at, to *member) error {
	ctx, cancel := context.WithTimeout(e.r.ctx, deadline)
	defer cancel()
	return e.nodes[at.id].Load().TransferLeadership(ctx, to.id)
}
