//go:build !unix

package fs

import "os"

func ownerOf(os.FileInfo) (uid, gid int, links uint64) { return 0, 0, 1 }
