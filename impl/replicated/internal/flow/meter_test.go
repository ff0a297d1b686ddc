package flow

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestFixedTimeIsNoCost(t *testing.T) {
	const ms = time.Millisecond
	m := Meter{HasFixedTime: true}
	m.Add(1, 50*ms)
	for range 20 {
		m.Add(100, 50*ms+100*ms)
	}
	require.InDelta(t, ms, m.Cost(), float64(ms/10))

	// One slow command does not hide the cost of those that follow.
	m.Add(1, 200*ms)
	for range 20 {
		m.Add(100, 50*ms+100*ms)
	}
	require.InDelta(t, ms, m.Cost(), float64(ms/10))

	// Commands that all take seconds are not taken for free.
	for range 20 {
		m.Add(1, 5*time.Second)
	}
	require.InDelta(t, 5*time.Second-maxFixedTime, m.Cost(), float64(50*ms))
}
