// Package spec lists KRaft as the commands know it ([Module]). The protocol is package kraft;
// its models, liveness and proofs are in packages below that.
//
// names.go has the names of those packages, for programs that know them from here.
package spec
