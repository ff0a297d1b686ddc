package replicated

import (
	"time"

	"github.com/quorate/quorate/impl/node"
)

// machine implements [node.Machine].
type machine struct{ n *Node }

// stopping reports whether the node stops, which waits for the machine.
func (m machine) stopping() bool { return m.n.node.Stopping() }

func (m machine) Apply(b node.Batch) error {
	<-m.n.started
	began, before := time.Now(), m.n.machine.Executed()
	for _, r := range b.Records {
		if m.stopping() {
			return ErrStopped
		}
		if err := m.n.machine.Apply(r.Offset, r.Value); err != nil {
			return err
		}
	}
	m.n.meter.Add(m.n.machine.Executed()-before, time.Since(began))
	return nil
}

func (m machine) Snapshot() (func(node.SnapshotWriter) error, error) {
	write, err := m.n.machine.Snapshot()
	return func(w node.SnapshotWriter) error {
		return write(func(record []byte) error { return w.Append([][]byte{record}) })
	}, err
}

func (m machine) Load(r node.SnapshotReader) error {
	<-m.n.started
	return m.n.machine.Load(func(yield func([]byte) error) error {
		return r.Records(func(record []byte) error {
			if m.stopping() {
				return ErrStopped
			}
			return yield(record)
		})
	})
}

func (m machine) LeaderChange(node.Leadership) {
	<-m.n.started
	m.n.observeLeader()
}
