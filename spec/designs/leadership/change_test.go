package leadership

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// Only the mutation KAFKA-13173 calls Merge in a model. Two records that change different fields must not undo each
// other.
func TestMerge(t *testing.T) {
	of := Partition{Replicas: 0b11111, Adding: 0b10000, Removing: 0b01000, ISR: 0b00011, ELR: 0b00100, Last: None, LeaderEpoch: 1}
	changes := map[string]func(*Partition){
		"replicas":   func(p *Partition) { p.Replicas = 0b111111 },
		"adding":     func(p *Partition) { p.Adding = 0 },
		"removing":   func(p *Partition) { p.Removing = 0b01100 },
		"ISR":        func(p *Partition) { p.ISR = 0b00001 },
		"ELR":        func(p *Partition) { p.ELR = 0b00110 },
		"leader":     func(p *Partition) { p.Leader, p.LeaderEpoch = 1, 2 },
		"last":       func(p *Partition) { p.Last = 1 },
		"recovering": func(p *Partition) { p.Recovering = 1 },
	}
	for first, one := range changes {
		now := of
		one(&now)
		assert.Equal(t, now, Merge(now, of, of), "%s, then nothing", first)
		for second, other := range changes {
			if first == second {
				continue
			}
			to, want := of, now
			other(&to)
			other(&want)
			want.Epoch++
			assert.Equal(t, want, Merge(now, of, to), "%s, then %s", first, second)
		}
	}
}
