package config

import (
	"math"
	"strconv"
	"strings"
)

const (
	maxConnectionsKey = "max.connections"
	perIPKey          = "max.connections.per.ip"
	overridesKey      = "max.connections.per.ip.overrides"
)

// Bans lists the connections that a limit of 0 forbids. Other limits per address or listener are not enforced.
type Bans struct {
	// Hosts holds the hosts in max.connections.per.ip.overrides, and whether each is banned.
	Hosts map[string]bool
	// Others is set if max.connections.per.ip bans all other hosts.
	Others bool
	// Listeners are the listeners whose own max.connections is 0.
	Listeners []string
}

// bans reads the limits of 0 connections. Other limits are left unread, so that they get a warning.
func (r *reader) bans(c *Config) (b Bans) {
	isZero := func(key string) bool {
		value := r.values[key].Value
		if n, err := strconv.Atoi(value); value == "" || err == nil && n > 0 {
			return false
		}
		return !r.waived(c, key) && r.integer(key, 1, 0, math.MaxInt32) == 0
	}
	b.Others = isZero(perIPKey)
	for _, l := range c.Listeners {
		if isZero(prefixOf(l.Name) + "max.connections") {
			b.Listeners = append(b.Listeners, l.Name)
		}
	}
	hosts, restricts := map[string]bool{}, b.Others
	for _, item := range splitList(r.values[overridesKey].Value) {
		i := strings.LastIndexByte(item, ':')
		n, err := strconv.ParseUint(strings.TrimSpace(item[i+1:]), 10, 31)
		if i <= 0 || err != nil {
			if !r.waived(c, overridesKey) {
				r.refuse(overridesKey, "want host:count, separated by commas")
			}
			return b
		}
		hosts[strings.Trim(item[:i], "[] ")], restricts = n == 0, restricts || n == 0
	}
	if b.Others && len(hosts) == 0 { // as in Kafka
		r.refuse(perIPKey, "bans every address: list the allowed ones in %s, or add the key to %s", overridesKey, waiverKey)
	}
	if b.Others || restricts && !r.waived(c, overridesKey) {
		b.Hosts, r.used[overridesKey] = hosts, true
	}
	return b
}
