package config

import (
	"maps"
	"regexp"
	"slices"
	"strings"
)

// waiverKey lists the restrictions that the operator accepts to lose.
const waiverKey = "quorate.unenforced.keys"

// restriction is a key with which Kafka's controller limits access, and that kraftd cannot enforce.
type restriction struct {
	reason string
	// harmless matches the values that restrict nothing. The empty value never does.
	harmless *regexp.Regexp
	tls      bool // the key applies only to a TLS listener
}

const noPlugins = "kraftd cannot run Java plug-ins"

var restrictions = map[string]restriction{
	"create.topic.policy.class.name": {reason: noPlugins},
	"alter.config.policy.class.name": {reason: noPlugins},
	"principal.builder.class": {
		reason: noPlugins, harmless: regexp.MustCompile(`^org\.apache\.kafka\.common\.security\.authenticator\.DefaultKafkaPrincipalBuilder$`),
	},
	"ssl.engine.factory.class": {
		reason: noPlugins, tls: true, harmless: regexp.MustCompile(`^org\.apache\.kafka\.common\.security\.ssl\.DefaultSslEngineFactory$`),
	},
	"security.providers":         {reason: noPlugins, tls: true},
	"ssl.provider":               {reason: noPlugins, tls: true, harmless: regexp.MustCompile(`^SunJSSE$`)},
	"ssl.trustmanager.algorithm": {reason: noPlugins, tls: true, harmless: regexp.MustCompile(`^(?i:PKIX|SunPKIX|SunX509|X\.?509)$`)},
	"ssl.cipher.suites":          {reason: "kraftd always offers Go's default cipher suites", tls: true},
	"ssl.enabled.protocols": {
		reason: "kraftd always accepts TLS 1.2 and 1.3", tls: true, harmless: regexp.MustCompile(`TLSv1\.2`),
	},
	// A limit of 0 connections bans an address.
	"max.connections.per.ip":           {reason: "kraftd does not filter addresses", harmless: regexp.MustCompile(`[1-9]`)},
	"max.connections.per.ip.overrides": {reason: "kraftd does not filter addresses", harmless: regexp.MustCompile(`^([^,]*:\s*0*[1-9]\d*\s*(,|$))*$`)},
}

// restrictions refuses the keys that limit access and cannot be enforced, unless they are waived.
func (r *reader) restrictions(c *Config) {
	waived := r.list(waiverKey)
	if !c.Controller {
		return
	}
	tls := slices.ContainsFunc(c.Listeners, func(l Listener) bool { return l.Protocol == TLS })
	for _, name := range slices.Sorted(maps.Keys(restrictions)) {
		key, limit := name, restrictions[name]
		if len(c.ControllerListeners) > 0 {
			if own := "listener.name." + strings.ToLower(c.ControllerListeners[0]) + "." + name; c.IsSet(own) {
				key = own
			}
		}
		switch e := r.values[key]; {
		case e.Value == "", limit.tls && !tls, limit.harmless != nil && limit.harmless.MatchString(e.Value):
			continue
		case slices.Contains(waived, key) || slices.Contains(waived, name):
			r.warn("%s:%d: %s is not enforced, as %s allows", r.file, e.Line, key, waiverKey)
		default:
			r.refuse(key, "this restriction would not be enforced: %s. Remove the key, or add it to %s to run without it", limit.reason, waiverKey)
		}
		r.used[key] = true
	}
}
