package replicated

import "github.com/quorate/quorate/impl/node"

// BatchMachine is a [DiskMachine] that applies several commands in one transaction. That helps if transactions are
// costly and many commands are pending.
//
// Omit it if one command takes 50 ms or more, and an empty transaction much less. The node counts the time of a transaction with
// one command as a fixed cost, which further commands do not add to. It would therefore underestimate such commands, and under
// overload admit more of them than the machine can execute before their deadlines.
type BatchMachine interface {
	DiskMachine
	// ApplyBatch is called instead of ApplyAt, which is never called and may panic, like Apply.
	// It must have the effect of ApplyAt for each command in order, and return
	// one result for each. Nodes divide the commands into different batches, so no result may depend on that.
	ApplyBatch(indexes []int64, commands [][]byte) (results [][]byte, err error)
}

// groupMachine implements [node.GroupApplier] for a BatchMachine.
type groupMachine struct {
	machine
	user BatchMachine
}

// ApplyGroup executes the commands of consecutive committed batches in one call of ApplyBatch.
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
