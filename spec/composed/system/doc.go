// Package system has the models and the mutations of package composed, and describes their steps. steps.go chooses the actions and
// their parameters, and emit.go takes each.
//
// Models omit concerns, so that each pair of the five (election, commit, bootstrap, snapshot, cluster ids) has its own model, and a
// mutation can be checked in the same model without either of the two.
package system
