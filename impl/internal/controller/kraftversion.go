package controller

import (
	"context"
	"errors"
	"slices"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// kraftUpgrader is a [Quorum] that can become dynamic.
type kraftUpgrader interface {
	UpgradeKRaftVersion(ctx context.Context) error
	CheckKRaftUpgrade(ctx context.Context) error
}

var _ kraftUpgrader = (*node.Node)(nil)

// upgradeKRaftVersion commits kraft.version 1 if a validated request asks for it. It runs before
// any other feature is written, so that a refusal leaves all features unchanged.
func upgradeKRaftVersion(t *term, quorum Quorum, q *kmsg.UpdateFeaturesRequest) *refusal {
	if !slices.ContainsFunc(q.FeatureUpdates, func(u kmsg.UpdateFeaturesRequestFeatureUpdate) bool {
		return u.Feature == metadata.KRaftVersionFeature && u.MaxVersionLevel == 1
	}) {
		return nil
	}
	const invalid = "The update failed for all features since the following feature had an error: Invalid update version 1 for feature kraft.version. "
	var err error
	switch n, ok := quorum.(kraftUpgrader); {
	case !ok:
		return &refusal{invalidUpdateVersion, invalid + "This quorum has no UpgradeKRaftVersion method."}
	case q.ValidateOnly:
		err = n.CheckKRaftUpgrade(t.lease)
	default:
		err = n.UpgradeKRaftVersion(t.lease)
	}
	err = t.outcome(err)
	var op *node.OpError
	switch {
	case !errors.As(err, &op) || op.Cause != nil || errors.Is(err, node.ErrNotLeader):
		return refusalOf(err)
	case op.Unknown:
		return &refusal{requestTimedOut, "kraft.version 1 is written but not committed; repeat the request: " + op.Reason}
	}
	return &refusal{invalidUpdateVersion, invalid + "The leader refused the upgrade: " + op.Reason + "."}
}
