// Package spec registers KRaft with the quorate commands ([Module]). Package kraft specifies the protocol, and its
// subpackages hold the models, liveness properties and proofs.
//
// names.go keeps deprecated aliases for programs that still import those names from this package.
package spec
