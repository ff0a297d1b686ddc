// Package live specifies the liveness of KRaft: a stable leader is eventually elected, and appended records are
// eventually committed. Each model states its assumptions (claims.go).
package live
