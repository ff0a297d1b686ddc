package doctor

// This file finds out which node answers at an address, since an address may lead to another node than the one that
// advertises it.

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// otherNode matches the error with which a node refuses to describe another one, and captures its own id.
var otherNode = regexp.MustCompile(`^Unexpected broker id, expected (\d+)`)

// describeNode returns some settings of the node with an id, or nil. Only that node can report them, so the response also
// shows who answers at the address, which it adds to r.
func describeNode(s *session, r *Response, id int32, names ...string) map[string]string {
	if s.lacks(kmsg.DescribeConfigs) {
		return nil
	}
	configs, err := request[*kmsg.DescribeConfigsResponse](s, &kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: fmt.Sprint(id), ConfigNames: append(names, "node.id")},
	}})
	if err != nil || len(configs.Resources) != 1 {
		return nil
	}
	resource := configs.Resources[0]
	if resource.ErrorCode != 0 {
		if own, found := idInRefusal(resource.ErrorMessage); found {
			r.responders = append(r.responders, own)
		}
		return nil
	}
	settings := map[string]string{}
	for _, c := range resource.Configs {
		if c.Value != nil {
			settings[c.Name] = publicValue(c.Name, *c.Value)
		}
	}
	// kraftd's leader also describes other nodes, but without their static settings.
	if settings["node.id"] == fmt.Sprint(id) {
		r.responders = append(r.responders, id)
	}
	return settings
}

func idInRefusal(message *string) (id int32, found bool) {
	if message == nil {
		return 0, false
	}
	m := otherNode.FindStringSubmatch(*message)
	if m == nil {
		return 0, false
	}
	own, err := strconv.ParseInt(m[1], 10, 32)
	return int32(own), err == nil
}

// identify asks at each of some addresses, if it has responded, whether the node that it belongs to answers there. This
// also covers an address that leads to another listener, whose broker does not list it.
func (p *Probe) identify(ctx context.Context, all []Response, addresses map[int32]string) {
	owners := map[string]int32{}
	for id, address := range addresses {
		owners[address] = id
	}
	inParallel(len(all), func(i int) {
		r := &all[i]
		if r.broker == nil && r.quorum != nil { // no other controller describes the quorum
			r.responders = append(r.responders, r.quorum.LeaderID)
		}
		if id, listed := owners[r.Address]; listed && r.answered && len(r.responders) == 0 {
			p.query(ctx, r.Address, func(s *session, _ *Response) error {
				describeNode(s, r, id)
				for other := range addresses { // kraftd's refusal does not name it
					if r.broker == nil && other != id && len(r.responders) == 0 {
						describeNode(s, r, other)
					}
				}
				return nil
			})
		}
	})
}

// stranger returns who has answered at an address in place of a node, or "". view describes the node's cluster.
func (r *Response) stranger(id int32, view *brokerView) string {
	if r.broker != nil && r.broker.cluster != "" && view.cluster != "" && r.broker.cluster != view.cluster {
		return "a broker of another cluster"
	}
	i := slices.IndexFunc(r.responders, func(other int32) bool { return other != id })
	switch {
	case i < 0:
		return ""
	case r.broker != nil && view.unfenced[r.responders[i]] != "": // the responder's own list will not do: kraftd's has the voters
		return fmt.Sprint("broker ", r.responders[i])
	}
	return fmt.Sprint("node ", r.responders[i])
}

// progress is a leader's epoch and high watermark, which together never decrease.
type progress struct{ epoch, highWatermark int64 }

func progressOf(r *Response) *progress {
	return &progress{int64(r.quorum.LeaderEpoch), r.quorum.HighWatermark}
}

// isBehind is false if p is nil.
func (p *progress) isBehind(o *progress) bool {
	return p != nil && cmp.Or(cmp.Compare(p.epoch, o.epoch), cmp.Compare(p.highWatermark, o.highWatermark)) < 0
}

// askLeadersAgain repeats DescribeQuorum at the given addresses, if several name the same leader. Nodes with equal configurations differ
// only in their progress.
func (p *Probe) askLeadersAgain(ctx context.Context, all []Response) {
	named := map[int32]int{}
	for _, r := range all {
		if r.given && r.quorum != nil {
			named[r.quorum.LeaderID]++
		}
	}
	inParallel(len(all), func(i int) {
		r, probe := &all[i], p
		if !r.given || r.quorum == nil || named[r.quorum.LeaderID] < 2 {
			return
		}
		if r.broker == nil {
			probe = p.toControllers()
		}
		if again := probe.query(ctx, r.Address, describeQuorum); again.quorum != nil && again.quorum.LeaderID == r.quorum.LeaderID {
			r.later = progressOf(&again)
		}
	})
}
