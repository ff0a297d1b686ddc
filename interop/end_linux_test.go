//go:build interop

package interop

import (
	"os/exec"
	"syscall"
)

// killWithParent makes the system kill cmd when this process exits, even if this process is killed.
func killWithParent(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
}
