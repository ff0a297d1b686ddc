package outages

import (
	"encoding/binary"
	"io"
	"sync/atomic"
	"time"
)

// order is a command or a query of a load. It tells the machine what to do.
type order struct {
	id          int
	cost        time.Duration
	resultBytes int
}

const orderBytes = 24

// encode pads the order to a size.
func (o order) encode(size int) []byte {
	return padded(max(size, orderBytes), o.id, int(o.cost), o.resultBytes)
}

// decodeOrder fails for the commands and queries of the steady clients, which are shorter.
func decodeOrder(b []byte) (order, bool) {
	if len(b) < orderBytes {
		return order{}, false
	}
	return order{numberAt(b, 0), time.Duration(numberAt(b, 1)), numberAt(b, 2)}, true
}

func padded(size int, numbers ...int) []byte {
	b := make([]byte, max(size, 8*len(numbers)))
	for i, number := range numbers {
		binary.BigEndian.PutUint64(b[8*i:], uint64(number))
	}
	return b
}

func numberAt(b []byte, index int) int { return int(binary.BigEndian.Uint64(b[8*index:])) }

// countingMachine counts the commands of a load. Each result begins with that count.
type countingMachine struct {
	count   atomic.Int64
	journal *journal
}

func (m *countingMachine) Apply(command []byte) []byte {
	o, isOrder := decodeOrder(command)
	if !isOrder {
		return nil
	}
	time.Sleep(o.cost)
	position := int(m.count.Add(1))
	m.journal.executed(o.id, position)
	return padded(o.resultBytes, position)
}

func (m *countingMachine) Query(query []byte) []byte {
	o, _ := decodeOrder(query)
	time.Sleep(o.cost)
	return padded(0, int(m.count.Load()))
}

func (m *countingMachine) Snapshot() (func(io.Writer) error, error) {
	count := m.count.Load()
	return func(w io.Writer) error { return binary.Write(w, binary.BigEndian, count) }, nil
}

func (m *countingMachine) Restore(r io.Reader) error {
	var count int64
	err := binary.Read(r, binary.BigEndian, &count)
	m.count.Store(count)
	return err
}

// reportingMachine has digests, and answers queries beside commands.
type reportingMachine struct{ *countingMachine }

func (reportingMachine) QueriesRunBesideApply() {}

func (m reportingMachine) StateDigest() (hash uint64, size int64) {
	return uint64(m.count.Load()) + 1, 8
}
