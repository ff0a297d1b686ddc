package embedded

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// scripted is a program whose nodes never start. It runs a script instead.
type scripted struct {
	simcluster.Program
	script func(*ledger)
}

func (s scripted) Begin(c *simcluster.Cluster) []simcluster.Action {
	c.Nodes[0].Held = true
	l := &ledger{c: c}
	l.begin(0, Request{Method: Submit, Timeout: time.Second})
	l.begin(0, Request{Method: Submit, Timeout: time.Second})
	l.executed(1, 0, nil)
	s.script(l)
	return nil
}

func (scripted) Promote(*simcluster.Node) error { return errors.New("no leader") }

// Each check fails once. Command 0 has been executed at position 1.
func TestChecksFail(t *testing.T) {
	for want, script := range map[string]func(*ledger){
		"diverged: a machine has executed command 1 at position 1": func(l *ledger) { l.executed(1, 1, nil) },
		"diverged: a machine has executed command 1 at position 3": func(l *ledger) { l.executed(3, 1, nil) },
		"Apply is not deterministic":                               func(l *ledger) { l.executed(1, 0, []byte("a")) },
		"repeated: command 0 was executed at positions 1 and 2":    func(l *ledger) { l.executed(2, 0, nil) },
		"lost: node 1 has acknowledged command 1":                  func(l *ledger) { l.acknowledged(1, l.operations[1], nil) },
		"but node 1 gave its client":                               func(l *ledger) { l.acknowledged(1, l.operations[0], []byte("a")) },
		"diverged: command 1 was executed after one that was submitted later": func(l *ledger) {
			r := &replica{latest: l.operations[0]}
			l.sending(r, l.operations[1])
			l.submitted(l.operations[1])
			l.sending(r, l.operations[0])
			l.executed(2, 1, nil)
		},
		"diverged: command 1 for epoch 1 was executed after command 0 of epoch 2": func(l *ledger) {
			l.operations[0].epoch = 2
			l.operations[1].Method, l.operations[1].epoch = applyAsLeader, 1
			l.executed(2, 1, nil)
		},
		"command 0 was executed, although its error ruled that out": func(l *ledger) {
			l.failed(l.operations[0], Outcome{Err: context.Canceled})
		},
		"command 1 was executed, although its error ruled that out": func(l *ledger) {
			l.failed(l.operations[1], Outcome{Err: context.Canceled})
			l.executed(2, 1, nil)
		},
		"stuck: cannot make progress: add node 1: no leader": func(l *ledger) { l.executed(2, 1, nil) },
	} {
		run := simcluster.Run(simcluster.Config{Voters: 1, Unit: time.Second}, scripted{script: script})
		require.ErrorContains(t, run.Failure, want)
	}
}
