// Package spec registers KRaft with the quorate commands ([Module]). Package kraft specifies the protocol, and its
// subpackages hold the models and the liveness properties.
package spec
