// Package liveness checks liveness properties. [Run] keeps the whole state graph and searches for components in
// which a fair behaviour can stay forever (build.go, graph.go, scc.go, fair.go). A counterexample is a lasso (lasso.go).
package liveness
