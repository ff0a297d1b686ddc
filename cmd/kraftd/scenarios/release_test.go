package scenarios

import (
	"testing"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The upgrade of a release raises several features at once, and makes a static quorum dynamic.
// The quorum validates its traces when the test ends.
func TestReleaseUpgrade(t *testing.T) {
	q := newQuorum(t, 3, "A", [][]byte{mv(21)})
	q.start()
	u := kmsg.NewPtrUpdateFeaturesRequest()
	u.FeatureUpdates = []kmsg.UpdateFeaturesRequestFeatureUpdate{
		{Feature: "group.version", MaxVersionLevel: 1, UpgradeType: 1},
		{Feature: metadata.KRaftVersionFeature, MaxVersionLevel: 1, UpgradeType: 1},
		{Feature: metadata.VersionFeature, MaxVersionLevel: int16(idVersion), UpgradeType: 1},
		{Feature: "transaction.version", MaxVersionLevel: 2, UpgradeType: 1},
	}
	eventually(t, "the release is upgraded", func() bool {
		for _, addr := range q.addrs {
			if r, err := ask[*kmsg.UpdateFeaturesResponse](t, addr, u); err == nil && r.ErrorCode == 0 {
				return true
			}
		}
		return false
	})
	q.set("log.retention.ms", "1000")
}
