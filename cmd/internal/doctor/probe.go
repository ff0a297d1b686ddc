package doctor

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/sasl"
	"github.com/quorate/quorate/impl/ssl"
	"github.com/quorate/quorate/internal/diagnosis"
	"github.com/quorate/quorate/kafka/records"
)

// Probe selects the live nodes to query. It sends only ApiVersions, the SASL exchange and DescribeQuorum.
type Probe struct {
	Addresses []string
	// TLS is nil for plaintext.
	TLS *ssl.TLS
	// Login is zero without SASL.
	Login sasl.Login
	// Timeout bounds the wait for a leader, or for a node to report why there is no leader.
	Timeout time.Duration
}

// Response is one node's response to the probe.
type Response struct {
	Address string `json:"address"`
	// Text describes the response or the error.
	Text string `json:"text"`

	answered bool
	// quorum is the DescribeQuorum response of a leader. It is nil for other nodes.
	quorum *kmsg.DescribeQuorumResponseTopicPartition
	// trouble is kraftd's own diagnosis, and others are the addresses of the voters.
	trouble string
	others  []string
}

// describe sends DescribeQuorum to one node.
func (p *Probe) describe(ctx context.Context, address string) Response {
	r := Response{Address: address}
	response, err := p.request(ctx, address)
	if err != nil {
		r.Text = "no answer: " + err.Error()
		return r
	}
	if response.ErrorCode != 0 || len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		r.Text = fmt.Sprintf("the node refused DescribeQuorum: %v", kerr.ErrorForCode(response.ErrorCode))
		return r
	}
	for _, n := range response.Nodes {
		for _, l := range n.Listeners[:min(1, len(n.Listeners))] {
			r.others = append(r.others, net.JoinHostPort(l.Host, strconv.Itoa(int(l.Port))))
		}
	}
	q := &response.Topics[0].Partitions[0]
	if r.answered, r.Text = true, "the node is not the leader"; q.ErrorCode == 0 {
		r.quorum, r.Text = q, fmt.Sprintf("node %d leads epoch %d, with the high watermark %d", q.LeaderID, q.LeaderEpoch, q.HighWatermark)
	}
	if q.ErrorMessage != nil && diagnosis.Classify(*q.ErrorMessage) != "" {
		r.trouble = *q.ErrorMessage
		r.Text += ": " + r.trouble
	}
	return r
}

func (p *Probe) request(ctx context.Context, address string) (*kmsg.DescribeQuorumResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, min(p.Timeout, 5*time.Second))
	defer cancel()
	options := []kgo.Opt{kgo.SeedBrokers(address), kgo.ClientID("quorate-doctor"), kgo.DisableClientMetrics(), kgo.Dialer(p.dial)}
	if mechanism := p.Login.Client(); mechanism != nil {
		options = append(options, kgo.SASL(mechanism))
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	q := kmsg.NewPtrDescribeQuorumRequest()
	q.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}}
	response, err := q.RequestWith(ctx, client.SeedBrokers()[0])
	if errors.Is(err, context.DeadlineExceeded) {
		err = errors.New("the request timed out")
	}
	return response, err
}

func (p *Probe) dial(ctx context.Context, network, address string) (net.Conn, error) {
	if p.TLS == nil {
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	host, _, _ := net.SplitHostPort(address) // a bad address is reported when dialing
	return (&tls.Dialer{Config: p.TLS.Client(host)}).DialContext(ctx, network, address)
}

// round queries the given nodes. If none of them is the leader, it also queries the voters listed in their
// responses.
func (p *Probe) round(ctx context.Context) (all []Response) {
	const maxNodes = 50
	for next := p.Addresses; len(next) > 0 && len(all) < maxNodes; {
		responses := make([]Response, len(next))
		var wg sync.WaitGroup
		for i, address := range next {
			wg.Go(func() { responses[i] = p.describe(ctx, address) })
		}
		wg.Wait()
		if all, next = append(all, responses...), nil; slices.ContainsFunc(all, func(r Response) bool { return r.quorum != nil }) {
			break
		}
		for _, r := range responses {
			for _, address := range r.others {
				if len(next) < maxNodes && !slices.Contains(next, address) && !slices.ContainsFunc(all, func(r Response) bool { return r.Address == address }) {
					next = append(next, address)
				}
			}
		}
	}
	return all
}

// ask queries the live nodes and adds the findings. These take precedence over findings from logs, which may be
// old.
func (r *Report) ask(ctx context.Context, p *Probe) {
	for deadline := time.Now().Add(p.Timeout); ; time.Sleep(500 * time.Millisecond) {
		r.Live = p.round(ctx)
		if slices.ContainsFunc(r.Live, func(l Response) bool { return l.quorum != nil || l.trouble != "" }) || time.Now().After(deadline) || ctx.Err() != nil ||
			!slices.ContainsFunc(r.Live, func(l Response) bool { return l.answered }) {
			break
		}
	}
	r.leader = -1
	var live Report
	var leader *Response
	for i, l := range r.Live {
		evidence := diagnosis.Evidence{File: l.Address, Text: l.Text}
		if cause := diagnosis.Classify(l.trouble); cause != "" {
			live.add(cause, "the node at "+l.Address+" "+cause.Problem(), evidence).Fill("HOST:PORT", l.Address)
		}
		if l.quorum == nil {
			continue
		}
		if leader != nil && leader.quorum.LeaderID != l.quorum.LeaderID && !slices.ContainsFunc(l.quorum.CurrentVoters, func(v replicaState) bool { return v.ReplicaID == leader.quorum.LeaderID }) {
			live.add(diagnosis.VotersDiffer, "two nodes lead separate quorums", diagnosis.Evidence{File: leader.Address, Text: leader.Text}, evidence)
		}
		leader = &r.Live[i]
	}
	if leader == nil {
		r.Findings = append(r.Findings, live.Findings...)
		need := "the controller listeners' addresses of all voters, and -command-config if they use TLS or SASL"
		if slices.ContainsFunc(r.Live, func(l Response) bool { return rejected.MatchString(l.Text) }) {
			need = "a -command-config with certificates and a login that the controllers accept, for a principal in their super.users"
		}
		r.Bring = append(r.Bring, need)
		return
	}
	r.leader = leader.quorum.LeaderID
	live.checkVoters(leader)
	if len(live.Findings) == 0 {
		r.Findings = slices.DeleteFunc(r.Findings, func(f diagnosis.Finding) bool {
			over := slices.Contains([]diagnosis.Cause{diagnosis.LostMajority, diagnosis.NoVoters, diagnosis.DirectoryID}, f.Cause)
			if over {
				r.Notes = append(r.Notes, "This problem is resolved, since all voters now follow a leader: "+f.Summary)
			}
			return over
		})
	}
	r.Findings = append(r.Findings, live.Findings...)
}

// rejected matches the errors that the probe's own credentials cause.
var rejected = regexp.MustCompile(`SASL|CLUSTER_AUTHORIZATION_FAILED|tls: `)

type replicaState = kmsg.DescribeQuorumResponseTopicPartitionReplicaState

// checkVoters reports voters that do not fetch from the leader.
func (r *Report) checkVoters(leader *Response) {
	const silence = 30 * time.Second
	q := leader.quorum
	var now int64 // by the leader's clock
	for _, v := range q.CurrentVoters {
		now = max(now, v.LastFetchTimestamp)
	}
	for _, v := range q.CurrentVoters {
		if v.ReplicaID == q.LeaderID || v.LogEndOffset >= 0 && now-v.LastFetchTimestamp < silence.Milliseconds() {
			continue
		}
		text := fmt.Sprintf("voter %d has not fetched in epoch %d", v.ReplicaID, q.LeaderEpoch)
		if v.LastFetchTimestamp > 0 {
			text = fmt.Sprintf("voter %d last fetched %s ago", v.ReplicaID, (time.Duration(now-v.LastFetchTimestamp) * time.Millisecond).Round(time.Second))
		}
		cause, summary := diagnosis.Unreachable, fmt.Sprintf("voter %d does not fetch from the leader, node %d", v.ReplicaID, q.LeaderID)
		if i := slices.IndexFunc(q.Observers, func(o replicaState) bool { return o.ReplicaID == v.ReplicaID }); i >= 0 {
			cause, summary = diagnosis.DirectoryID, diagnosis.Nodes(v.ReplicaID)+" "+diagnosis.DirectoryID.Problem()
			text += fmt.Sprintf("; its directory id is %s, but an observer with the same node id has %s", records.UUID(v.ReplicaDirectoryID), records.UUID(q.Observers[i].ReplicaDirectoryID))
		}
		r.add(cause, summary, diagnosis.Evidence{File: leader.Address, Text: text})
	}
}
