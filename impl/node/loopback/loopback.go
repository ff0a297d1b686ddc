// Package loopback reserves loopback addresses for tests and demos. An address stays reserved while nothing listens
// on it, so a killed node can restart at the same address.
package loopback

import "testing"

// Addr reserves an address for the duration of a test.
func Addr(t testing.TB) string {
	t.Helper()
	addr, release, err := Hold()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	return addr
}
