package gallery

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/model"
)

const (
	customers = 2
	tickets   = 3 // Tickets count from 1, and 0 is none.
)

// bakeryLabel is where a customer is in its program. The comments give the labels of the TLA+ specification.
type bakeryLabel uint8

const (
	outside      bakeryLabel = iota // ncs
	raisingFlag                     // e1
	readingAll                      // e2
	takingTicket                    // e3
	loweringFlag                    // e4
	awaitingFlag                    // w1
	awaitingTurn                    // w2
	served                          // cs
	leaving                         // exit
)

type customer struct {
	At        bakeryLabel
	Flag      bool
	Ticket    uint8
	Highest   uint8 // of the tickets that it has read
	Awaited   uint8
	Unchecked [customers]bool
}

func (c *customer) waits() bool      { return c.At == awaitingFlag || c.At == awaitingTurn }
func (c *customer) checkedAll() bool { return c.Unchecked == [customers]bool{} }

func (c *customer) uncheckOthers(self model.Actor) {
	for i := range c.Unchecked {
		c.Unchecked[i] = i != int(self)
	}
}

type shop struct {
	Customers [customers]customer `model:"by=Actor"`
}

// precedes orders customers by their tickets, and then by their numbers.
func (s *shop) precedes(i, j int) bool {
	a, b := s.Customers[i].Ticket, s.Customers[j].Ticket
	return a < b || a == b && i < j
}

// staysAhead reports whether j cannot be served while i keeps its ticket.
func (s *shop) staysAhead(i, j int) bool {
	ticket, other := s.Customers[i].Ticket, &s.Customers[j]
	if ticket == 0 {
		return false
	}
	switch other.At {
	case readingAll:
		return other.Unchecked[i] || other.Highest >= ticket
	case takingTicket:
		return other.Highest >= ticket
	case loweringFlag:
		return s.precedes(i, j)
	case awaitingFlag, awaitingTurn:
		return s.precedes(i, j) && other.Unchecked[i]
	}
	return other.At != served
}

// inductive is the invariant from which mutual exclusion is proved.
func (s *shop) inductive() bool {
	for i := range s.Customers {
		c := &s.Customers[i]
		needsTicket := c.At == loweringFlag || c.waits() || c.At == served
		needsFlag := c.At == readingAll || c.At == takingTicket
		if needsTicket && c.Ticket == 0 || needsFlag && !c.Flag || c.waits() && c.Unchecked[i] {
			return false
		}
		for j := range s.Customers {
			passed := c.At == served || c.waits() && !c.Unchecked[j]
			if j != i && passed && !s.staysAhead(i, j) {
				return false
			}
		}
		if c.At == awaitingTurn {
			other := &s.Customers[c.Awaited]
			hasRead := other.At == takingTicket || other.At == readingAll && !other.Unchecked[i]
			if int(c.Awaited) == i || hasRead && other.Highest < c.Ticket {
				return false
			}
		}
	}
	return true
}

// inductiveShops returns every state that satisfies the inductive invariant, whether it is reachable or not.
func inductiveShops() (shops []shop) {
	var all []customer
	for at := range leaving + 1 {
		for _, bits := range model.Tuples([]bool{false, true}, 1+customers) {
			for _, numbers := range model.Tuples(model.Range[uint8](tickets), 2) {
				for awaited := range uint8(customers) {
					all = append(all, customer{at, bits[0], numbers[0], numbers[1], awaited, [customers]bool(bits[1:])})
				}
			}
		}
	}
	for _, a := range all {
		for _, b := range all {
			if s := (shop{[customers]customer{a, b}}); s.inductive() {
				shops = append(shops, s)
			}
		}
	}
	return shops
}

func TestInductiveShops(t *testing.T) {
	require.Equal(t, 655_200, len(inductiveShops())) // as in TLC
}

// bakery is Leslie Lamport's bakery algorithm, after his and Stephan Merz's Bakery in the TLA+ examples. A write is
// not atomic: the variable may take any values before the final one. As published, the search starts from every state
// of the inductive invariant. With inductive=0, it starts from the algorithm's initial state.
func bakery(c *model.Config) *model.Model[shop] {
	type pair = model.Pair[model.Actor, uint8]
	ignoresFlag := c.Bug("ignore-flag", "a customer does not wait for one that is taking a ticket", "Inductive")
	initial := []shop{{}}
	if c.Int("inductive", 1) > 0 {
		initial = inductiveShops()
	}
	m, all := model.New("bakery", initial...).Strict(), model.Range[model.Actor](customers)
	withOther, withTicket := model.Pairs(all, model.Range[uint8](customers)), model.Pairs(all, model.Range[uint8](tickets))

	model.Action(m, "Arrive", all, func(s *shop, self model.Actor) bool {
		return change(&s.Customers[self].At, outside, raisingFlag)
	})
	model.Action(m, "GarbleFlag", all, func(s *shop, self model.Actor) bool {
		c := &s.Customers[self]
		c.Flag = !c.Flag
		return c.At == raisingFlag || c.At == loweringFlag
	})
	model.Action(m, "GarbleTicket", withTicket, func(s *shop, p pair) bool {
		c := &s.Customers[p.A]
		c.Ticket = p.B
		return c.At == takingTicket || c.At == leaving
	})
	model.Action(m, "RaiseFlag", all, func(s *shop, self model.Actor) bool {
		c := &s.Customers[self]
		c.Flag, c.Highest = true, 0
		c.uncheckOthers(self)
		return change(&c.At, raisingFlag, readingAll)
	})
	model.Action(m, "Read", withOther, func(s *shop, p pair) bool {
		c := &s.Customers[p.A]
		c.Highest = max(c.Highest, s.Customers[p.B].Ticket)
		return c.At == readingAll && change(&c.Unchecked[p.B], true, false)
	})
	model.Action(m, "EndReading", all, func(s *shop, self model.Actor) bool {
		c := &s.Customers[self]
		return c.checkedAll() && change(&c.At, readingAll, takingTicket)
	})
	model.Action(m, "TakeTicket", withTicket, func(s *shop, p pair) bool {
		c := &s.Customers[p.A]
		c.Ticket = p.B
		return c.Ticket > c.Highest && change(&c.At, takingTicket, loweringFlag)
	})
	model.Action(m, "LowerFlag", all, func(s *shop, self model.Actor) bool {
		c := &s.Customers[self]
		c.Flag = false
		c.uncheckOthers(self)
		return change(&c.At, loweringFlag, awaitingFlag)
	})
	model.Action(m, "PassFlag", withOther, func(s *shop, p pair) bool {
		c := &s.Customers[p.A]
		c.Awaited = p.B
		lowered := !s.Customers[p.B].Flag || ignoresFlag
		return c.Unchecked[p.B] && lowered && change(&c.At, awaitingFlag, awaitingTurn)
	})
	model.Action(m, "PassTicket", all, func(s *shop, self model.Actor) bool {
		c := &s.Customers[self]
		c.Unchecked[c.Awaited] = false
		first := s.Customers[c.Awaited].Ticket == 0 || s.precedes(int(self), int(c.Awaited))
		return first && change(&c.At, awaitingTurn, awaitingFlag)
	})
	model.Action(m, "Enter", all, func(s *shop, self model.Actor) bool {
		c := &s.Customers[self]
		return c.checkedAll() && change(&c.At, awaitingFlag, served)
	})
	model.Action(m, "Leave", all, func(s *shop, self model.Actor) bool {
		return change(&s.Customers[self].At, served, leaving)
	})
	model.Action(m, "ReturnTicket", all, func(s *shop, self model.Actor) bool {
		c := &s.Customers[self]
		c.Ticket = 0
		return change(&c.At, leaving, outside)
	})
	m.Invariant("Exclusive", func(s *shop) bool { return s.Customers[0].At != served || s.Customers[1].At != served })
	m.Invariant("Inductive", (*shop).inductive)
	return m
}
