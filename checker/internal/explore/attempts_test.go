package explore

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/sample"
)

// Queries use the same conditions for sending as the search.
func TestSendBlocked(t *testing.T) {
	s := Interned(&sample.Relay{Processes: 2, Conn: true, InFlight: 2}).(*interned)
	ping := s.intern(s.messages, 0, value(&sample.RelayM{Kind: sample.KindPing, Dst: 1}))
	used, free, other := s.inFlight.At(ping).route, contract.Route{Conn: 100}, contract.Route{Conn: 101}
	for name, c := range map[string]struct {
		takes      uint32
		sends      []contract.Route
		keep       bool
		busy, full bool
	}{
		"free":                  {sends: []contract.Route{free}},
		"in use":                {sends: []contract.Route{used}, busy: true},
		"freed by the step":     {takes: ping, sends: []contract.Route{used, free}},
		"kept":                  {takes: ping, keep: true, sends: []contract.Route{used}, busy: true},
		"two on one connection": {takes: ping, sends: []contract.Route{free, free}, busy: true},
		"too many":              {sends: []contract.Route{free, other}, full: true},
		"one takes no room":     {sends: []contract.Route{free, {Immediate: true}}},
	} {
		busy, full := s.sendBlocked(&Tuple{tupleNet: ping}, c.takes, &stepSends{c.sends, c.keep})
		assert.Equal(t, [2]bool{c.busy, c.full}, [2]bool{busy, full}, name)
	}
}
