package p

type Message struct {
	Epoch, Offset int64
	Old           bool
}

type Replica struct{ Epoch, End int64 }

func Handle(r *Replica, m *Message) *Message {
	if m.Epoch < r.Epoch || m.Old {
		return nil
	}
	r.Epoch = m.Epoch
	r.End = m.Offset
	return &Message{Epoch: r.Epoch, Offset: r.End}
}
