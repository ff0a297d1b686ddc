package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/node/internal/loop"
	"github.com/quorate/quorate/impl/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// UpgradeKRaftVersion makes a static quorum dynamic (kraft.version 1), so that [Node.AddVoter] and
// [Node.RemoveVoter] work. The leader writes [Config.Voters] to the log, each with its directory id,
// and returns when that is committed. It returns nil at once if the quorum is dynamic already. There
// is no downgrade.
//
// Every voter must be running, and have a [Config.Directory]. Errors are [*OpError]: ErrNotLeader;
// REQUEST_TIMED_OUT (a voter is down or has not fetched yet, or the upgrade did not commit in time;
// the call may be repeated); INVALID_REQUEST (a voter lacks a directory id or kraft.version 1).
func (n *Node) UpgradeKRaftVersion(ctx context.Context) error { return n.upgrade(ctx, false) }

// CheckKRaftUpgrade returns the error that [Node.UpgradeKRaftVersion] would fail with, and changes nothing.
func (n *Node) CheckKRaftUpgrade(ctx context.Context) error { return n.upgrade(ctx, true) }

func (n *Node) upgrade(ctx context.Context, validateOnly bool) error {
	in := &core.Input{Kind: core.InputUpgradeKRaftVersion, ValidateOnly: validateOnly}
	if s := n.State(); s.Role != core.Leader {
		return &OpError{Code: core.NotLeaderOrFollower, Leader: s.Leader}
	} else if !s.VoterSet.Dynamic() {
		var err error
		if in.VoterSet, err = n.describeStaticVoters(); err != nil {
			return err
		}
	}
	return opError(n.loop.Do(ctx, loop.NewChange(in)).Err)
}

// describeStaticVoters returns the configured voters with their endpoints, and with the levels of
// kraft.version that each reports now.
func (n *Node) describeStaticVoters() ([]core.Voter, error) {
	voters, errs := make([]core.Voter, len(n.cfg.Voters)), make([]error, len(n.cfg.Voters))
	var asking sync.WaitGroup
	for i, v := range n.cfg.Voters {
		e, _ := v.endpoint() // validated at startup
		voters[i] = driver.CoreVoter(log.Voter{
			ID: int32(v.ID), MaxVersion: wire.MaxKRaftVersion, Endpoints: []log.VoterEndpoint{endpoint(n.codec.ListenerName(), e.Host, e.Port)},
		})
		if v.ID == n.cfg.ID {
			// The followers send their listeners afterwards, but a leader writes its own only when it is elected.
			voters[i].Info = cmp.Or(n.coreCfg.Info, voters[i].Info)
			continue
		}
		asking.Go(func() {
			var code core.ErrorCode
			var why string
			voters[i], code, why = n.probeVoter(voters[i])
			if code != core.None {
				errs[i] = &OpError{Code: code, Leader: n.cfg.ID, Reason: fmt.Sprintf("every voter must be running and support kraft.version 1, but voter %d failed the check: %s", v.ID, why)}
			}
		})
	}
	asking.Wait()
	return voters, cmp.Or(errs...)
}

// useStaticVoters switches to the configured voters: at the start, and when an upgrade is truncated.
func (n *Node) useStaticVoters() {
	addrs := map[core.ReplicaID]string{}
	for _, v := range n.cfg.Voters {
		addrs[v.ID] = v.Addr
	}
	n.addresses.SetVoters(addrs, false)
	n.server.SetVoters(n.cfg.voterIDs())
	if n.codec.KRaftVersion() > 0 {
		n.codec.UseStaticVoters()
		n.group.Log().Warn("the upgrade to kraft.version 1 was not committed: the configured voters apply again", "node", int(n.cfg.ID))
	}
}

// announce sends UpdateRaftVoter to each leader of a static quorum, until that leader has answered.
// A leader that runs Kafka upgrades kraft.version only after it has this request from every voter.
func (n *Node) announce() {
	if n.cfg.Directory == (core.DirectoryID{}) {
		return
	}
	var announced core.Epoch
	for range n.group.Every(time.Duration(n.coreCfg.FetchTimeout) * time.Millisecond / 2) {
		s := n.State()
		if _, voter := s.VoterSet.Find(n.cfg.ID); !voter || s.VoterSet.Dynamic() || s.Role != core.Follower || s.Epoch == announced || n.ClusterID() == "" {
			continue
		}
		own, err := n.ownVoter()
		if err != nil {
			continue
		}
		r, err := n.AskLeader(n.group.Ctx, n.updateRequest(own, s.Epoch))
		// Any other answer is final. Kafka before 4.1, which has no upgrade, answers UNSUPPORTED_VERSION.
		if errors.Is(err, ErrNotServed) || err == nil && r.(*kmsg.UpdateRaftVoterResponse).ErrorCode != int16(core.RequestTimedOut) {
			announced = s.Epoch
		}
	}
}
