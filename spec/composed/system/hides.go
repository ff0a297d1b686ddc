package system

import "fmt"

// hides describes the behaviours that a model omits, besides those that its replicas omit.
func (m *Model) hides() []string {
	list := []string{
		"An INCONSISTENT_CLUSTER_ID response has no effect on its receiver, so it is not sent: the request is only consumed.",
		"The steps of format, registrations, deadlines and lost disks are only in the models of bootstrap and clusterid.",
		"A node's replica takes no steps while the node writes its cluster id.",
		"A scan's request carries the epoch of its receiver, which a real node learns from a first refusal. It is handled in the step that sends it.",
	}
	add := func(applies bool, format string, args ...any) {
		if applies {
			list = append(list, fmt.Sprintf(format, args...))
		}
	}
	add(m.OtherCluster, "The second cluster has one voter, whose log does not change.")
	add(m.ClusterID && !m.OtherCluster && m.Foreign == 0, "There is no second cluster, and no node of one.")
	add(m.ClusterID && m.Crashes == 0, "A node flushes meta.properties in the step that writes it.")
	add(m.Bootstraps && m.LazyStandbys, "LazyStandbys: a controller replays no record until it leads, so only one that has led takes a snapshot.")
	add(m.Bootstraps && !m.Transactions, "Transactions is off: the bootstrap is one batch. The model omits a leader that fails within it.")
	add(m.Bootstraps && len(m.Files) == 1, "All controllers were formatted with the same bootstrap files.")
	add(m.Crashes == 0 && m.Losses == 0, "No node crashes.")
	add(m.Records == 0, "No client writes a record.")
	add(!m.Dynamic(), "The voters never change.")
	add(m.Resigns == 0 && m.Removes == 0, "No leader resigns: it leads until it learns of a later epoch, or crashes.")
	add(m.Late == 0, "No message is duplicated, or arrives after its connection was closed.")
	add(m.Crashing != 0, "Only %s may crash. The other replicas flush each write in the same step.", m.Crashing)
	add(m.Snapshotting != 0, "Only %s may take a snapshot.", m.Snapshotting)
	add(m.TimingOut != 0, "Only %s may ask for pre-votes.", m.TimingOut)
	add(m.WholeFetches, "WholeFetches: a leader answers a fetch with all its records. The model omits shorter responses.")
	add(m.LateObservers, "LateObservers: a replica answers observers only once it has a snapshot.")
	return list
}
