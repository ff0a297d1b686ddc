// Package contract defines the data types and interfaces that a specification provides to the checker. It contains
// no logic.
//
// info.go has the description that every specification provides, and system.go the interface for processes that
// exchange messages ([System]). liveness.go is for specifications with liveness properties.
package contract
