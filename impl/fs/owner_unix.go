//go:build unix

package fs

import (
	"os"
	"syscall"
)

func ownerOf(info os.FileInfo) (uid, gid int, links uint64) {
	s := info.Sys().(*syscall.Stat_t)
	return int(s.Uid), int(s.Gid), uint64(s.Nlink)
}
