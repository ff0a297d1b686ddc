// Package mapped writes files through a memory mapping. Stored bytes survive a crash of the process, and storing
// them needs no system call.
//
// See [File]. Nothing is flushed, so the bytes may not survive a power loss. If the system or the file system
// cannot map a file, it falls back to writes.
package mapped
