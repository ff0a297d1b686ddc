package differential

// This file generates the requests that change configurations.

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/configdef"
)

const loggers int8 = 8

// related lists groups of keys that are validated together.
var related = map[int8][][]string{
	configdef.Topic: {
		{"min.compaction.lag.ms", "max.compaction.lag.ms"},
		{"cleanup.policy", "leader.replication.throttled.replicas", "min.cleanable.dirty.ratio", "compression.type"},
		{"remote.storage.enable", "remote.storage.enable", "remote.log.delete.on.disable", "cleanup.policy"},
		{"remote.storage.enable", "remote.log.copy.disable", "retention.ms", "local.retention.ms", "remote.copy.lag.ms"},
		{"remote.storage.enable", "remote.log.copy.disable", "retention.bytes", "local.retention.bytes", "remote.copy.lag.bytes"},
	},
	configdef.Group: {{"consumer.session.timeout.ms", "consumer.heartbeat.interval.ms"}, {"share.auto.offset.reset", "streams.rack.aware.assignment.tags"}},
}

// brokerKeys lists broker keys that do not affect how Kafka's controller serves the test.
var brokerKeys = []string{
	"log.cleanup.policy", "log.cleanup.policy", "log.retention.ms", "log.segment.bytes", "compression.type", "log.cleaner.threads", "log.preallocate",
	"leader.replication.throttled.rate", "cordoned.log.dirs", "listener.name.other.ssl.keystore.password", "plugin.key",
}

// setting is a key of a configuration, with a value that may be null.
type setting struct {
	name  string
	value *string
}

// settings returns some keys of a resource, with values that may be invalid.
func (g *generator) settings(resource int8) []setting {
	keys := brokerKeys
	if slices.Contains([]int8{configdef.Topic, configdef.Group, configdef.Metrics}, resource) {
		keys = configdef.Rules{}.Keys(resource, func(string) (string, bool) { return "", true })
	}
	g.diverges(dynamicDefaults, resource == configdef.Topic && g.hasTieredDefaults())
	if groups := related[resource]; groups != nil && g.rarely(2) {
		keys = oneOf(g, groups...)
	}
	return some(g, func() setting {
		name := oneOf(g, keys...)
		value := Value(g.Rand, resource, name)
		if name == "plugin.key" {
			value = mostly(g, value, strings.Repeat("v", configdef.MaxText))
		}
		if resource == configdef.Broker && configdef.Wrong(resource, name, value) != "" && !g.rarely(5) {
			name = "plugin.key"
		}
		g.diverges(brokerValues, resource == configdef.Broker && configdef.Wrong(resource, name, value) != "")
		g.diverges(brokerValues, resource == configdef.Broker && name == "log.cleaner.threads")
		if changed := configdef.Stored(resource, name, value) != value; isThrottledList(name) {
			g.diverges(storesThrottled, changed && configdef.Wrong(resource, name, value) == "")
		} else {
			g.diverges(storesTrimmed, changed)
		}
		g.diverges(rarePatterns, name == "match" && containsAny(value, "&&", `\Q`, "(?<!", "-[", "{2}"))
		return mostly(g, setting{name, &value}, setting{name, nil}, setting{oneOf(g, "", "other", " "+name, strings.ToUpper(name), "message.format.version"), &value})
	})
}

// hasTieredDefaults reports whether tiered storage is on, and a dynamic default affects its rules.
func (g *generator) hasTieredDefaults() bool {
	for _, node := range []string{"", "1"} {
		for name := range g.m.Configs(configdef.Broker, node) {
			if (name == "log.cleanup.policy" || name == "log.retention.ms") && g.profile.settings["remote.log.storage.system.enable"] != "" {
				return true
			}
		}
	}
	return false
}

func isThrottledList(name string) bool { return strings.HasSuffix(name, ".throttled.replicas") }

func containsAny(s string, parts ...string) bool {
	return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(s, part) })
}

// resource returns the type and name of a resource that usually exists.
func (g *generator) resource() (kind int8, name string) {
	kind = mostly(g, oneOf(g, configdef.Topic, configdef.Topic, configdef.Topic, configdef.Broker, configdef.Group, configdef.Metrics), configdef.Topic, 0, 3, loggers)
	switch kind {
	case configdef.Topic:
		name = g.topic()
	case configdef.Broker, loggers:
		name = mostly(g, oneOf(g, "", strconv.Itoa(int(g.broker()))), "1", "8", "99", "x", " 11", "2147483648")
	case 0, 3: // Kafka never responds if two resources of unknown types have the same name
		name = strconv.Itoa(g.Int())
	default:
		name = mostly(g, oneOf(g, "a", "ab"), "", " ", "é/b")
	}
	g.diverges(noLoggers, kind == loggers)
	if kind == configdef.Topic || kind == configdef.Broker {
		id, isID := configdef.ParseInt(name, 32)
		gone := kind == configdef.Broker && isID && g.m.Brokers[int32(id)] == nil
		for range g.m.Configs(kind, name) {
			g.diverges(missingResources, gone)
		}
		g.diverges(missingResources, len(g.m.Brokers) == 0)
	}
	return kind, name
}

func setConfig(kind int8, resource, name string, value *string) kmsg.Request {
	op := kmsg.IncrementalAlterConfigOpSet
	if value == nil {
		op = kmsg.IncrementalAlterConfigOpDelete
	}
	return &kmsg.IncrementalAlterConfigsRequest{Version: 1, Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceType(kind), ResourceName: resource, Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: name, Op: op, Value: value}},
	}}}
}

func (g *generator) alterConfigs() {
	const set, remove, add, subtract = 0, 1, 2, 3
	q := &kmsg.IncrementalAlterConfigsRequest{Version: g.version(0, 1), ValidateOnly: g.rarely(8), Resources: some(g, func() (r kmsg.IncrementalAlterConfigsRequestResource) {
		kind, name := g.resource()
		r.ResourceType, r.ResourceName = kmsg.ConfigResourceType(kind), name
		for _, s := range g.settings(kind) {
			op := mostly[kmsg.IncrementalAlterConfigOp](g, set, remove, remove, remove, add)
			if configdef.TypeOf(kind, s.name) == configdef.List && s.value != nil {
				op = oneOf[kmsg.IncrementalAlterConfigOp](g, set, set, remove, add, subtract)
				g.diverges(brokerValues, op == add && kind == configdef.Broker && configdef.Wrong(kind, s.name, "delete,"+*s.value) != "")
				g.diverges(storesThrottled, op == add && isThrottledList(s.name) && *s.value == "")
				g.diverges(appendsToLists, op >= add && (kind == configdef.Group || kind == configdef.Metrics))
			}
			g.diverges(nullValue, op != remove && s.value == nil)
			r.Configs = append(r.Configs, kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: s.name, Op: op, Value: s.value})
		}
		return r
	})}
	for _, r := range q.Resources {
		for _, c := range r.Configs {
			q.ValidateOnly = q.ValidateOnly || c.Name == minISR && g.hasELR()
		}
	}
	g.ask(q)
}

const minISR = "min.insync.replicas"

// hasELR reports whether a partition has eligible leader replicas. Then min.insync.replicas must not change, or
// Kafka's controller can no longer register or unregister those brokers once the topic is deleted (docs/findings.md).
func (g *generator) hasELR() bool {
	for p := range g.m.Partitions() {
		if len(p.EligibleLeaderReplicas) > 0 {
			return true
		}
	}
	return false
}

func (g *generator) replaceConfigs() {
	q := &kmsg.AlterConfigsRequest{Version: g.version(0, 2), ValidateOnly: g.rarely(8) || g.hasELR(), Resources: some(g, func() (r kmsg.AlterConfigsRequestResource) {
		kind, name := g.resource()
		r.ResourceType, r.ResourceName = kmsg.ConfigResourceType(kind), name
		for _, s := range g.settings(kind) {
			r.Configs = append(r.Configs, kmsg.AlterConfigsRequestResourceConfig{Name: s.name, Value: s.value})
		}
		return r
	})}
	named := map[string]bool{}
	for _, r := range q.Resources {
		named[fmt.Sprint(r.ResourceType, r.ResourceName)] = true
	}
	if !g.profile.Follower || len(named) == len(q.Resources) { // otherwise Kafka does not answer (docs/findings.md)
		g.ask(q)
	}
}

// tuneElections sets a key that affects which replicas may lead.
func (g *generator) tuneElections() {
	s := oneOf(g, setting{minISR, g.maybe(oneOf(g, "1", "2", "3"))}, setting{"unclean.leader.election.enable", g.maybe(oneOf(g, "true", "true", "false"))})
	if s.name == minISR && g.hasELR() {
		return
	}
	kind, name := configdef.Topic, g.topic()
	if g.rarely(3) {
		kind, name = configdef.Broker, oneOf(g, "", "", "1", "11")
	}
	g.diverges(missingResources, len(g.m.Brokers) == 0 || name == "11" && g.m.Brokers[11] == nil)
	g.direct(setConfig(kind, name, s.name, s.value))
}

func (g *generator) describeConfigs() {
	g.direct(&kmsg.DescribeConfigsRequest{Version: g.version(1, 4), IncludeSynonyms: g.rarely(2), Resources: some(g, func() (r kmsg.DescribeConfigsRequestResource) {
		kind, name := g.resource()
		r.ResourceType, r.ResourceName = kmsg.ConfigResourceType(kind), name
		if reason := g.intended; g.rarely(2) {
			r.ConfigNames = []string{}
			for _, s := range g.settings(kind) {
				r.ConfigNames = append(r.ConfigNames, s.name)
			}
			g.intended = reason
		}
		g.diverges(describesNodes, kind == configdef.Broker || len(g.m.Brokers) == 0)
		return r
	})})
}
