package controller

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/brokers"
	"github.com/quorate/quorate/impl/configdef"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/kafka/records"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// configBatch turns configuration changes into records (ConfigurationControlManager).
type configBatch struct {
	cfg     *Config
	m       *image.Image
	rules   configdef.Rules
	voters  []node.Voter
	records [][]byte
	changed map[resource]map[string]*string // the keys that the records change; nil marks a deletion
	minISRs []string                        // the topics whose min.insync.replicas changes; "" means all
}

// configRecords returns the records of the valid changes in a group, and sets the refusals of the others. The
// records in atomic need one batch, and those in before precede it.
func (c *Controller) configRecords(m *image.Image, group []*change) (before, atomic [][]byte) {
	b := configBatch{cfg: &c.cfg, m: m, rules: brokers.RulesOf(m, c.cfg.Settings), voters: c.voters(), changed: map[resource]map[string]*string{}}
	for _, ch := range group {
		for i := range ch.resources {
			ch.refused[i] = b.alter(ch, &ch.resources[i])
		}
	}
	before, with := brokers.ClearELR(m, b.minISRs)
	return before, append(b.records, with...)
}

// overlay returns base with some keys changed. A nil value deletes its key.
func overlay(base configdef.Values, changed map[string]*string) configdef.Values {
	return func(name string) (string, bool) {
		if v, ok := changed[name]; ok && v != nil {
			return *v, true
		} else if ok {
			return "", false
		}
		return base(name)
	}
}

// stored returns the configuration of a resource in an image.
func stored(m *image.Image, r resource) configdef.Values {
	return func(name string) (string, bool) { return m.Config(r.kind, r.name, name) }
}

var duplicateResource = &refusal{invalidRequest, "Duplicate resource."}

// alter appends the records that change one resource, or returns the reason for refusing the change.
func (b *configBatch) alter(ch *change, q *kmsg.IncrementalAlterConfigsRequestResource) *refusal {
	r := resource{int8(q.ResourceType), q.ResourceName}
	switch {
	case !knownResource(r.kind):
		return &refusal{unsupportedVersion, fmt.Sprintf("Unknown resource type %d.", r.kind)}
	case r.kind == loggerResource:
		return checkResource(r)
	case ch.times[r] > 1:
		return duplicateResource
	}
	if refused := refuseAlter(ch.rights, r); refused != nil {
		return refused
	}
	for _, op := range q.Configs {
		if op.Value == nil && op.Op != opDelete && !ch.replace { // it would delete the key (KAFKA-21785)
			return &refusal{invalidRequest, fmt.Sprintf("Null value not supported for : %s", op.Name)}
		}
	}
	before := overlay(stored(b.m, r), b.changed[r])
	values, refused := b.values(r, before, q.Configs, ch.replace)
	if refused != nil {
		return refused
	}
	names := slices.Sorted(maps.Keys(values))
	if refused := b.validate(r, before, values, names, ch.forwarded); refused != nil {
		return refused
	}
	if refused := b.checkNode(r, values); refused != nil || ch.validate {
		return refused
	}
	for _, name := range names {
		v := values[name]
		if v != nil {
			v = new(configdef.Stored(r.kind, name, *v))
		}
		// A broker's key is written even if it does not change, which makes the broker reload a keystore.
		if old, had := before(name); r.kind != brokerResource && (v == nil && !had || v != nil && had && *v == old) {
			continue
		}
		b.records = append(b.records, image.Encode(&records.ConfigRecord{ResourceType: r.kind, ResourceName: r.name, Name: name, Value: v}, b.m.Version()))
		if name == insyncReplicas && (r.kind == topicResource || r.kind == brokerResource) {
			b.minISRs = append(b.minISRs, r.name) // with ELR, only the cluster's default can be set for brokers
		}
		if b.changed[r] == nil {
			b.changed[r] = map[string]*string{}
		}
		b.changed[r][name] = v
	}
	return nil
}

// values returns the new value of each key that the operations change; nil deletes the key. If a key is repeated,
// the last operation wins.
func (b *configBatch) values(r resource, before configdef.Values, ops []kmsg.IncrementalAlterConfigsRequestResourceConfig, replace bool) (map[string]*string, *refusal) {
	values := map[string]*string{}
	for _, op := range slices.Backward(ops) {
		if _, repeated := values[op.Name]; repeated {
			continue
		}
		switch op.Op {
		case opSet:
			values[op.Name] = op.Value
		case opDelete:
			values[op.Name] = nil
		case opAppend, opSubtract:
			list, isList := b.rules.ListDefault(r.kind, op.Name)
			if !isList {
				return nil, &refusal{invalidConfig, fmt.Sprintf("Can't %s to key %s because its type is not LIST.", op.Op, op.Name)}
			}
			if old, ok := before(op.Name); ok {
				list = old
			}
			elements := slices.DeleteFunc(strings.Split(list, ","), func(e string) bool { return e == "" })
			values[op.Name] = new(strings.Join(listed(op.Op, elements, configdef.Split(*op.Value, ",")), ","))
		default:
			return nil, &refusal{invalidRequest, fmt.Sprintf("Unknown operation type %d is not supported.", op.Op)}
		}
	}
	if replace {
		names := slices.Collect(maps.Keys(b.changed[r]))
		for name := range b.m.Configs(r.kind, r.name) {
			names = append(names, name)
		}
		for _, name := range names {
			_, named := values[name]
			if _, set := before(name); set && !named {
				values[name] = nil
			}
		}
	}
	return values, nil
}

// listed returns a list after APPEND or SUBTRACT, in linear time.
func listed(op kmsg.IncrementalAlterConfigOp, list, given []string) []string {
	times := map[string]int{}
	if op == opSubtract {
		for _, e := range given {
			times[e]++
		}
		return slices.DeleteFunc(list, func(e string) bool { times[e]--; return times[e] >= 0 })
	}
	for _, e := range list {
		times[e]++
	}
	for _, e := range given {
		times[e]++
		if times[e] == 1 {
			list = append(list, e)
		}
	}
	return list
}

// validate runs Kafka's checks, in Kafka's order (ConfigurationControlManager.validateAlterConfig).
func (b *configBatch) validate(r resource, before configdef.Values, values map[string]*string, names []string, forwarded bool) *refusal {
	var set []string
	deletes := false
	for _, name := range names {
		if len(name) > configdef.MaxText || len(r.name) > configdef.MaxText {
			return &refusal{invalidRequest, fmt.Sprintf("The name of a resource or a key has at most %d bytes.", configdef.MaxText)}
		}
		if r.kind == brokerResource {
			if refused := b.checkBrokerKey(r, name, before, values[name], forwarded); refused != nil {
				return refused
			}
		}
		if values[name] != nil {
			set = append(set, name)
		} else if _, had := before(name); had {
			deletes = true
		}
	}
	if refused := checkResource(r); refused != nil {
		return refused
	}
	if deletes && set == nil && r.kind == topicResource && b.m.Topic(r.name) == nil {
		return nil // no rule protects the data of a topic that does not exist
	}
	if err := b.rules.Validate(r.kind, before, overlay(before, values), set); err != nil && err.Request {
		return &refusal{invalidRequest, err.Message}
	} else if err != nil {
		return &refusal{invalidConfig, err.Message}
	}
	// Programs use quorums without brokers to store settings for topics that are never created. Such settings can
	// still be deleted after brokers have registered.
	if b.rules.Releases == 0 || deletes && set == nil {
		return nil
	}
	if refused := b.checkExists(r); refused != nil || r.kind != brokerResource || forwarded {
		return refused
	}
	if err := b.rules.ValidateReconfiguration(before, overlay(before, values), set); err != nil {
		return &refusal{invalidConfig, err.Message}
	}
	return nil
}

// checkExists refuses a missing topic or node (QuorumController.ConfigResourceExistenceChecker).
func (b *configBatch) checkExists(r resource) *refusal {
	switch {
	case r.kind == topicResource && b.m.Topic(r.name) == nil:
		return &refusal{unknownTopicOrPartition, fmt.Sprintf("The topic '%s' does not exist.", r.name)}
	case r.kind == brokerResource && r.name != "":
		n, _ := configdef.ParseInt(r.name, 32)
		id := int32(n)
		if b.m.Brokers[id] == nil && b.m.Controllers[id] == nil && !slices.ContainsFunc(b.voters, func(v node.Voter) bool { return int32(v.ID) == id }) {
			return &refusal{kerr.BrokerIDNotRegistered.Code, fmt.Sprintf("No node with id %d found.", id)}
		}
	}
	return nil
}

const cordonedDirs = "cordoned.log.dirs"

// checkBrokerKey checks the broker keys whose rules depend on a feature.
func (b *configBatch) checkBrokerKey(r resource, name string, before configdef.Values, value *string, forwarded bool) *refusal {
	switch elr := name == insyncReplicas && b.m.Features[metadata.ELRFeature] > 0; {
	case elr && r.name != "":
		return &refusal{invalidConfig, "Broker-level min.insync.replicas cannot be altered while ELR is enabled."}
	case elr && value == nil:
		return &refusal{invalidConfig, "Cluster-level min.insync.replicas cannot be removed while ELR is enabled."}
	case name != cordonedDirs:
	case b.m.Version() < metadata.CordonsDirectories:
		return &refusal{invalidConfig, fmt.Sprintf("%s requires metadata.version %s, but the current version is %s.", name, metadata.CordonsDirectories, b.m.Version())}
	case !forwarded && value != nil: // only the broker knows its directories
		old, _ := before(name)
		if added := listed(opSubtract, slices.Compact(slices.Sorted(slices.Values(configdef.Elements(*value)))), configdef.Elements(old)); len(added) > 0 {
			return &refusal{invalidConfig, fmt.Sprintf("A controller can only remove directories from %s: send the request that adds %s to the broker.", name, added[0])}
		}
	}
	return nil
}

// checkResource refuses an invalid type or name of a resource (ControllerConfigurationValidator).
func checkResource(r resource) *refusal {
	switch r.kind {
	case brokerResource:
		if n, ok := configdef.ParseInt(r.name, 32); r.name != "" && (!ok || n < 0) {
			return &refusal{invalidRequest, fmt.Sprintf("Broker id %q is not a non-negative integer.", r.name)}
		}
	case topicResource:
		switch {
		case r.name == "":
			return &refusal{invalidRequest, "Default topic resources are not allowed."}
		case !configdef.TopicName(r.name):
			return &refusal{invalidTopic, fmt.Sprintf("%q is not a valid topic name.", r.name)}
		}
	case metricsResource:
		if r.name == "" {
			return &refusal{invalidRequest, "Subscription name can't be empty"}
		}
	case groupResource:
		if r.name == "" {
			return &refusal{invalidRequest, "Default group resources are not allowed."}
		}
	case loggerResource:
		return &refusal{invalidRequest, "Unexpected resource type 8: kraftd has no log4j loggers."}
	default:
		return &refusal{invalidRequest, fmt.Sprintf("Unexpected resource type %d.", r.kind)}
	}
	return nil
}
