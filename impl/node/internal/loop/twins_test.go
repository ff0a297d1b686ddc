package loop

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
)

func TestTwins(t *testing.T) {
	for name, c := range map[string]struct {
		senders string // one letter for each message, and / for a new epoch
		gap     core.Ticks
		twins   bool
	}{
		"two processes take turns":           {"abababababab", 250, true},
		"one is much faster":                 {"aaabaaabaaab", 500, true},
		"a voter keeps restarting":           {"aabbccddeeffgg", 500, false},
		"a dead process has one late fetch":  {"aababbbbccbccc", 500, false},
		"its late fetches arrive in a burst": {"abababababab", 1, false},
		"a leader loses and wins elections":  {"ab/ab/ab/ab/ab", 500, false},
	} {
		var m twinMonitor
		epoch, now := core.Epoch(1), core.Ticks(10_000)
		for _, from := range c.senders {
			if from == '/' {
				epoch++
				continue
			}
			now += c.gap
			m.note(1, epoch, sender{number: int64(from)}, now, 2000)
			m.note(2, epoch, sender{}, now, 2000)
		}
		require.Equal(t, c.twins, m.found.Load() != nil, name)
	}
}
