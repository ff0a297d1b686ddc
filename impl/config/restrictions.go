package config

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/configdef"
)

// waiverKey is the key that lists the restrictions that the operator agrees to run without.
const waiverKey = "quorate.unenforced.keys"

// restriction describes a key that limits access in Kafka's controller, but that kraftd cannot enforce.
type restriction struct {
	reason string
	// harmless matches the values that restrict nothing. The empty value is always harmless.
	harmless *regexp.Regexp
	// tls and sasl limit the restriction to listeners that use TLS or SASL.
	tls, sasl bool
}

const noPlugins = "kraftd cannot run Java plug-ins"

var builtinHandler = regexp.MustCompile(`^org\.apache\.kafka\.common\.security\.(plain|scram|authenticator)\.`)

var restrictions = map[string]restriction{
	"create.topic.policy.class.name": {reason: noPlugins},
	"alter.config.policy.class.name": {reason: noPlugins},
	"principal.builder.class": {
		reason: noPlugins, harmless: regexp.MustCompile(`^org\.apache\.kafka\.common\.security\.authenticator\.DefaultKafkaPrincipalBuilder$`),
	},
	"ssl.engine.factory.class": {
		reason: noPlugins, tls: true, harmless: regexp.MustCompile(`^org\.apache\.kafka\.common\.security\.ssl\.DefaultSslEngineFactory$`),
	},
	"security.providers":                  {reason: noPlugins, tls: true},
	"ssl.provider":                        {reason: noPlugins, tls: true, harmless: regexp.MustCompile(`^SunJSSE$`)},
	"ssl.trustmanager.algorithm":          {reason: noPlugins, tls: true, harmless: regexp.MustCompile(`^(?i:PKIX|SunPKIX|SunX509|X\.?509)$`)},
	"sasl.server.callback.handler.class":  {reason: noPlugins, sasl: true, harmless: builtinHandler},
	"sasl.client.callback.handler.class":  {reason: noPlugins, sasl: true, harmless: builtinHandler},
	"sasl.login.callback.handler.class":   {reason: noPlugins, sasl: true},
	"sasl.login.class":                    {reason: noPlugins, sasl: true},
	"zookeeper.metadata.migration.enable": {reason: "kraftd does not write to ZooKeeper, so finish that migration first", harmless: regexp.MustCompile(`^(?i:false)$`)},
}

// Waives reports whether quorate.unenforced.keys lists a key or a JVM option.
func (c *Config) Waives(key string) bool { return slices.Contains(c.waived, key) }

// waived is like [Config.Waives], and warns about a waived key.
func (r *reader) waived(c *Config, key string) bool {
	if c.Waives(key) {
		r.used[key] = true
		r.warn("%s is not enforced, because %s lists it", r.where(key), waiverKey)
	}
	return c.Waives(key)
}

func unenforced(reason string) string {
	return "this restriction would not be enforced: " + reason + ". Remove the key, or add it to " + waiverKey + " to run without it"
}

var (
	// securityKey matches the keys whose names suggest that they restrict access.
	securityKey = regexp.MustCompile(`(?i)tls|ssl|sasl|auth|acl|jaas|passw|secur|cert|trust|keystore|principal|user|allow|deny|polic|hidden`)
	// harmlessVariable matches the variables, as keys, that Kubernetes sets for services, and those that locate
	// Kafka's installation.
	harmlessVariable = regexp.MustCompile(`(^|\.)(service\.(host|port.*)|port(\.\d+\.(tcp|udp|sctp).*)?)$|^(home|debug)$`)
)

// unknown reports whether an ignored key may restrict access. Kafka ignores keys that it does not define, but a plug-in
// may read them, and an image's scripts may give a variable any meaning.
func (c *Config) unknown(key string) bool {
	return configdef.TypeOf(configdef.Broker, key) == configdef.Unknown && !c.Waives(key) && !strings.HasPrefix(key, "config.providers.") &&
		(securityKey.MatchString(shown(key)) || c.File == Environment && !harmlessVariable.MatchString(key))
}

// restrictions refuses the keys that limit access and cannot be enforced, unless they are waived.
func (r *reader) restrictions(c *Config) {
	c.waived = r.list(waiverKey)
	if !c.Controller {
		return
	}
	c.Bans = r.bans(c)
	r.jvm(c)
	for _, name := range slices.Sorted(maps.Keys(restrictions)) {
		limit := restrictions[name]
		for _, key := range limit.keys(c, name) {
			switch e := r.values[key]; {
			case e.Value == "", limit.harmless != nil && limit.harmless.MatchString(e.Value):
				continue
			case c.Waives(key) || c.Waives(name):
				r.warn("%s is not enforced, because %s lists it", r.where(key), waiverKey)
			default:
				r.refuse(key, "%s", unenforced(limit.reason))
			}
			r.used[key] = true
		}
	}
}

// keys returns the keys that set a restriction for the controller listeners, with their prefixes.
func (limit restriction) keys(c *Config, name string) (keys []string) {
	for _, listener := range c.ControllerListeners {
		protocol := named(c.Listeners, listener).Protocol
		if limit.tls && !protocol.UsesTLS() || limit.sasl && !protocol.UsesSASL() {
			continue
		}
		key := name
		if own := prefixOf(listener) + name; c.IsSet(own) {
			key = own
		}
		keys = append(keys, key)
		if limit.sasl {
			for _, mechanism := range c.Security[listener].SASL.Mechanisms {
				keys = append(keys, prefixOf(listener)+strings.ToLower(mechanism)+"."+name)
			}
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}
