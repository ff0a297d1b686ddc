package explore

import (
	"iter"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/sample"
)

// SmallRelay returns a relay of the same kind with fewer states.
func SmallRelay(sys contract.System[sample.RelayR, sample.RelayM, sample.RelayG]) contract.System[sample.RelayR, sample.RelayM, sample.RelayG] {
	small := *sys.(*sample.Relay)
	switch {
	case small.Conn:
		small.Processes, small.MaxSeq = 2, 2
	case small.Immediate:
		small.InFlight, small.Budgets[3] = 1, 0
	}
	return &small
}

type (
	RelayR = sample.RelayR
	RelayM = sample.RelayM
	RelayG = sample.RelayG
)

// Relays returns named variants of the relay.
func Relays() iter.Seq2[string, contract.System[sample.RelayR, sample.RelayM, sample.RelayG]] {
	return func(yield func(string, contract.System[sample.RelayR, sample.RelayM, sample.RelayG]) bool) {
		_ = yield("plain", &sample.Relay{Processes: 2, InFlight: 2, MaxSeq: 2, Budgets: [4]uint8{0, 1, 1, 1}}) &&
			yield("three", &sample.Relay{Processes: 3, InFlight: 2, MaxSeq: 1, Budgets: [4]uint8{0, 0, 0, 1}}) &&
			yield("connections", &sample.Relay{Processes: 3, Conn: true, InFlight: 2, MaxSeq: 1, Budgets: [4]uint8{0, 0, 1, 1}}) &&
			yield("immediate", &sample.Relay{Processes: 3, Immediate: true, InFlight: 1, MaxSeq: 1, Budgets: [4]uint8{0, 1, 1, 1}}) &&
			yield("immediate connections", &sample.Relay{Processes: 3, Immediate: true, Conn: true, InFlight: 2, MaxSeq: 1, Budgets: [4]uint8{0, 2, 0, 1}}) &&
			yield("mutated", &sample.Relay{Processes: 3, CountTwice: true, InFlight: 1, MaxSeq: 1, Budgets: [4]uint8{0, 1, 1, 1}}) &&
			yield("mutated immediate", &sample.Relay{Processes: 3, CountTwice: true, Immediate: true, InFlight: 2, MaxSeq: 1, Budgets: [4]uint8{0, 1, 0, 1}})
	}
}
