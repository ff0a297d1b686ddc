package core

import (
	"errors"
	"strconv"
)

// The timeouts depend on each other. A caught-up follower hears nothing while the leader holds its fetch, for up to
// MaxFetchWait. The response must arrive before the request times out (RequestTimeout) and before the follower
// suspects the leader (FetchTimeout). The heartbeat and check-quorum periods derive from FetchTimeout.

// WithTimes returns the configuration with all unset timeouts filled in to fit those that are set. If none is set,
// the result has Kafka's defaults, where MaxFetchWait is a quarter of FetchTimeout and RequestTimeout.
func (c Config) WithTimes() Config {
	unset := func(t *Ticks, to Ticks) {
		if *t == 0 {
			*t = to
		}
	}
	unset(&c.ElectionTimeout, 1000)
	unset(&c.ElectionBackoffMax, 1000)
	unset(&c.FetchTimeout, max(2000, 4*c.MaxFetchWait))
	unset(&c.RequestTimeout, max(2000, 4*c.MaxFetchWait))
	quarter := max(1, min(c.FetchTimeout, c.RequestTimeout)/4)
	unset(&c.MaxFetchWait, min(500, quarter))
	unset(&c.RetryBackoff, min(20, quarter))
	return c
}

// CheckTimes rejects timeouts under which followers would abandon a healthy leader. It requires a 10 % margin for
// the round trip and clock drift.
func (c Config) CheckTimes() error {
	c = c.WithTimes()
	if min(c.ElectionTimeout, c.FetchTimeout, c.ElectionBackoffMax, c.RequestTimeout, c.RetryBackoff, c.MaxFetchWait, c.AppendLinger) < 0 {
		return errors.New("core: a timeout is negative")
	}
	for _, t := range []struct {
		name  string
		value Ticks
	}{{"FetchTimeout", c.FetchTimeout}, {"RequestTimeout", c.RequestTimeout}} {
		ms := func(t Ticks) string { return strconv.FormatInt(int64(t), 10) }
		margin := (t.value + 9) / 10 // rounded up
		switch most := t.value - margin; {
		case most == 0:
			return errors.New("core: " + t.name + " is 1 ms, which is no longer than the shortest fetch wait: want at least 2")
		case c.MaxFetchWait > most:
			return errors.New("core: MaxFetchWait is " + ms(c.MaxFetchWait) + " and " + t.name + " " + ms(t.value) + " (ms): " +
				"followers would abandon a healthy leader that holds a fetch that long. " +
				"Set MaxFetchWait to at most " + ms(most) + ", or to 0 for a suitable default")
		}
	}
	return nil
}
