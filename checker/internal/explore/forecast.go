package explore

// This file estimates the final size of a search from the widths of its levels so far.

import (
	"fmt"
	"math"
	"time"
)

// The level widths of a breadth-first search roughly follow a bell curve: the growth of their logarithm slows by
// about the same amount at each level. A forecast averages that slowdown since the fastest growth, and extrapolates
// until a level would be empty. Its error was measured on all models (testdata/levels.txt). The range that is shown
// is right for nine models in ten, and no range is shown while it is too wide to be useful.
const (
	forecastLevels = 12    // the minimum number of levels for a forecast
	forecastStates = 2_000 // the minimum number of states for a forecast
	forecastWidth  = 5     // the maximum ratio of a range's upper end to its lower end
)

// forecastSpread holds the 5th and 95th percentiles, rounded outwards, of the ratio of actual to predicted
// remaining states. The spread grows with the distance of the prediction.
var forecastSpread = []struct{ upTo, low, high float64 }{
	{0.05, 0.12, 1.2}, {0.15, 0.25, 1.2}, {0.4, 0.3, 1.5}, {0.8, 0.4, 2.5}, {1.5, 0.4, 11}, {3, 0.4, 13},
}

// forecast estimates a range for the final number of distinct states from the level widths so far. ok is false if
// no useful estimate is possible yet.
func forecast(levels []uint64) (low, high float64, ok bool) {
	n := len(levels)
	sum := float64(0)
	for _, w := range levels {
		sum += float64(w)
	}
	if n < forecastLevels || sum < forecastStates || levels[n-1] == 0 {
		return 0, 0, false
	}
	width := func(i int) float64 { return math.Log(float64(levels[i])) }
	step := max(3, n/6) // average the growth over several levels, since their widths alternate
	growth := (width(n-1) - width(n-1-step)) / float64(step)
	fastest := growth
	for i := 1; i+step < n; i++ {
		fastest = max(fastest, (width(i+step)-width(i))/float64(step))
	}
	slowing := max((fastest-growth)/float64(n-step), 0.003)
	rest := float64(0)
	next := float64(levels[n-1])
	for range 1000 {
		growth -= slowing
		next *= math.Exp(growth)
		if next < 1 {
			break
		}
		rest += next
	}
	for _, s := range forecastSpread {
		if rest < s.upTo*sum {
			low, high = sum+s.low*rest, sum+s.high*rest
			return low, high, high <= forecastWidth*low
		}
	}
	return 0, 0, false
}

// forecastText formats the remaining work at the given rate of new states, as "about 3.1–4.8 M states, 40–90 s
// left".
func forecastText(levels []uint64, distinct uint64, rate float64) string {
	low, high, ok := forecast(levels)
	if !ok {
		return ""
	}
	low = max(low, float64(distinct))
	high = max(high, low)
	text := ", about " + roundRange(low, high) + " states"
	if rate <= 0 {
		return text
	}
	left := func(states float64) time.Duration {
		return time.Duration(math.Min((states-float64(distinct))/rate, 1e8) * float64(time.Second))
	}
	a, b := durationText(left(low)), durationText(left(high))
	if a == b {
		return fmt.Sprintf("%s, %s left", text, a)
	}
	return fmt.Sprintf("%s, %s to %s left", text, a, b)
}

func roundRange(low, high float64) string {
	a, b := Round(low), Round(high)
	if a == b {
		return a
	}
	return a + " to " + b
}

// durationText formats a duration with the low precision that suits a forecast.
func durationText(d time.Duration) string {
	switch s := d.Seconds(); {
	case s < 90:
		return fmt.Sprintf("%.0f s", s)
	case s < 90*60:
		return fmt.Sprintf("%.0f min", s/60)
	default:
		return fmt.Sprintf("%.1f h", s/3600)
	}
}
