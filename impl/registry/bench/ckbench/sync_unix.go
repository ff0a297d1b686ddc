//go:build unix

package main

import "syscall"

// settle makes the kernel write back the setup's dirty pages now. It would otherwise start after half a minute, and
// delay the measured flushes.
func settle() { syscall.Sync() }
