package stream

// This file notes the cluster ids with which the replicas have run.

import (
	"slices"

	"github.com/quorate/quorate/traces/internal/segments"
)

// Cluster is a cluster id, with the nodes whose replicas have run with it.
type Cluster struct {
	ID    string
	Nodes []int32
}

// noteCluster counts the cluster of a replica that starts.
func (s *Engine) noteCluster(it *segments.Item) {
	if it.Replica == nil && it.Cluster == "" || it.ClusterID == "" {
		return
	}
	all := &s.Counts.Clusters
	i := slices.IndexFunc(*all, func(c Cluster) bool { return c.ID == it.ClusterID })
	if i < 0 {
		i, *all = len(*all), append(*all, Cluster{ID: it.ClusterID})
	}
	nodes := &(*all)[i].Nodes
	if at, listed := slices.BinarySearch(*nodes, it.Node); !listed {
		*nodes = slices.Insert(*nodes, at, it.Node)
	}
}
