//go:build !linux

package launch

import "os/exec"

// killWithParent does nothing on this system. Callers still kill their own processes.
func killWithParent(*exec.Cmd) {}
