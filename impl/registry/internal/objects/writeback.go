//go:build !linux

package objects

import "os"

// writeBack writes a file's dirty pages to the disk.
func writeBack(f *os.File, _, _ int64) error { return f.Sync() }
