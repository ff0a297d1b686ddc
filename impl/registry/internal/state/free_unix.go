//go:build linux || darwin

package state

import "syscall"

// free returns the bytes that unprivileged users can still write on a directory's disk.
func free(dir string) (int64, error) {
	var s syscall.Statfs_t
	if err := syscall.Statfs(dir, &s); err != nil {
		return 0, err
	}
	return int64(s.Bavail) * int64(s.Bsize), nil
}
