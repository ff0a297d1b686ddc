package gallery

import "github.com/quorate/quorate/checker/model"

// Buyer may repeat its order once, and then cancel it.
type Buyer struct {
	Tries     int
	Cancelled bool
}

// Shop charges for an order once.
type Shop struct {
	Charged bool
	Balance int
}

// Transfer is a message from the buyer to the shop.
type Transfer struct {
	Kind   string
	Amount int
}

// Sale is a buyer and a shop, connected by TCP.
type Sale struct {
	Buyers  [1]Buyer `model:"role"`
	Shops   [1]Shop  `model:"role"`
	Network model.Network[Transfer]
}

// Payment must not refund more than it has charged. Its bug shows only behind a message that the shop ignores.
func Payment(c *model.Config) *model.Model[Sale] {
	refundsEachTry := c.Bug("refund-each-try", "the buyer asks for one refund for each try", "NoLoss")
	m := model.New("payment", Sale{Network: model.Network[Transfer]{FIFO: true}}).Strict()
	network := func(s *Sale) *model.Network[Transfer] { return &s.Network }
	buyers := model.NewActors(m, func(s *Sale) []Buyer { return s.Buyers[:] }, network)
	shops := model.NewActors(m, func(s *Sale) []Shop { return s.Shops[:] }, network)

	buyers.Action("Order", func(b *Buyer, out *model.Outbox[Transfer]) bool {
		if b.Tries == 2 || b.Cancelled {
			return false
		}
		b.Tries++
		out.Multicast(shops.All(), Transfer{Kind: "charge", Amount: 1})
		return true
	})
	buyers.Action("Cancel", func(b *Buyer, out *model.Outbox[Transfer]) bool {
		if b.Tries == 0 || b.Cancelled {
			return false
		}
		b.Cancelled = true
		refund := Transfer{Kind: "refund", Amount: 1}
		if refundsEachTry {
			refund.Amount = b.Tries
		}
		out.Multicast(shops.All(), refund)
		return true
	})

	shops.On("charge", func(s *Shop, e model.Envelope[Transfer], _ *model.Outbox[Transfer]) bool {
		if s.Charged {
			return false
		}
		s.Charged, s.Balance = true, s.Balance+e.Body.Amount
		return true
	}).Ignores()
	shops.On("refund", func(s *Shop, e model.Envelope[Transfer], _ *model.Outbox[Transfer]) bool {
		s.Balance -= e.Body.Amount
		return true
	})

	m.Invariant("NoLoss", func(s *Sale) bool { return s.Shops[0].Balance >= 0 })
	return m
}
