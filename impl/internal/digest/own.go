package digest

import (
	"path"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/smallfile"
)

// ownKeyFile is where a node that was given no key keeps its own. Its checksum keeps damage from making the key guessable.
const ownKeyFile = "trace-key"

// KeyOrOwn returns the given key. If that is empty, it returns the one in a node's directory, or else that of the process.
// An unreadable key must not stop a node. Its recording names the key that it uses, so digests of two keys are not compared.
func KeyOrOwn(given []byte, fsys fs.FS, dir string) []byte {
	if len(given) > 0 {
		return given
	}
	key, _ := ownKey(fsys, dir)
	return key
}

// ownKey returns the stored key, or that of the process if none is intact. An error means that a stored key may exist.
func ownKey(fsys fs.FS, dir string) (key []byte, err error) {
	err = smallfile.RetryOnce(func() (err error) {
		key, err = smallfile.Read(fsys, path.Join(dir, ownKeyFile))
		return err
	})
	switch {
	case fs.IsInconclusive(err):
		return processKey(), err
	case err != nil || CheckKey(key) != nil:
		return processKey(), nil
	}
	return key, nil
}

// KeepOwn stores the key that [KeyOrOwn] returns without a given one. A node's digests can then be compared across its restarts.
func KeepOwn(fsys fs.FS, dir string) error {
	key, err := ownKey(fsys, dir)
	if err != nil {
		return err
	}
	_, err = smallfile.Restore(fsys, path.Join(dir, ownKeyFile), smallfile.Seal(key))
	return err
}
