package fs

import (
	"errors"
	"io/fs"
	"path"
	"slices"
	"syscall"
)

// An error never counts as "absent" or "empty". A node that took one for either could format a directory, forget a vote, or skip
// a check. Only the errors of [IsAbsent] show that a file is not there.

// IsAbsent reports whether an error shows that there is no such file or directory.
func IsAbsent(err error) bool {
	return errors.Is(err, ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
}

// IsInconclusive reports whether a call has failed for a reason that says nothing about its file, and may have passed at the
// next call. Examples are a lack of descriptors, and an I/O error while a file is opened or a directory listed.
func IsInconclusive(err error) bool {
	isFailedCall := errors.As(err, new(*fs.PathError)) || errors.Is(err, ErrInjected)
	isAboutFile := IsAbsent(err) || IsUnreadable(err) || errors.Is(err, ErrPermission) || errors.Is(err, syscall.EISDIR)
	return isFailedCall && !isAboutFile
}

// Has reports whether a directory lists a name. It needs no permission for the file itself.
func Has(fsys FS, name string) (bool, error) {
	name = path.Clean(name)
	names, err := fsys.List(path.Dir(name))
	if IsAbsent(err) {
		return false, nil
	}
	return slices.Contains(names, path.Base(name)), err
}

// Exists is [Has] for tests: it takes an error for "absent".
func Exists(fsys FS, name string) bool {
	exists, _ := Has(fsys, name)
	return exists
}
