package system

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/composed"
)

// ruledOut returns the guarantees whose subject the model's constants exclude.
func (m *Model) ruledOut() (set contract.Props) {
	set |= (composed.SnapshotStable | composed.SnapshotLoaded | composed.FirstData).If(!m.Bootstraps)
	set |= composed.TransactionClosed.If(!m.Transactions)
	set |= (composed.IDGate | composed.OneClusterID | composed.SnapshotCarriesID | composed.VoterExists).If(!m.ClusterID)
	set |= composed.RightID.If(m.Foreign == 0 && !m.R2) // otherwise all nodes of the cluster can have only one id
	set |= composed.LeaderHasID.If(!m.ClusterID || m.R2)
	set |= composed.NoCrossing.If(!m.OtherCluster)
	return set
}

// correction returns the [contract.Info.Correction] of a model.
func (m *Model) correction() string {
	switch {
	case m.ClusterID:
		return clusterid.Correction
	case m.Bootstraps && m.Snapshots > 0:
		return "a controller steps down before it loads a snapshot"
	}
	return ""
}
