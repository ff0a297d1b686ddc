package controller

import (
	"context"
	"testing"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/kafka/records"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// upgradable is a static quorum whose upgrade fails with refusal, if that is set.
type upgradable struct {
	Quorum
	dynamic bool
	refusal error
}

func (q *upgradable) CheckKRaftUpgrade(context.Context) error { return q.refusal }

func (q *upgradable) UpgradeKRaftVersion(context.Context) error {
	q.dynamic = q.dynamic || q.refusal == nil
	return q.refusal
}

// A request upgrades kraft.version and its other features together, or none of them.
func TestUpgradeKRaftVersion(t *testing.T) {
	q := &upgradable{}
	c := New(Config{ClusterID: "X", Voters: func() ([]node.Voter, bool) { return nil, q.dynamic }})
	require.NoError(t, c.LoadBootstrap(memory{mv(v13)}))
	q.Quorum = lead(t, c)
	c.Use(q)
	upgradeBoth := func(version metadata.Version, validateOnly bool, code int16, says string) {
		t.Helper()
		r := kmsg.NewPtrUpdateFeaturesRequest()
		r.Version, r.ValidateOnly = 1, validateOnly
		r.FeatureUpdates = []kmsg.UpdateFeaturesRequestFeatureUpdate{
			{Feature: "kraft.version", MaxVersionLevel: 1, UpgradeType: upgrade},
			{Feature: "metadata.version", MaxVersionLevel: int16(version), UpgradeType: upgrade},
		}
		resp := c.Handle(t.Context(), r).(*kmsg.UpdateFeaturesResponse)
		require.Equal(t, code, resp.ErrorCode)
		if code != 0 {
			require.Contains(t, *resp.ErrorMessage, says)
		}
		changed := code == 0 && !validateOnly
		require.Equal(t, changed, q.dynamic)
		require.Equal(t, changed, c.version() == version)
	}
	broker := func(kraftVersion int16) {
		b := &records.RegisterBrokerRecord{BrokerID: 4, Features: []records.BrokerFeature{
			{Name: metadata.VersionFeature, MinSupportedVersion: 7, MaxSupportedVersion: 33}, {Name: "kraft.version", MaxSupportedVersion: kraftVersion},
		}}
		_, err := q.ProposeIn(t.Context(), c.activeEpoch(), [][]byte{records.Append(nil, b, 3)})
		require.NoError(t, err)
	}
	broker(0)
	upgradeBoth(20, false, 95, "Broker 4")
	broker(1)
	upgradeBoth(99, false, 95, "metadata.version")
	upgradeBoth(20, true, 0, "")
	q.refusal = &node.OpError{Code: core.RequestTimedOut, Reason: "voter 3 is down"}
	upgradeBoth(20, true, 95, "voter 3 is down")
	upgradeBoth(20, false, 95, "voter 3 is down")
	q.refusal = &node.OpError{Code: core.RequestTimedOut, Unknown: true}
	upgradeBoth(20, false, 7, "repeat the request")
	q.refusal = &node.OpError{Code: core.NotLeaderOrFollower}
	upgradeBoth(20, false, 41, "not the active controller")
	q.refusal = nil
	upgradeBoth(20, false, 0, "")

	code, message := update(c, "kraft.version", 0, unsafeDowngrade)
	require.EqualValues(t, 95, code)
	require.Contains(t, message, "Can't downgrade the version of this feature.")
}
