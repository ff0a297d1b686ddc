// Package system has the models and the mutations of cluster-id discovery, and describes their steps.
//
// The logs of the clusters are abstract (cluster.go): each has one leader, which may be replaced by one that lacks the uncommitted
// records. system.go offers those steps to the checker, with the actions of package clusterid.
package system
