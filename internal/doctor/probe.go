package doctor

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/sasl"
	"github.com/quorate/quorate/impl/ssl"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/internal/doctor/diagnosis"
)

// Probe selects the live nodes to query. It contacts the given addresses and those that their responses list. Besides
// ApiVersions and the SASL exchange, it sends DescribeQuorum and, to brokers, Metadata without topic creation,
// DescribeCluster, DescribeTopicPartitions, ListPartitionReassignments, DescribeConfigs, DescribeAcls and DescribeLogDirs.
type Probe struct {
	// Addresses are those of controller listeners, and Brokers those of broker listeners.
	Addresses, Brokers []string
	// TLS is nil for plaintext.
	TLS *ssl.TLS
	// Login is zero without SASL.
	Login sasl.Login
	// Timeout bounds the wait for a leader, or for a node to report why there is no leader, and for each response.
	Timeout time.Duration
}

// Response is one node's response to the probe.
type Response struct {
	Address string `json:"address"`
	// Text describes the response or the error.
	Text string `json:"text"`

	// answered is set if the node served the request. silent is set if its host refused the connection, or accepted it
	// and sent nothing. Other errors may lie with the probe's own network or credentials.
	answered, silent bool
	// dropped is set if the host accepted a connection without TLS or SASL, but did not serve the request.
	dropped bool
	// quorum is the DescribeQuorum response of a leader, which a broker forwards. It is nil for other nodes.
	quorum *kmsg.DescribeQuorumResponseTopicPartition
	// cause is kraftd's own diagnosis, and voters holds the addresses of the voters.
	cause  diagnosis.Cause
	voters map[int32]string
	// broker is nil for a controller listener.
	broker *brokerView
}

func (r *Response) evidence() evidence { return evidence{File: r.Address, Text: r.Text} }

// Limits of a probe.
const (
	maxNodes       = 1000
	maxConnections = 64
)

// session is a connection to one address.
type session struct {
	ctx     context.Context
	timeout time.Duration
	client  *kgo.Client
	// connected is set once a connection was made.
	connected atomic.Bool
}

// query calls ask with a session for an address, and records its error in the response.
func (p *Probe) query(ctx context.Context, address string, ask func(*session, *Response) error) Response {
	r := Response{Address: address}
	s := &session{ctx: ctx, timeout: p.Timeout}
	options := []kgo.Opt{kgo.SeedBrokers(address), kgo.ClientID("quorate-doctor"), kgo.DisableClientMetrics(), kgo.RequestTimeoutOverhead(min(max(p.Timeout, time.Second), 15*time.Minute)),
		kgo.Dialer(func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := p.dial(ctx, network, address)
			s.connected.CompareAndSwap(false, err == nil)
			return conn, err
		})}
	if mechanism := p.Login.Client(); mechanism != nil {
		options = append(options, kgo.SASL(mechanism))
	}
	var err error
	if s.client, err = kgo.NewClient(options...); err == nil {
		defer s.client.Close()
		err = ask(s, &r)
	}
	r.dropped = err != nil && s.connected.Load() && p.TLS == nil && p.Login.Client() == nil
	if timedOut := errors.Is(err, context.DeadlineExceeded); timedOut {
		r.Text, r.silent = "no answer: the request timed out", s.connected.Load()
	} else if err != nil {
		r.Text, r.silent = "no answer: "+err.Error(), errors.Is(err, syscall.ECONNREFUSED)
	}
	return r
}

// request sends a request to the session's address, never to another node.
func request[R kmsg.Response](s *session, q kmsg.Request) (response R, err error) {
	ctx, cancel := context.WithTimeout(s.ctx, s.timeout)
	defer cancel()
	r, err := s.client.SeedBrokers()[0].Request(ctx, q)
	if err != nil {
		return response, err
	}
	return r.(R), nil
}

// lacks reports whether the node is known not to accept a kind of request. Kafka logs an error for one that it does not know.
func (s *session) lacks(key kmsg.Key) bool {
	q := kmsg.NewPtrApiVersionsRequest() // Kafka refuses a node id of 0 without a cluster id
	q.ClientSoftwareName, q.ClientSoftwareVersion = "quorate-doctor", "1"
	versions, err := request[*kmsg.ApiVersionsResponse](s, q)
	if err != nil || versions.ErrorCode != 0 {
		return false
	}
	return !slices.ContainsFunc(versions.ApiKeys, func(k kmsg.ApiVersionsResponseApiKey) bool { return k.ApiKey == int16(key) })
}

func (p *Probe) dial(ctx context.Context, network, address string) (net.Conn, error) {
	if p.TLS == nil {
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	host, _, _ := net.SplitHostPort(address) // a bad address is reported when dialing
	return (&tls.Dialer{Config: p.TLS.Client(host)}).DialContext(ctx, network, address)
}

// describeQuorum sends DescribeQuorum.
func describeQuorum(s *session, r *Response) error {
	response, err := request[*kmsg.DescribeQuorumResponse](s, &kmsg.DescribeQuorumRequest{
		Topics: []kmsg.DescribeQuorumRequestTopic{{Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}},
	})
	if err != nil {
		return err
	}
	if response.ErrorCode != 0 || len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		r.Text = fmt.Sprintf("the node refused DescribeQuorum: %v", kerr.ErrorForCode(response.ErrorCode))
		return nil
	}
	r.voters = map[int32]string{}
	for _, n := range response.Nodes {
		for _, l := range n.Listeners[:min(1, len(n.Listeners))] {
			r.voters[n.NodeID] = net.JoinHostPort(l.Host, strconv.Itoa(int(l.Port)))
		}
	}
	q := &response.Topics[0].Partitions[0]
	if r.answered, r.Text = true, "the node is not the leader"; q.ErrorCode == 0 {
		r.quorum, r.Text = q, fmt.Sprintf("node %d leads epoch %d, with the high watermark %d", q.LeaderID, q.LeaderEpoch, q.HighWatermark)
	}
	if q.ErrorMessage != nil {
		r.cause = diagnosis.Classify(*q.ErrorMessage) // earlier releases send only the text
		q.UnknownTags.Each(func(tag uint32, name []byte) {
			if tag == wire.CauseTag {
				r.cause = diagnosis.Named(string(name))
			}
		})
		if r.cause == diagnosis.Transient {
			r.cause = ""
		}
		if r.cause != "" {
			r.Text += ": " + *q.ErrorMessage
		}
	}
	return nil
}

// each queries the addresses that have no response yet, and appends their responses.
func (p *Probe) each(ctx context.Context, all []Response, addresses []string, ask func(*session, *Response) error) []Response {
	first := len(all)
	for _, address := range addresses {
		if len(all) < maxNodes && !slices.ContainsFunc(all, func(r Response) bool { return r.Address == address }) {
			all = append(all, Response{Address: address})
		}
	}
	var wg sync.WaitGroup
	slots := make(chan struct{}, maxConnections)
	for i := first; i < len(all); i++ {
		slots <- struct{}{}
		wg.Go(func() {
			all[i] = p.query(ctx, all[i].Address, ask)
			<-slots
		})
	}
	wg.Wait()
	return all
}

// leaderOf returns the response with the latest epoch, or nil.
func leaderOf(all []Response) (leader *Response) {
	for i := range all {
		if r := &all[i]; r.quorum != nil && (leader == nil || r.quorum.LeaderEpoch > leader.quorum.LeaderEpoch) {
			leader = r
		}
	}
	return leader
}

// round queries the given controllers. It then queries the voters that they list: all if none is the leader, and
// otherwise those that do not fetch.
func (p *Probe) round(ctx context.Context) (all []Response) {
	for next := p.Addresses; ; {
		before := len(all)
		if all, next = p.each(ctx, all, next, describeQuorum), nil; len(all) == before {
			return all
		}
		if leader := leaderOf(all); leader != nil {
			for _, v := range leader.quorum.CurrentVoters {
				if !fetches(leader.quorum, v) && leader.voters[v.ReplicaID] != "" {
					next = append(next, leader.voters[v.ReplicaID])
				}
			}
			continue
		}
		for _, r := range all[before:] {
			next = slices.AppendSeq(next, maps.Values(r.voters))
		}
		slices.Sort(next)
	}
}

// ask queries the live nodes. It waits while an election may be in progress, or voters may not have found a new leader.
func (p *Probe) ask(ctx context.Context) (all []Response) {
	var brokers []Response
	var wg sync.WaitGroup
	wg.Go(func() { brokers = p.askBrokers(ctx) })
	for began := time.Now(); ; time.Sleep(500 * time.Millisecond) {
		all = p.round(ctx)
		leader := leaderOf(all)
		settled := leader != nil && (time.Since(began) > 2*time.Second || !slices.ContainsFunc(leader.quorum.CurrentVoters, func(v replicaState) bool { return !fetches(leader.quorum, v) }))
		if settled || slices.ContainsFunc(all, func(r Response) bool { return r.cause != "" }) || time.Since(began) > p.Timeout || ctx.Err() != nil ||
			!slices.ContainsFunc(all, func(r Response) bool { return r.answered }) {
			break
		}
	}
	wg.Wait()
	return append(all, brokers...)
}
