package doctor

// This file asks the running brokers, and those that they advertise, about the cluster and about themselves.

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/internal/kafkalogs/timeline"
)

// brokerView is what one broker listener reports.
type brokerView struct {
	// unfenced and fenced hold the advertised addresses by broker id. Kafka lists fenced brokers from 4.0 on.
	unfenced, fenced map[int32]string
	listsFenced      bool
	// cluster is the cluster's id, or empty.
	cluster       string
	usesZooKeeper bool
	// failedDirs holds the error of each log directory that is offline. dirsHang is set if that request timed out.
	failedDirs map[string]string
	dirsHang   bool
	offsets    offsetReplies
	// forwards is false if a request that the broker must forward to the leader timed out.
	forwards bool

	// settings holds a few of the broker's own settings, and id its id.
	id       int32
	settings map[string]string

	// sizes holds the bytes of the partitions that are being moved. It is nil if they were not measured.
	sizes map[partitionName]int64

	// topics is nil if the broker did not list them. listing is read from one broker only.
	topics  topicDigests
	listing *listing
}

// askBrokers queries the given brokers and those that they advertise, and reads their partitions.
func (p *Probe) askBrokers(ctx context.Context) []Response {
	all := p.each(ctx, nil, p.Brokers, func(s *session, r *Response) error {
		err := describeBroker(s, r)
		if err == nil {
			text := r.Text
			err := describeQuorum(s, r)
			r.broker.forwards = r.quorum != nil || err == nil && !slices.ContainsFunc([]error{kerr.RequestTimedOut, kerr.NotLeaderForPartition}, r.mentions)
			if timedOut(err) {
				r.Text = "the request to describe the quorum timed out"
			} else if err != nil {
				r.Text, r.broker.forwards = err.Error(), true
			}
			r.Text, r.cause = text+"; "+r.Text, ""
		}
		return err
	})
	markBrokers(all)
	best := sourceOf(all)
	if best == nil {
		return all
	}
	view, address := best.broker, best.Address
	advertised := slices.Concat(slices.Sorted(maps.Values(view.unfenced)), slices.Sorted(maps.Values(view.fenced)))
	if failed := p.query(ctx, address, view.readListing); failed.Text != "" {
		best.Text += "; the partitions were not listed: " + failed.Text
	}
	all = p.each(ctx, all, advertised, describeBroker)
	markBrokers(all)
	p.identify(ctx, all, view.unfenced)
	view.describeOutsiders(all)
	if view.listing != nil {
		p.askLeaders(ctx, all, address, view)
		p.measureMoves(ctx, all, view.listing)
	}
	p.compareTopics(ctx, all)
	return all
}

// describeOutsiders corrects the text of responses that have come from a node which is not one of the view's brokers.
func (v *brokerView) describeOutsiders(all []Response) {
	isOutsider := func(id int32) bool { return v.unfenced[id] == "" && v.fenced[id] == "" }
	for i := range all {
		r := &all[i]
		if j := slices.IndexFunc(r.responders, isOutsider); j >= 0 {
			r.Text = fmt.Sprintf("node %d answers, which the cluster does not list as a broker", r.responders[j])
		}
	}
}

// markBrokers gives a view to the brokers whose handshake failed.
func markBrokers(all []Response) {
	for i := range all {
		all[i].broker = cmp.Or(all[i].broker, &brokerView{forwards: true})
	}
}

func (r *Response) mentions(err error) bool { return strings.Contains(r.Text, err.Error()) }

// sourceOf returns the broker whose metadata is used. One that reaches the leader is up to date.
func sourceOf(all []Response) (best *Response) {
	for i := range all {
		if r := &all[i]; r.broker != nil && r.answered && (best == nil || best.quorum == nil && r.quorum != nil) {
			best = r
		}
	}
	return best
}

// describeBroker asks a broker for the other brokers and for its own log directories. Only the first request must
// succeed, since the others need permissions or a recent release.
func describeBroker(s *session, r *Response) error {
	v := &brokerView{unfenced: map[int32]string{}, fenced: map[int32]string{}, failedDirs: map[string]string{}, forwards: true}
	r.broker = v
	m, err := request[*kmsg.MetadataResponse](s, &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{}})
	if err != nil {
		return err
	}
	for _, b := range m.Brokers {
		v.unfenced[b.NodeID] = net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port)))
	}
	r.answered, r.Text = true, "the broker lists "+count(len(m.Brokers), "unfenced broker")
	v.usesZooKeeper = s.lacks(kmsg.DescribeQuorum)
	if m.ClusterID != nil {
		v.cluster = *m.ClusterID
	}
	const brokerEndpoints = 1
	all, err := request[*kmsg.DescribeClusterResponse](s, &kmsg.DescribeClusterRequest{EndpointType: brokerEndpoints, IncludeFencedBrokers: true})
	if err == nil {
		v.listsFenced = all.ErrorCode == 0 && all.Version >= 2
		for _, b := range all.Brokers {
			if b.IsFenced {
				v.fenced[b.NodeID] = net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port)))
			}
		}
	}
	for _, brokers := range []map[int32]string{v.unfenced, v.fenced} {
		for id, address := range brokers {
			if address == r.Address {
				v.readSettings(s, r, id)
			}
		}
	}
	connected := s.conn != nil // otherwise a timeout may be that of the next connection
	dirs, err := request[*kmsg.DescribeLogDirsResponse](s, &kmsg.DescribeLogDirsRequest{Topics: []kmsg.DescribeLogDirsRequestTopic{}})
	v.dirsHang = connected && timedOut(err)
	if err == nil {
		for _, d := range dirs.Dirs {
			if d.ErrorCode != 0 {
				v.failedDirs[d.Dir] = kerr.TypedErrorForCode(d.ErrorCode).Message
			}
		}
	}
	return nil
}

// readSettings reads the settings of the broker with an id, which only that broker can report.
func (v *brokerView) readSettings(s *session, r *Response, id int32) {
	names := []string{
		"broker.heartbeat.interval.ms", "broker.session.timeout.ms", votersKey, timeline.BrokerMessageLimit, "auto.create.topics.enable",
		"listeners", "advertised.listeners", "controller.listener.names", protocolsKey, leaderRateKey, followerRateKey,
	}
	for _, f := range factorKeys {
		names = append(names, f.key)
	}
	if settings := describeNode(s, r, id, names...); settings != nil {
		v.id, v.settings = id, settings
	}
}
