package replicated

import (
	"time"

	"github.com/quorate/quorate/impl/node"
)

// BatchMachine is a [DiskMachine] that applies several commands in one transaction. That helps if transactions are
// costly and many commands are pending.
type BatchMachine interface {
	DiskMachine
	// ApplyBatch is called instead of ApplyAt. It must have the effect of ApplyAt for each command in order, and return
	// one result for each. Nodes divide the commands into different batches, so no result may depend on that.
	ApplyBatch(indexes []int64, commands [][]byte) (results [][]byte, err error)
}

// groupMachine implements [node.GroupApplier] for a BatchMachine.
type groupMachine struct {
	machine
	user BatchMachine
}

func (m groupMachine) ApplyGroup(batches []node.Batch) error {
	<-m.n.started
	began, before := time.Now(), m.n.machine.Executed()
	pending := m.n.machine.NewBatch()
	for _, b := range batches {
		if err := m.each(b, pending.Add); err != nil {
			return err
		}
	}
	if err := pending.Execute(m.user.ApplyBatch); err != nil {
		return err
	}
	m.n.meter.Add(m.n.machine.Executed()-before, time.Since(began))
	return nil
}
