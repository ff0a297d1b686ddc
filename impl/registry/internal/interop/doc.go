// Package interop tests the registry against common clients and reference compatibility checkers. It has only
// tests. `make interop` fetches their dependencies; see install_test.go.
package interop
