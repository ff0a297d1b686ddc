package core

import (
	"errors"
	"strconv"
)

// Times that must fit together. A follower that has all there is waits for its leader's
// answer up to MaxFetchWait, and hears nothing in between. So that wait has to end, and the
// answer to arrive, before the follower gives up the request (RequestTimeout) or the leader
// (FetchTimeout). The leader's heartbeat and check-quorum follow from FetchTimeout.

// WithTimes returns the configuration with every time: those that are not set fit those that
// are. Alone they are Kafka's, in which a wait is a quarter of both timeouts.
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

// CheckTimes refuses times with which no leader lasts. A tenth is for the way there and back,
// and for clocks that run apart.
func (c Config) CheckTimes() error {
	c = c.WithTimes()
	if min(c.ElectionTimeout, c.FetchTimeout, c.ElectionBackoffMax, c.RequestTimeout, c.RetryBackoff, c.MaxFetchWait, c.AppendLinger) < 0 {
		return errors.New("core: a time is negative")
	}
	for _, t := range []struct {
		name  string
		value Ticks
	}{{"FetchTimeout", c.FetchTimeout}, {"RequestTimeout", c.RequestTimeout}} {
		ms := func(t Ticks) string { return strconv.FormatInt(int64(t), 10) }
		switch most := t.value - (t.value+9)/10; {
		case most == 0:
			return errors.New("core: " + t.name + " is 1 ms, and a fetch waits at the leader for as long: want at least 2")
		case c.MaxFetchWait > most:
			return errors.New("core: MaxFetchWait is " + ms(c.MaxFetchWait) + " and " + t.name + " " + ms(t.value) + " (ms): followers would give up " +
				"a healthy leader that holds a fetch for so long. Want a MaxFetchWait of at most " + ms(most) + ", or 0, which fits")
		}
	}
	return nil
}
