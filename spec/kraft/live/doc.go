// Package live specifies liveness: that a leader is elected and stays, that what
// is appended is committed. Each model says what it assumes (claims.go).
package live
