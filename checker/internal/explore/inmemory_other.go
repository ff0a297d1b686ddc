//go:build !linux

package explore

// inMemory returns false: on other systems /tmp is normally on a disk.
func inMemory(string) bool { return false }
