package gallery

import (
	"slices"

	"github.com/quorate/quorate/checker/model"
)

// Frame is a value and the bit that it is sent with.
type Frame struct{ Bit, Value bool }

// Link is a sender and a receiver, with a short, lossy queue in each direction.
type Link struct {
	Sent, Received Frame
	Acked          bool
	Frames         []Frame
	Acks           []bool
}

// AlternatingBit sends values over a lossy link. The sender repeats a frame until its bit is acknowledged.
func AlternatingBit(c *model.Config) *model.Model[Link] {
	capacity, impatient := c.Int("capacity", 2), c.Bug("no-wait", "the sender does not wait for the acknowledgement", "NothingSkipped")
	var initial []Link
	for _, b := range model.Tuples([]bool{false, true}, 3) {
		initial = append(initial, Link{Sent: Frame{b[0], b[1]}, Received: Frame{b[0], b[2]}, Acked: b[0]})
	}
	m := model.New("alternatingbit", initial...).Strict()
	model.Action(m, "Send", []bool{false, true}, func(s *Link, value bool) bool {
		ready := s.Acked == s.Sent.Bit || impatient
		s.Sent = Frame{!s.Sent.Bit, value}
		return ready && len(s.Frames) < capacity && push(&s.Frames, s.Sent)
	})
	m.Action("Repeat", func(s *Link) bool {
		return s.Acked != s.Sent.Bit && len(s.Frames) < capacity && push(&s.Frames, s.Sent)
	}).Fair()
	m.Action("Receive", func(s *Link) bool { return take(&s.Frames, 0, &s.Received) }).StronglyFair()
	m.Action("Ack", func(s *Link) bool { return len(s.Acks) < capacity && push(&s.Acks, s.Received.Bit) }).Fair()
	m.Action("ReceiveAck", func(s *Link) bool { return take(&s.Acks, 0, &s.Acked) }).StronglyFair()
	model.Action(m, "LoseFrame", model.Range[int](capacity), func(s *Link, i int) bool { return take(&s.Frames, i, new(Frame)) })
	model.Action(m, "LoseAck", model.Range[int](capacity), func(s *Link, i int) bool { return take(&s.Acks, i, new(bool)) })
	m.StepInvariant("NothingSkipped", func(before, after *Link) bool {
		return before.Sent == after.Sent || before.Received.Bit == before.Sent.Bit
	})
	m.LeadsTo("Delivers", func(s *Link) bool { return s.Acked != s.Sent.Bit }, func(s *Link) bool { return s.Received == s.Sent })
	return m
}

func push[T any](queue *[]T, item T) bool {
	*queue = append(*queue, item)
	return true
}

// take moves item i of a queue to a variable, and reports whether there is one.
func take[T any](queue *[]T, i int, to *T) bool {
	if i >= len(*queue) {
		return false
	}
	*to = (*queue)[i]
	*queue = slices.Delete(*queue, i, i+1)
	return true
}
