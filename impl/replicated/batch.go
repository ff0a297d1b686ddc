package replicated

import "github.com/quorate/quorate/impl/node"

// BatchMachine is a [DiskMachine] that applies several commands in one transaction. That helps if transactions are
// costly and many commands are pending. Omit it if one command takes 50 ms or more, and a transaction much less: under
// overload, the node would take the cost of such commands for that of the transaction, and admit too many.
type BatchMachine interface {
	DiskMachine
	// ApplyBatch is called instead of ApplyAt, which is never called and may panic, like Apply.
	// It must have the effect of ApplyAt for each command in order, and return
	// one result for each. Nodes divide the commands into different batches, so no result may depend on that.
	ApplyBatch(indexes []int64, commands [][]byte) (results [][]byte, err error)
}

// ConcurrentMachine is a machine of any kind whose Query may run while it applies commands, for example on a snapshot of its
// database. Slow queries then do not delay commands. A query must see all commands that have returned, and no part of another.
//
// Result, which stands for a command that is replayed, may run beside a query too. The other methods never do.
// Commands continue while Snapshot or Sync waits for one, but new queries wait.
type ConcurrentMachine interface {
	StateMachine
	// QueriesRunBesideApply only marks the machine, and is never called.
	QueriesRunBesideApply()
}

// groupMachine implements [node.GroupApplier] for a BatchMachine.
type groupMachine struct {
	machine
	user BatchMachine
}

func (m groupMachine) ApplyGroup(batches []node.Batch) error {
	<-m.n.started
	for _, b := range batches {
		if err := m.n.adoptFirstState(b); err != nil {
			return err
		}
	}
	return m.metered(func() error {
		pending := m.n.machine.NewBatch()
		for _, b := range batches {
			if err := m.each(b, pending.Add); err != nil {
				return err
			}
		}
		return pending.Execute(m.user.ApplyBatch)
	})
}
