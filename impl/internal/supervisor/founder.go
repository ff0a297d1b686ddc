package supervisor

import (
	"context"
	"fmt"
	"net"
	"path"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/lastrun"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/quorumstate"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/event/setup"
)

// RefusedFile exists once a peer has objected to the founder in this directory. Only an operator removes it. It is empty,
// so that it needs no free block, and cannot be damaged.
const RefusedFile = "refused-founder"

// checkFounder refuses a node that is formatted to create a quorum, if a bootstrap server shows that the quorum exists, or
// has ever shown that. The node would lead with an empty log, and the other voters would follow its node id. If the node may
// lead after it has asked, checkFounder sets cfg.Creation. spec/designs/creation/founder.go specifies this.
func (s *Supervisor) checkFounder(ctx context.Context, cfg *node.Config) error {
	names, err := fs.ReadView{FS: cfg.System().FS}.List(cfg.Dir)
	if err != nil {
		return err
	}
	wasRefused := s.wasRefused || slices.Contains(names, RefusedFile)
	addrs := slices.DeleteFunc(slices.Clone(cfg.Bootstrap), func(addr string) bool { return addr == cfg.Advertised })
	asks := len(addrs) > 0 && cfg.Creation == nil // an empty node has just asked
	if !asks && !wasRefused {
		return nil
	}
	founds, err := isFounder(cfg) // false after a recovery into a refused directory
	if !founds || err != nil {
		return lastrun.UnlessLost(err) // the start reports damage
	}
	decision := &setup.Creation{Action: setup.Lead, WasRefused: wasRefused}
	if wasRefused {
		return s.refuse(cfg, decision, "at an earlier start, a peer knew")
	}
	decision.Answers = askForListings(ctx, *cfg, addrs)
	if objector := slices.IndexFunc(decision.Answers, objects); objector >= 0 {
		return s.refuse(cfg, decision, addrs[objector]+" knows")
	}
	cfg.Creation = decision
	return ctx.Err()
}

// refuse stores and records the refusal of a founder, and returns its error. evidence names the peer that has objected.
func (s *Supervisor) refuse(cfg *node.Config, decision *setup.Creation, evidence string) error {
	s.wasRefused = true
	notStored := CreateMarker(cfg.System().FS, cfg.Dir, RefusedFile)
	decision.Action = setup.Refuse
	if cfg.Recorder != nil {
		cfg.Recorder.Record(&event.Entry{Creation: decision})
	}
	remedy := "format it with -no-initial-controllers (docs/voters.md)"
	if cfg.Embedded {
		remedy = "Remove this node before it joins again"
	}
	refusal := fmt.Sprintf("%s is formatted to create a quorum, but cluster %q already has one: %s an earlier disk of "+
		"node %d as a voter. Check that the right volume is mounted. To replace that disk, empty this directory, which has "+
		"no records, and %s. If most disks are lost, see docs/recovery.md",
		cfg.Dir, cfg.ClusterID, evidence, cfg.ID, remedy)
	if notStored != nil {
		return fmt.Errorf("%s. Keep the node stopped, since it cannot store this refusal: %w", refusal, notStored)
	}
	return fmt.Errorf("%s. To give up that quorum and its data, stop all its nodes, and delete %s",
		refusal, path.Join(cfg.Dir, RefusedFile))
}

func objects(a setup.Answer) bool {
	return a.Listing == setup.OtherDirectory || a.Listing == setup.AmongVoters
}

// isFounder reports whether a node is its own only voter, and has neither records nor a floor.
func isFounder(cfg *node.Config) (bool, error) {
	fsys, logDir := cfg.System().FS, path.Join(cfg.Dir, lastrun.LogDir)
	latest, exists, err := snapshot.Latest(fsys, logDir)
	if !exists || latest.End > 0 || err != nil {
		return false, err
	}
	zero, err := snapshot.Open(fsys, logDir, latest)
	if err != nil {
		return false, err
	}
	defer zero.Close()
	// A first voter to which a repair has given a new directory id is an observer.
	voters := zero.Voters()
	if len(voters) != 1 || voters[0].ID != int32(cfg.ID) || voters[0].Directory != cfg.Directory {
		return false, nil
	}
	last, err := lastrun.Read(fsys, cfg.Dir)
	if err != nil {
		return false, err
	}
	election, _, _ := quorumstate.Decode(last.Election) // a new node has none
	if last.Marks.Point > 0 || election.Floor != (quorumstate.Floor{}) {
		return false, nil
	}
	tail, err := driver.Check(fsys, logDir, cfg.Log) // the recovery point trails the log, and Kafka has none
	return tail.End == 0, err
}

// askForListings asks all addresses at once, for one request timeout or until the first objection.
func askForListings(ctx context.Context, cfg node.Config, addrs []string) []setup.Answer {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(cfg.Core.WithTimes().RequestTimeout)*time.Millisecond)
	defer cancel()
	answers := make([]setup.Answer, len(addrs))
	var asking sync.WaitGroup
	for i, addr := range addrs {
		asking.Go(func() {
			voters, leader := askForVoters(ctx, cfg, addr)
			if len(voters) == 0 && leader != "" { // in Kafka, only the leader lists them
				voters, _ = askForVoters(ctx, cfg, leader)
			}
			answers[i] = setup.Answer{Running: len(voters) > 0, Listing: listingIn(voters, &cfg)}
			if objects(answers[i]) {
				cancel()
			}
		})
	}
	asking.Wait()
	return answers
}

type describedVoter = kmsg.DescribeQuorumResponseTopicPartitionReplicaState

func listingIn(voters []describedVoter, cfg *node.Config) string {
	i := slices.IndexFunc(voters, func(v describedVoter) bool { return v.ReplicaID == int32(cfg.ID) })
	switch {
	case i < 0:
		return ""
	case voters[i].ReplicaDirectoryID != cfg.Directory:
		return setup.OtherDirectory
	case len(voters) > 1:
		return setup.AmongVoters
	}
	return setup.OnlyVoter
}

// askForVoters returns the voters and the leader's address, as far as a node of the same cluster names them. Any failure
// counts as silence.
func askForVoters(ctx context.Context, cfg node.Config, addr string) (voters []describedVoter, leader string) {
	conn, err := node.DialPeer(ctx, cfg, addr)
	if err != nil {
		return nil, ""
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	if !conn.Peer().DescribesCluster { // a controller of Kafka that has not had a leader yet
		return nil, ""
	}
	const controllers = 2
	response, err := conn.Ask(&kmsg.DescribeClusterRequest{EndpointType: controllers})
	if err != nil {
		return nil, ""
	}
	cluster := response.(*kmsg.DescribeClusterResponse)
	if cluster.ClusterID != cfg.ClusterID {
		return nil, ""
	}
	for _, c := range cluster.Brokers {
		if c.NodeID == cluster.ControllerID {
			leader = net.JoinHostPort(c.Host, strconv.Itoa(int(c.Port)))
		}
	}
	response, err = conn.Ask(wire.DescribeQuorumRequest())
	if err != nil {
		return nil, leader
	}
	topics := response.(*kmsg.DescribeQuorumResponse).Topics
	if len(topics) != 1 || len(topics[0].Partitions) != 1 {
		return nil, leader
	}
	return topics[0].Partitions[0].CurrentVoters, leader
}
