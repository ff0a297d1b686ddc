//go:build unix

package cli

import "syscall"

// hideNewFiles denies other users access to the files that the process creates, SQLite's included.
func hideNewFiles() { syscall.Umask(syscall.Umask(0o077) | 0o007) }
