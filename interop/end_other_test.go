//go:build interop && !linux

package interop

import "os/exec"

// killWithParent does nothing, because only Linux supports it. Each test still stops its own processes.
func killWithParent(*exec.Cmd) {}
