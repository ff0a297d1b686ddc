package controller

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/impl/configdef"
	"github.com/quorate/quorate/impl/node"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Where a configuration comes from (DescribeConfigs response, ConfigSource).
const (
	fromTopic         kmsg.ConfigSource = 1
	fromBroker        kmsg.ConfigSource = 2
	fromDefaultBroker kmsg.ConfigSource = 3
	fromClientMetrics kmsg.ConfigSource = 7
	fromGroup         kmsg.ConfigSource = 8
)

var sources = map[int8]kmsg.ConfigSource{topicResource: fromTopic, brokerResource: fromBroker, metricsResource: fromClientMetrics, groupResource: fromGroup}

// maxDescribed bounds the configurations in one answer, in bytes: a small request may name what
// has much again and again.
const maxDescribed = 8 << 20

// perConfig is what a configuration takes in an answer beside its name and value, at least.
const perConfig = 64

// describe answers DescribeConfigs with what is set: by one linearizable read for all
// resources of the request. (ConfigHelper.describeConfigs)
func (c *Controller) describe(ctx context.Context, q *kmsg.DescribeConfigsRequest) kmsg.Response {
	err := node.ErrNotLeader
	if quorum := c.quorum.Load(); quorum != nil && c.activeEpoch() > 0 {
		_, err = (*quorum).Read(ctx)
	}
	refused := refusalOf(err)
	resp := kmsg.NewPtrDescribeConfigsResponse()
	most := cmp.Or(c.describes, maxDescribed)
	tooMuch := &refusal{messageTooLarge, fmt.Sprintf("An answer has at most %d bytes of configurations, and this would have more: ask for fewer resources at a time, or for some names only.", most)}
	left := most
	for _, r := range q.Resources {
		out := kmsg.NewDescribeConfigsResponseResource()
		out.ResourceType, out.ResourceName = r.ResourceType, r.ResourceName
		of := resource{int8(r.ResourceType), r.ResourceName}
		wrong, full := refused, left < 0
		if wrong == nil {
			wrong = checkResource(of)
		}
		if wrong == nil {
			if out.Configs = c.configs(of, q, r.ConfigNames, &left); left < 0 {
				out.Configs, wrong = nil, tooMuch
			}
		}
		// Messages count too, and the first that is too much is the last.
		if out.ErrorCode, out.ErrorMessage = wrong.fields(); full {
			out.ErrorMessage = nil
		} else if out.ErrorMessage != nil {
			left -= len(*out.ErrorMessage)
		}
		resp.Resources = append(resp.Resources, out)
	}
	return resp
}

// configs are those of a resource: names, or all if names is nil. A broker has those of
// all brokers too, where it has none of its own. left is how many bytes they may have; when it is
// below 0 there were more.
func (c *Controller) configs(of resource, q *kmsg.DescribeConfigsRequest, names []string, left *int) (out []kmsg.DescribeConfigsResponseResourceConfig) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	if *left < 0 {
		return nil
	}
	own, source := maps.Collect(c.image.Configs(of.kind, of.name)), sources[of.kind]
	var shared map[string]string
	if of.kind == brokerResource && of.name == "" {
		source = fromDefaultBroker
	} else if of.kind == brokerResource {
		shared = maps.Collect(c.image.Configs(brokerResource, ""))
	}
	if names == nil {
		names = slices.AppendSeq(slices.Collect(maps.Keys(own)), maps.Keys(shared))
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		r := kmsg.NewDescribeConfigsResponseResourceConfig()
		r.Name, r.Source, r.IsSensitive = name, fromDefaultBroker, configdef.Sensitive(of.kind, name)
		add := func(value string, from kmsg.ConfigSource) {
			s := kmsg.NewDescribeConfigsResponseResourceConfigConfigSynonym()
			s.Name, s.Source = name, from
			if !r.IsSensitive {
				s.Value = &value
			}
			r.ConfigSynonyms = append(r.ConfigSynonyms, s)
			*left -= perConfig + len(name) + len(value)
		}
		if v, ok := own[name]; ok {
			r.Source = source
			add(v, source)
		}
		if v, ok := shared[name]; ok {
			add(v, fromDefaultBroker)
		}
		if r.ConfigSynonyms == nil { // it is not set
			continue
		}
		if r.Value = r.ConfigSynonyms[0].Value; !q.IncludeSynonyms {
			r.ConfigSynonyms = nil
		} else if r.Value != nil { // it is in the answer twice
			*left -= len(name) + len(*r.Value)
		}
		if *left < 0 {
			return nil
		}
		r.ConfigType = kmsg.ConfigType(configdef.TypeOf(of.kind, name))
		out = append(out, r)
	}
	return out
}

// metadata answers with the nodes of the quorum and who leads it. There are no topics.
func (c *Controller) metadata(q *kmsg.MetadataRequest) kmsg.Response {
	resp := kmsg.NewPtrMetadataResponse()
	resp.ClusterID, resp.ControllerID = c.id.Load(), -1
	if quorum := c.quorum.Load(); quorum != nil {
		resp.ControllerID = int32((*quorum).Leader())
	}
	nodes := c.cfg.Nodes
	if c.cfg.Voters != nil {
		if voters, dynamic := c.cfg.Voters(); dynamic {
			nodes = voters
		}
	}
	for _, n := range nodes {
		b := kmsg.NewMetadataResponseBroker()
		b.NodeID = int32(n.ID)
		b.Host, b.Port = n.HostPort()
		resp.Brokers = append(resp.Brokers, b)
	}
	for _, t := range q.Topics {
		out := kmsg.NewMetadataResponseTopic()
		out.Topic, out.TopicID, out.ErrorCode = t.Topic, t.TopicID, unknownTopicOrPartition
		resp.Topics = append(resp.Topics, out)
	}
	return resp
}
