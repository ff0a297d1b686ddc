package configdef

import (
	"slices"
	"strconv"
)

// threadCounts are the keys whose values a broker allows to at most double or halve in one step.
var threadCounts = []string{
	"background.threads", "log.cleaner.threads", "num.io.threads", "num.network.threads", "num.recovery.threads.per.data.dir", "num.replica.fetchers",
	"remote.log.manager.copier.thread.pool.size", "remote.log.manager.expiration.thread.pool.size", "remote.log.manager.follower.thread.pool.size",
	"remote.log.reader.threads",
}

// ValidateReconfiguration runs the checks that a broker applies to its own configuration before it forwards a
// change (validateReconfiguration in DynamicBrokerConfig). If a committed change fails these checks, the broker
// reports a metadata fault and applies no dynamic settings. A controller does not have the broker's file, so it
// assumes the defaults.
func (r Rules) ValidateReconfiguration(before, after Values, set []string) *Error {
	number := func(own Values, name string) (int64, bool) {
		for _, values := range []Values{own, r.Cluster, r.Static} {
			if text, ok := values.get(name); ok {
				return ParseInt(trim(text), 64)
			}
		}
		if d := r.lookup(Broker, name); d != nil && d.initial != nil {
			return ParseInt(*d.initial, 64)
		}
		return 0, false
	}
	const remedy = "; if the broker's file makes it valid, send the change through a broker (--bootstrap-server)"
	for _, name := range set {
		old, known := number(before, name)
		n, given := number(after, name)
		if known && given && old > 0 && slices.Contains(threadCounts, name) && (n < max(1, old/2) || n > 2*old) {
			return invalid("%s can at most double or halve its value %d in one step, and cannot become %d"+remedy, name, old, n)
		}
	}
	const unlimited, asTotal = -1, -2
	for _, unit := range []string{"bytes", "ms"} {
		if !slices.ContainsFunc(set, func(name string) bool {
			return name == "log.retention."+unit || name == "log.local.retention."+unit || name == "log.remote.copy.lag."+unit
		}) {
			continue
		}
		r.Node = after
		total, _ := strconv.ParseInt(r.value(Topic, "retention."+unit, nil), 10, 64)
		local, ok := number(after, "log.local.retention."+unit)
		if !ok || local == asTotal {
			local = total
		}
		lag, _ := number(after, "log.remote.copy.lag."+unit)
		switch {
		case total > unlimited && (local == unlimited || local > total):
			return invalid("log.local.retention.%s (%d) must not exceed log.retention.%[1]s (%[3]d)"+remedy, unit, local, total)
		case local >= 0 && lag > local:
			return invalid("log.remote.copy.lag.%s (%d) must not exceed the local retention (%d)"+remedy, unit, lag, local)
		}
	}
	return nil
}
