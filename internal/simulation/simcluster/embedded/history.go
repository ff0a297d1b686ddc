package embedded

// This file returns what the clients have seen, for the check of linearizability.

import "time"

// Call is a command or a query as its client saw it.
type Call struct {
	Op
	Client int
	// Era is that of the cluster. A recovery may lose commands, so each era has a history of its own.
	Era int
	// Answered is set if the client has received Answer. Refused is set if its error ruled out an effect.
	Answered, Refused bool
	Answer            []byte
	Called, Returned  time.Duration
}

// Calls returns all operations of the clients.
func (e *Program) Calls() (calls []Call) {
	for _, o := range e.ledger.operations {
		call := Call{Op: o.op(), Client: o.client, Era: o.era, Refused: o.refused, Called: o.called, Returned: o.called}
		if o.answer != nil {
			call.Answered, call.Answer, call.Returned = true, o.answer.result, o.answer.at
		}
		calls = append(calls, call)
	}
	return calls
}

// LastRestored returns the last command in the state with which an era began, or nil.
func (e *Program) LastRestored(era int) []byte { return e.ledger.lastRestored[era] }
