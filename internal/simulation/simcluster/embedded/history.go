package embedded

import (
	"time"

	"github.com/quorate/quorate/checker/linear"
)

// Call is a command or a query as its client saw it.
type Call struct {
	Op
	Client int
	// Era is that of the cluster. A recovery may lose commands, so each era has a history of its own.
	Era     int
	Outcome linear.Outcome
	// Answer is what the client has received, if the outcome is known.
	Answer           []byte
	Called, Returned time.Duration
}

// Calls returns all operations of the clients.
func (e *Program) Calls() (calls []Call) {
	for _, o := range e.ledger.operations {
		call := Call{Op: o.Op, Client: o.client, Era: o.era, Outcome: linear.Unknown, Called: o.called, Returned: o.called}
		switch {
		case o.answer != nil:
			call.Outcome, call.Answer, call.Returned = linear.Known, o.answer.result, o.answer.at
		case o.refused:
			call.Outcome = linear.Failed
		}
		calls = append(calls, call)
	}
	return calls
}

// LastRestored returns the last command in the state with which an era began, or nil.
func (e *Program) LastRestored(era int) []byte { return e.ledger.lastRestored[era] }
