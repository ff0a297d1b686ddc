package composed

import "github.com/quorate/quorate/checker/contract"

// ruledOut returns the guarantees whose subject the model's constants exclude.
func (m *Model) ruledOut() (set contract.Props) {
	set |= (SnapshotStable | SnapshotLoaded | FirstData).If(!m.Bootstraps)
	set |= TransactionClosed.If(!m.Transactions)
	set |= (IDGate | OneClusterID | SnapshotCarriesID | VoterExists).If(!m.ClusterID)
	set |= RightID.If(m.Foreign == 0 && !m.R2) // otherwise all nodes of the cluster can have only one id
	set |= LeaderHasID.If(!m.ClusterID || m.R2)
	set |= NoCrossing.If(!m.OtherCluster)
	return set
}
