package gallery

import (
	"slices"

	"github.com/quorate/quorate/checker/model"
)

const (
	nanoNodes  = 2 // Each has the account and the key of its own number.
	nanoHashes = 4
	nanoCoins  = 3
)

type blockKind uint8

const (
	noBlock blockKind = iota
	genesisBlock
	openBlock
	sendBlock
	receiveBlock
	changeBlock
)

type (
	// nanoBlock has zeros in the fields that its kind does not use.
	nanoBlock struct {
		Kind                                 blockKind
		Previous, Source                     uint8 // hashes
		Account, Destination, Representative uint8
		Balance                              uint8
	}
	signedBlock struct {
		Block        nanoBlock
		Hash, Signer uint8
	}
	// nanoLedger holds the blocks that a node has confirmed, by hash.
	nanoLedger [nanoHashes]signedBlock
	nanoNode   struct {
		Ledger   nanoLedger
		Received model.Set[signedBlock]
	}
	lattice struct {
		Nodes [nanoNodes]nanoNode `model:"by=Actor"`
		// Hashed is the hash function: a new block gets the first free index.
		Hashed [nanoHashes]nanoBlock
	}
)

func (b nanoBlock) startsChain() bool { return b.Kind == genesisBlock || b.Kind == openBlock }

func (l *nanoLedger) has(hash uint8) bool { return l[hash].Block.Kind != noBlock }

func (l *nanoLedger) any(is func(nanoBlock) bool) bool {
	return slices.ContainsFunc(l[:], func(b signedBlock) bool { return is(b.Block) })
}

// owner returns the account whose chain a block starts or extends.
func (l *nanoLedger) owner(b nanoBlock) uint8 {
	for !b.startsChain() {
		b = l[b.Previous].Block
	}
	return b.Account
}

func (l *nanoLedger) balance(hash uint8) uint8 {
	switch b := l[hash].Block; b.Kind {
	case openBlock:
		return l.amount(b.Source)
	case receiveBlock:
		return l.balance(b.Previous) + l.amount(b.Source)
	case changeBlock:
		return l.balance(b.Previous)
	default:
		return b.Balance
	}
}

// amount returns the coins that a send block transfers.
func (l *nanoLedger) amount(hash uint8) uint8 {
	return l.balance(l[hash].Block.Previous) - l[hash].Block.Balance
}

func (l *nanoLedger) pays(hash, account uint8) bool {
	return l[hash].Block.Kind == sendBlock && l[hash].Block.Destination == account
}

// admits reports whether a received block may be confirmed, apart from its signature.
func (l *nanoLedger) admits(b nanoBlock) bool {
	if b.Kind == openBlock {
		opened := l.any(func(other nanoBlock) bool { return other.startsChain() && other.Account == b.Account })
		return !opened && l.pays(b.Source, b.Account)
	}
	if !l.has(b.Previous) {
		return false
	}
	switch b.Kind {
	case sendBlock:
		return b.Balance <= l.balance(b.Previous)
	case receiveBlock:
		collected := l.any(func(other nanoBlock) bool {
			return (other.Kind == openBlock || other.Kind == receiveBlock) && other.Source == b.Source
		})
		return !collected && l.pays(b.Source, l.owner(b))
	}
	return true
}

// drafts calls add with each block that an account may create.
func (l *nanoLedger) drafts(account uint8, add func(nanoBlock)) {
	for hash := range uint8(nanoHashes) {
		if l.pays(hash, account) {
			for other := range uint8(nanoNodes) {
				add(nanoBlock{Kind: openBlock, Account: account, Source: hash, Representative: other})
			}
		}
		if !l.has(hash) || l.owner(l[hash].Block) != account {
			continue
		}
		for other := range uint8(nanoNodes) {
			add(nanoBlock{Kind: changeBlock, Previous: hash, Representative: other})
			for left := range min(l.balance(hash), nanoCoins) + 1 {
				add(nanoBlock{Kind: sendBlock, Previous: hash, Destination: other, Balance: left})
			}
		}
		for source := range uint8(nanoHashes) {
			if l.pays(source, account) {
				add(nanoBlock{Kind: receiveBlock, Previous: hash, Source: source})
			}
		}
	}
}

func (s *lattice) sign(b nanoBlock, signer model.Actor) signedBlock {
	hash := slices.Index(s.Hashed[:], b)
	if hash < 0 {
		hash = slices.Index(s.Hashed[:], nanoBlock{})
		s.Hashed[hash] = b
	}
	return signedBlock{b, uint8(hash), uint8(signer)}
}

// nano is the first protocol of the Nano currency, after Andrew Helwer's NanoBlockchain in the TLA+ examples. It stops
// when all hashes are used.
//
// The original hides two variables with a VIEW. The last hash is omitted here, since it is only read to see whether a
// genesis block exists. The hash function adds no states, since each hashed block stays in every node with its hash.
func nano(c *model.Config) *model.Model[lattice] {
	type (
		draft    = model.Pair[model.Actor, nanoBlock]
		delivery = model.Pair[model.Actor, signedBlock]
	)
	hashes := c.Int("hashes", nanoHashes)
	wrongKey := c.Bug("wrong-key", "the genesis block is signed by another account", "Signed")
	exhausted := func(s *lattice) bool { return s.Hashed[hashes-1].Kind != noBlock }
	m, nodes := model.New("nano", lattice{}).Strict(), model.Range[model.Actor](nanoNodes)

	model.Action(m, "Genesis", nodes, func(s *lattice, self model.Actor) bool {
		if s.Hashed[0].Kind != noBlock {
			return false
		}
		b := s.sign(nanoBlock{Kind: genesisBlock, Account: uint8(self), Balance: nanoCoins}, self)
		if wrongKey {
			b.Signer = 0
		}
		for i := range s.Nodes {
			s.Nodes[i].Ledger[b.Hash] = b
		}
		return true
	})
	model.Choice(m, "Create", func(s *lattice) (enabled []draft) {
		if exhausted(s) {
			return nil
		}
		enabled = make([]draft, 0, 32) // enough for most states
		for _, self := range nodes {
			s.Nodes[self].Ledger.drafts(uint8(self), func(b nanoBlock) { enabled = append(enabled, draft{A: self, B: b}) })
		}
		return enabled
	}, func(s *lattice, d draft) bool {
		b := s.sign(d.B, d.A)
		for i := range s.Nodes {
			s.Nodes[i].Received.Add(b)
		}
		return true
	})
	model.Choice(m, "Confirm", func(s *lattice) (enabled []delivery) {
		if exhausted(s) {
			return nil
		}
		for _, self := range nodes {
			n := &s.Nodes[self]
			for b := range n.Received.All() {
				if n.Ledger.admits(b.Block) && b.Signer == n.Ledger.owner(b.Block) && s.Hashed[b.Hash] == b.Block {
					enabled = append(enabled, delivery{A: self, B: b})
				}
			}
		}
		return enabled
	}, func(s *lattice, d delivery) bool {
		n := &s.Nodes[d.A]
		n.Ledger[d.B.Hash] = d.B
		return n.Received.Remove(d.B)
	})
	m.Invariant("Signed", func(s *lattice) bool {
		for i := range s.Nodes {
			l := &s.Nodes[i].Ledger
			for hash, b := range l {
				if b.Block.Kind != noBlock && (int(b.Hash) != hash || b.Signer != l.owner(b.Block)) {
					return false
				}
			}
		}
		return true
	})
	m.AtEnd("Exhausted", exhausted)
	return m
}
