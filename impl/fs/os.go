package fs

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
)

// OS is the file system of the operating system. Files and directories that it creates are closed to
// other users, because a log can hold passwords.
type OS struct{}

var _ FS = OS{}

type osFile struct{ *os.File }

func (f osFile) Size() (int64, error) {
	info, err := f.Stat()
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}

// MaxText is the size limit of configuration, key and secret files, in bytes.
const MaxText = 1 << 20

// ReadText reads a configuration, key or secret file, which may be a pipe. It refuses a file larger than [MaxText].
func ReadText(name string) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	b, err := io.ReadAll(io.LimitReader(f, MaxText+1))
	if err == nil && len(b) > MaxText {
		err = fmt.Errorf("%s: has more than %d bytes, the limit for configuration, key and secret files: check the path", name, MaxText)
	}
	return b, err
}

// Create implements [FS].
func (OS) Create(name string) (File, error) {
	f, err := Create(name, true)
	if err != nil {
		return nil, err
	}
	return osFile{f}, nil
}

// Open implements [FS].
func (OS) Open(name string) (File, error) {
	return openOS(name, os.O_RDWR)
}

// OpenRead implements the optional method of [OpenRead].
func (OS) OpenRead(name string) (File, error) {
	return openOS(name, os.O_RDONLY)
}

func openOS(name string, flag int) (File, error) {
	f, err := os.OpenFile(name, flag, 0o640)
	if err != nil {
		return nil, err
	}
	return osFile{f}, nil
}

// Rename implements [FS].
func (OS) Rename(from, to string) error { return os.Rename(from, to) }

// Remove implements [FS].
func (OS) Remove(name string) error { return os.Remove(name) }

// List implements [FS].
func (OS) List(dir string) ([]string, error) {
	entries, err := os.ReadDir(dir) // sorted
	if err != nil {
		return nil, err
	}
	names := make([]string, len(entries))
	for i, e := range entries {
		names[i] = e.Name()
	}
	return names, nil
}

// Mkdir implements [FS].
func (OS) Mkdir(dir string) error { return mkdir(dir) }

// SyncDir implements [FS].
func (OS) SyncDir(dir string) error {
	d, err := os.Open(filepath.Clean(dir))
	if err != nil {
		return err
	}
	defer d.Close()
	return d.Sync()
}

// CopyMode gives a file the permissions of another, if both are of [OS]. Its owner keeps the right to change it.
func CopyMode(to, from File) {
	target, isOS := to.(osFile)
	if source, ok := from.(osFile); ok && isOS {
		if info, err := source.Stat(); err == nil {
			target.Chmod(info.Mode().Perm() | 0o600) // some file systems have no modes
		}
	}
}
