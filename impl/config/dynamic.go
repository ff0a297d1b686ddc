package config

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/impl/configdef"
	"github.com/quorate/quorate/impl/properties"
)

// Dynamic holds the broker configurations in the metadata log that apply to a node.
type Dynamic struct {
	// Node has the keys that are set for the node's id. They take precedence over the defaults in Cluster.
	Node    map[string]string `json:"node,omitempty"`
	Cluster map[string]string `json:"cluster,omitempty"`
}

var (
	// storeKey matches the keys of a listener that Kafka applies without a restart (SslConfigs.RECONFIGURABLE_CONFIGS).
	storeKey = regexp.MustCompile(`^ssl\.((key|trust)store\.(type|location|password)|key\.password|keystore\.(key|certificate\.chain)|truststore\.certificates)$`)
	// ruleKey matches the keys that restrict access whatever a listener's protocol is.
	ruleKey = regexp.MustCompile(`^(super\.users|authorizer\.class\.name|allow\.everyone\.if\.no\.acl\.found|principal\.builder\.class|listener\.security\.protocol\.map)$`)
	// controllerKey matches the other keys that Kafka's controller applies (DynamicBrokerConfig.addReconfigurables).
	controllerKey = regexp.MustCompile(`^(max\.connection|num\.(io|network)\.threads$|metric\.reporters$|metrics\.jmx\.|controller\.)`)
	saslKey       = regexp.MustCompile(`(^|\.)(sasl\.|connections\.max\.reauth\.ms$)`)
)

// dynamicKey classifies a key of a dynamic configuration. It reports whether the key restricts access to the
// controller, and if so, whether the controller applies it.
func (c *Config) dynamicKey(key string, perNode bool) (restricts, applies bool) {
	if c.Waives(key) {
		return false, false
	}
	if key == maxConnectionsKey || key == perIPKey || key == overridesKey {
		return true, true
	}
	for _, l := range c.Listeners {
		name, prefixed := strings.CutPrefix(key, prefixOf(l.Name))
		switch {
		case !slices.Contains(c.ControllerListeners, l.Name):
		case !prefixed && (!perNode || strings.HasPrefix(key, "listener.name.")): // meant for brokers
		case prefixed && name == "max.connections":
			return true, true
		case l.Protocol.UsesTLS() && strings.HasPrefix(name, "ssl."):
			return true, prefixed && perNode && storeKey.MatchString(name)
		case l.Protocol.UsesSASL() && saslKey.MatchString(name), ruleKey.MatchString(name):
			return true, false
		}
	}
	return false, false
}

// Unapplied returns an error for each key of d that would restrict access to the controller, but that it does not
// apply. Kafka's controller ignores these keys too.
func (c *Config) Unapplied(d Dynamic) (errs []error) {
	for i, values := range []map[string]string{d.Node, d.Cluster} {
		for _, key := range slices.Sorted(maps.Keys(values)) {
			if restricts, applies := c.dynamicKey(key, i == 0); restricts && !applies {
				errs = append(errs, fmt.Errorf("%s has no effect as a dynamic configuration of a controller: set it in the controller's file. "+
					"Only keystores and truststores can change, for one node and with the prefix listener.name.NAME", key))
			}
		}
	}
	return errs
}

// Ineffective returns the keys of d that change nothing in this controller, or less than they ask for. expected are
// those that are set for this node, or that Kafka's controller takes from the cluster's defaults. The others are for brokers.
func (c *Config) Ineffective(d Dynamic) (expected, forBrokers []string) {
	for i, values := range []map[string]string{d.Node, d.Cluster} {
		for _, key := range slices.Sorted(maps.Keys(values)) {
			restricts, applies := c.dynamicKey(key, i == 0)
			switch {
			case applies && !hasPartialLimit(key, values[key]), isTopicDefault(key):
			case i == 0, restricts, controllerKey.MatchString(key):
				expected = append(expected, key)
			default:
				forBrokers = append(forBrokers, key)
			}
		}
	}
	return expected, forBrokers
}

// isTopicDefault reports whether a broker's key gives topics a default, which the controller reads from the metadata.
func isTopicDefault(key string) bool {
	return configdef.Inherited(key) && !strings.HasPrefix(key, "group.") && key != "remote.log.storage.system.enable"
}

// hasPartialLimit reports whether a value limits an address or a listener to some connections. Only 0 is enforced.
func hasPartialLimit(key, value string) bool {
	if key == maxConnectionsKey || !strings.Contains(key, maxConnectionsKey) {
		return false
	}
	return slices.ContainsFunc(splitList(value), func(item string) bool {
		n, _ := strconv.Atoi(strings.TrimSpace(item[strings.LastIndexByte(item, ':')+1:]))
		return n > 0
	})
}

// Applied returns the keys of d that restrict access and that the controller applies.
func (c *Config) Applied(d Dynamic) Dynamic {
	only := func(values map[string]string, perNode bool) map[string]string {
		values = maps.Clone(values)
		maps.DeleteFunc(values, func(key, _ string) bool { _, applies := c.dynamicKey(key, perNode); return !applies })
		return values
	}
	return Dynamic{Node: only(d.Node, true), Cluster: only(d.Cluster, false)}
}

// With returns a copy of the configuration with the stores, bans and max.connections of d. A listener whose keys in d are invalid keeps
// its settings, and the error names the keys. No file is opened, except by configuration providers.
func (c *Config) With(d Dynamic) (*Config, error) {
	d = c.Applied(d)
	if len(d.Node)+len(d.Cluster) == 0 {
		return c, nil
	}
	entries := slices.Clone(c.source.entries)
	for _, values := range []map[string]string{d.Cluster, d.Node} {
		for key, value := range values {
			entries = replace(entries, key, value)
		}
	}
	r := newReader("dynamic configuration", entries, nil)
	with := *c
	with.Security = maps.Clone(c.Security)
	for _, l := range c.Listeners {
		if security, ok := c.Security[l.Name]; ok && l.Protocol.UsesTLS() {
			before := len(r.errs)
			security.SSL = r.listenerSSL(l)
			if len(r.errs) == before {
				with.Security[l.Name] = security
			}
		}
	}
	if quorum := c.ControllerListener(); quorum.Protocol.UsesTLS() && c.Controller {
		with.SSL = with.Security[quorum.Name].SSL
	}
	before := len(r.errs)
	if bans := r.bans(c); len(r.errs) == before {
		with.Bans = bans
	}
	before = len(r.errs)
	if limit := r.integer(maxConnectionsKey, int64(c.MaxConnections), 0, math.MaxInt32); len(r.errs) == before {
		with.MaxConnections = int(limit)
	}
	return &with, errors.Join(r.errs...)
}

// source holds the settings as they were written.
type source struct{ entries []properties.Entry }

// Static returns the value of a key as it was configured, which may be a secret. It also has the keys whose defaults
// differ from Kafka's.
func (c *Config) Static(key string) (value string, ok bool) {
	switch key {
	case "controller.quorum.append.linger.ms":
		return fmt.Sprint(c.Quorum.AppendLinger.Milliseconds()), true
	case maxConnectionsKey:
		return fmt.Sprint(c.MaxConnections), true
	}
	if c.source == nil {
		return "", false
	}
	for _, e := range c.source.entries {
		if e.Key == key {
			value, ok = e.Value, true
		}
	}
	return value, ok
}
