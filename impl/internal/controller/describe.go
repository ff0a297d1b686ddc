package controller

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/quorate/quorate/impl/brokers"
	"github.com/quorate/quorate/impl/configdef"
	"github.com/quorate/quorate/impl/node"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxDescribed bounds the bytes of configurations in one response. A small request could otherwise repeat a large
// resource many times.
const maxDescribed = 8 << 20

// perConfig is the minimum size of a configuration entry in a response, excluding its name and value.
const perConfig = 64

// describe handles DescribeConfigs with one linearizable read for all resources (ConfigHelper.describeConfigs).
func (c *Controller) describe(q *kmsg.DescribeConfigsRequest) kmsg.Response {
	err := node.ErrNotLeader
	if t, quorum := c.activeTerm(), c.quorum.Load(); t != nil && quorum != nil {
		_, err = (*quorum).Read(t.lease)
		if needsCommit(err) {
			err = c.confirm(t, ordinary)
		}
		err = t.outcome(err)
	} else if c.describesItself(q) {
		err = nil
	}
	refused := refusalOf(err)
	for _, r := range q.Resources {
		if kind := int8(r.ResourceType); refused == nil && !knownResource(kind) {
			refused = &refusal{invalidRequest, fmt.Sprintf("Unexpected resource type %d.", kind)}
		}
	}
	resp := kmsg.NewPtrDescribeConfigsResponse()
	most := cmp.Or(c.describes, maxDescribed)
	tooMuch := &refusal{messageTooLarge, fmt.Sprintf("The response would exceed the limit of %d bytes of configurations: request fewer resources at a time, or only specific keys.", most)}
	left := most
	for _, r := range q.Resources {
		out := kmsg.NewDescribeConfigsResponseResource()
		out.ResourceType, out.ResourceName = r.ResourceType, r.ResourceName
		of := resource{int8(r.ResourceType), r.ResourceName}
		wrong, full := refused, left < 0
		if wrong == nil && of == (resource{topicResource, ""}) {
			wrong = &refusal{invalidTopic, "The topic name is empty."}
		} else if wrong == nil {
			wrong = checkResource(of)
		}
		if wrong == nil {
			wrong = c.refuseMissing(of)
		}
		if wrong == nil {
			out.Configs = c.configs(of, q, r.ConfigNames, &left)
			if left < 0 {
				out.Configs, wrong = nil, tooMuch
			}
		}
		// Error messages count toward the limit too. The response ends with the first resource that exceeds the
		// limit.
		out.ErrorCode, out.ErrorMessage = wrong.fields()
		if full {
			out.ErrorMessage = nil
		} else if out.ErrorMessage != nil {
			left -= len(*out.ErrorMessage)
		}
		resp.Resources = append(resp.Resources, out)
	}
	return resp
}

// describesItself reports whether a request is only about this controller's own configuration. Kafka's client sends
// that to the node itself, so a standby answers from what it has applied.
func (c *Controller) describesItself(q *kmsg.DescribeConfigsRequest) bool {
	own := resource{brokerResource, strconv.Itoa(int(c.cfg.Node))}
	for _, r := range q.Resources {
		if (resource{int8(r.ResourceType), r.ResourceName}) != own {
			return false
		}
	}
	return len(q.Resources) > 0 && c.version() != 0
}

// refuseMissing refuses a topic that neither exists nor has settings, once the cluster has brokers.
func (c *Controller) refuseMissing(of resource) *refusal {
	c.mu.RLock()
	defer c.mu.RUnlock()
	for range c.image.Configs(of.kind, of.name) {
		return nil
	}
	if of.kind != topicResource || c.image.Topic(of.name) != nil || brokers.RulesOf(c.image, nil).Releases == 0 {
		return nil
	}
	return &refusal{unknownTopicOrPartition, fmt.Sprintf("The topic '%s' does not exist.", of.name)}
}

// configs returns the named keys of a resource, or all keys if names is nil. It subtracts their size from left, and
// returns nil if left becomes negative.
//
// In a cluster with brokers, this node, a topic, a group or a subscription is described with its defaults, as in
// Kafka. In all other cases, only the keys that are set are returned. That includes other nodes, whose configuration
// files the controller does not have.
func (c *Controller) configs(of resource, q *kmsg.DescribeConfigsRequest, names []string, left *int) (out []kmsg.DescribeConfigsResponseResourceConfig) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	if *left < 0 {
		return nil
	}
	rules, own := brokers.RulesOf(c.image, c.cfg.Settings), stored(c.image, of)
	var defined []string
	hasDefaults := true
	switch of.kind {
	case brokerResource:
		hasDefaults = of.name == strconv.Itoa(int(c.cfg.Node))
		rules.Node, rules.Static = own, c.cfg.Static
	case topicResource:
		hasDefaults = c.image.Topic(of.name) != nil
	}
	if rules.Releases != 0 && hasDefaults {
		defined = rules.Keys(of.kind, own)
		if len(names) == 0 {
			names = nil
		}
	}
	layers := []resource{of}
	if of.kind == brokerResource && of.name != "" {
		layers = append(layers, resource{brokerResource, ""})
	}
	if names == nil {
		names = slices.Clone(defined)
		for _, r := range layers {
			for name := range c.image.Configs(r.kind, r.name) {
				names = append(names, name)
			}
		}
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		var effective configdef.Setting
		var synonyms []configdef.Setting
		if isDefined := slices.Contains(defined, name); isDefined && of.kind == brokerResource {
			effective, synonyms = rules.DescribeNode(name)
		} else if isDefined {
			effective, synonyms = rules.Describe(of.kind, name, own)
		} else if synonyms = c.settings(layers, name); synonyms != nil {
			effective = synonyms[0]
		} else {
			continue
		}
		r := kmsg.DescribeConfigsResponseResourceConfig{
			Name: name, Source: kmsg.ConfigSource(effective.Source), IsSensitive: configdef.Sensitive(of.kind, name), ConfigType: kmsg.ConfigType(configdef.TypeOf(of.kind, name)),
		}
		shown := func(s configdef.Setting) *string {
			*left -= perConfig + len(s.Name)
			if s.Value != nil {
				*left -= len(*s.Value)
			}
			if r.IsSensitive {
				return nil
			}
			return s.Value
		}
		r.Value = shown(effective)
		for i := 0; q.IncludeSynonyms && i < len(synonyms); i++ {
			s := synonyms[i]
			r.ConfigSynonyms = append(r.ConfigSynonyms, kmsg.DescribeConfigsResponseResourceConfigConfigSynonym{Name: s.Name, Value: shown(s), Source: kmsg.ConfigSource(s.Source)})
		}
		if *left < 0 {
			return nil
		}
		out = append(out, r)
	}
	return out
}

// settings returns the stored values of a key in some resources. The caller holds c.mu.
func (c *Controller) settings(in []resource, name string) (all []configdef.Setting) {
	for _, r := range in {
		if value, ok := c.image.Config(r.kind, r.name, name); ok {
			all = append(all, configdef.Setting{Name: name, Value: &value, Source: configdef.SourceOf(r.kind, r.name)})
		}
	}
	return all
}

// metadata returns the quorum's nodes and its leader. Topics have only their names and an error, since clients must
// ask a broker for the partitions.
func (c *Controller) metadata(q *kmsg.MetadataRequest, listener string) kmsg.Response {
	resp := kmsg.NewPtrMetadataResponse()
	resp.ClusterID, resp.ControllerID = c.id.Load(), -1
	if quorum := c.quorum.Load(); quorum != nil {
		resp.ControllerID = int32((*quorum).Leader())
	}
	for _, n := range c.voters() {
		b := kmsg.NewMetadataResponseBroker()
		b.NodeID = int32(n.ID)
		b.Host, b.Port = n.HostPort()
		if listener != "" {
			e, ok := c.Endpoint(b.NodeID, listener)
			if !ok {
				continue
			}
			b.Host, b.Port = e.Host, int32(e.Port)
		}
		resp.Brokers = append(resp.Brokers, b)
	}
	m, topics := c.view(), q.Topics
	if topics == nil {
		for t := range m.Topics() {
			topics = append(topics, kmsg.MetadataRequestTopic{Topic: new(t.Name), TopicID: t.TopicID})
		}
	}
	for _, t := range topics {
		out := kmsg.NewMetadataResponseTopic()
		out.Topic, out.TopicID, out.ErrorCode = t.Topic, t.TopicID, unknownTopicOrPartition
		existsByName := t.Topic != nil && m.Topic(*t.Topic) != nil
		if existsByName || m.TopicOf(t.TopicID) != nil {
			out.ErrorCode = kerr.MismatchedEndpointType.Code
		}
		resp.Topics = append(resp.Topics, out)
	}
	return resp
}

// voters returns the current voters.
func (c *Controller) voters() []node.Voter {
	if c.cfg.Voters != nil {
		if voters, dynamic := c.cfg.Voters(); dynamic {
			return voters
		}
	}
	return c.cfg.Nodes
}
