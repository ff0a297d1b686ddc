package main

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/internal/node/client"
	"github.com/quorate/quorate/internal/shared/cmdline"
)

func newDescribe() *cobra.Command {
	var f quorumFlags
	var status, replication, human bool
	cmd := &cobra.Command{
		Use: "describe", Short: "Print the leader's view of the quorum",
		Long: `Prints the leader's view of the quorum, as kafka-metadata-quorum does. Any controller may be
specified: the command finds the leader through that controller.`,
		Example: `  kraftd quorum describe --status --bootstrap-controller 127.0.0.1:9091
  kraftd quorum describe --replication --bootstrap-controller c1:9093 --command-config admin.conf`,
		Args: cmdline.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			switch {
			case status == replication:
				return usagef("specify exactly one of -status and -replication")
			case human && !replication:
				return usagef("-human-readable requires -replication")
			}
			quorum, err := f.connect()
			if err != nil {
				return err
			}
			q, err := quorum.describe()
			if err != nil {
				return err
			}
			if q.ErrorMessage != nil && *q.ErrorMessage != "" { // Kafka 3.9 sends an empty message
				cmd.PrintErrf("kraftd quorum: warning: %s reports: %s\n", q.by, *q.ErrorMessage)
			}
			if status {
				return q.printStatus(cmd.OutOrStdout())
			}
			return q.printReplication(cmd.OutOrStdout(), human, time.Now())
		},
	}
	cmd.Flags().BoolVar(&status, "status", false, "print a summary")
	cmd.Flags().BoolVar(&replication, "replication", false, "print a line for each replica")
	cmd.Flags().BoolVar(&human, "human-readable", false, "print times as ages")
	f.define(cmd, clientFileUsage)
	return cmd
}

var errNotLeader = errors.New("is not the leader")

// description is the leader's response.
type description struct {
	clusterID string // "unknown" if the leader does not report it
	by        string // the leader's address
	kmsg.DescribeQuorumResponseTopicPartition
	nodes []kmsg.DescribeQuorumResponseNode
}

// describeBy queries one node. If that node is not the leader, others holds any quorum addresses that it reports.
func describeBy(ctx context.Context, addr string, dialer client.Dialer) (q *description, others []string, err error) {
	c, err := dialer.DialContext(ctx, addr)
	if err != nil {
		return nil, nil, err
	}
	defer c.Close()
	cluster, others := "unknown", []string(nil)
	if c.Serves(kmsg.DescribeCluster) >= 1 {
		req := kmsg.NewPtrDescribeClusterRequest()
		req.EndpointType = 2 // controllers
		resp, err := c.Ask(req)
		if err != nil {
			return nil, nil, err
		}
		if r := resp.(*kmsg.DescribeClusterResponse); r.ErrorCode == 0 {
			cluster = r.ClusterID
			for _, b := range r.Brokers {
				others = append(others, net.JoinHostPort(b.Host, fmt.Sprint(b.Port)))
			}
		}
	}
	resp, err := c.Ask(wire.DescribeQuorumRequest())
	if err != nil {
		return nil, nil, err
	}
	r := resp.(*kmsg.DescribeQuorumResponse)
	if r.ErrorCode != 0 {
		return nil, nil, client.Refusal(r.ErrorCode, r.ErrorMessage)
	}
	if len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 {
		return nil, nil, fmt.Errorf("returned %d topics instead of one", len(r.Topics))
	}
	for _, n := range r.Nodes {
		for _, l := range n.Listeners {
			others = append(others, net.JoinHostPort(l.Host, fmt.Sprint(l.Port)))
		}
	}
	p := r.Topics[0].Partitions[0]
	if p.ErrorCode == 6 { // NOT_LEADER_OR_FOLLOWER
		if p.ErrorMessage != nil {
			return nil, others, fmt.Errorf("%w: %s", errNotLeader, *p.ErrorMessage)
		}
		return nil, others, errNotLeader
	}
	if p.ErrorCode != 0 {
		return nil, nil, client.Refusal(p.ErrorCode, p.ErrorMessage)
	}
	q = &description{cluster, addr, p, r.Nodes}
	if q.leader() == nil {
		return nil, nil, fmt.Errorf("reports leader %d, which is neither a voter nor an observer", p.LeaderID)
	}
	return q, nil, nil
}

type replica = kmsg.DescribeQuorumResponseTopicPartitionReplicaState

func (q *description) leader() *replica {
	for i := range q.CurrentVoters {
		if v := &q.CurrentVoters[i]; v.ReplicaID == q.LeaderID {
			return v
		}
	}
	for i := range q.Observers { // the leader may have removed itself from the voters
		if o := &q.Observers[i]; o.ReplicaID == q.LeaderID {
			return o
		}
	}
	return nil
}

func (q *description) printStatus(w io.Writer) error {
	leader := q.leader()
	last := leader // the voter with the highest lag
	for i := range q.CurrentVoters {
		if v := &q.CurrentVoters[i]; v.LogEndOffset < last.LogEndOffset {
			last = v
		}
	}
	lagTime := int64(-1)
	switch {
	case last == leader:
		lagTime = 0
	case leader.LastCaughtUpTimestamp >= 0 && last.LastCaughtUpTimestamp >= 0:
		lagTime = leader.LastCaughtUpTimestamp - last.LastCaughtUpTimestamp
	}
	_, err := fmt.Fprintf(w, `ClusterId:              %s
LeaderId:               %d
LeaderEpoch:            %d
HighWatermark:          %d
MaxFollowerLag:         %d
MaxFollowerLagTimeMs:   %d
CurrentVoters:          %s
CurrentObservers:       %s
`, q.clusterID, q.LeaderID, q.LeaderEpoch, q.HighWatermark, leader.LogEndOffset-last.LogEndOffset, lagTime,
		q.members(q.CurrentVoters), q.members(q.Observers))
	return err
}

// members formats replicas as Kafka's tool does, which is nearly JSON.
func (q *description) members(all []replica) string {
	var texts []string
	for _, r := range all {
		s := fmt.Sprintf(`{"id": %d`, r.ReplicaID)
		if r.ReplicaDirectoryID != [16]byte{} {
			s += fmt.Sprintf(`, "directoryId": "%s"`, uuid(r.ReplicaDirectoryID))
		}
		var endpoints []string
		for _, n := range q.nodes {
			for _, l := range n.Listeners {
				if n.NodeID == r.ReplicaID {
					endpoints = append(endpoints, fmt.Sprintf(`"%s://%s:%d"`, l.Name, l.Host, l.Port))
				}
			}
		}
		if len(endpoints) > 0 {
			s += `, "endpoints": [` + strings.Join(endpoints, ", ") + "]"
		}
		texts = append(texts, s+"}")
	}
	return "[" + strings.Join(texts, ", ") + "]"
}

func (q *description) printReplication(w io.Writer, human bool, now time.Time) error {
	leader := q.leader()
	rows := [][]string{{"NodeId", "DirectoryId", "LogEndOffset", "Lag", "LastFetchTimestamp", "LastCaughtUpTimestamp", "Status"}}
	at := func(ms int64) string {
		if ms < 0 || !human {
			return strconv.FormatInt(ms, 10)
		}
		return fmt.Sprintf("%d ms ago", max(0, now.UnixMilli()-ms))
	}
	add := func(r *replica, status string) {
		rows = append(rows, []string{
			strconv.Itoa(int(r.ReplicaID)), uuid(r.ReplicaDirectoryID), strconv.FormatInt(r.LogEndOffset, 10),
			strconv.FormatInt(leader.LogEndOffset-r.LogEndOffset, 10), at(r.LastFetchTimestamp), at(r.LastCaughtUpTimestamp), status,
		})
	}
	add(leader, "Leader")
	for i := range q.CurrentVoters {
		if v := &q.CurrentVoters[i]; v != leader {
			add(v, "Follower")
		}
	}
	for i := range q.Observers {
		if o := &q.Observers[i]; o != leader {
			add(o, "Observer")
		}
	}
	widths := make([]int, len(rows[0]))
	for _, row := range rows {
		for i, cell := range row {
			widths[i] = max(widths[i], len(cell))
		}
	}
	for _, row := range rows {
		var line strings.Builder
		for i, cell := range row {
			fmt.Fprintf(&line, "%-*s\t", widths[i], cell)
		}
		if _, err := fmt.Fprintln(w, line.String()); err != nil {
			return err
		}
	}
	return nil
}

// uuid formats an id as Kafka does, even if it is zero.
func uuid(id [16]byte) string { return base64.RawURLEncoding.EncodeToString(id[:]) }
