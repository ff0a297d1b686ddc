package explore

import "syscall"

// inMemory reports whether a directory is on a tmpfs or ramfs (linux/magic.h).
func inMemory(dir string) bool {
	var s syscall.Statfs_t
	if syscall.Statfs(dir, &s) != nil {
		return false
	}
	return uint32(s.Type) == 0x01021994 || uint32(s.Type) == 0x858458f6
}
