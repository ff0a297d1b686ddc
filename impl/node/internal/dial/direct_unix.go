//go:build unix

package dial

import "syscall"

func writeDescriptor(fd uintptr, b []byte) (int, error) { return syscall.Write(int(fd), b) }
