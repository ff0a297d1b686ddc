package digest

import (
	"path"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/smallfile"
)

// ownKeyFile is where a node that was given no key keeps its own. Its checksum keeps damage from making the key guessable.
const ownKeyFile = "trace-key"

// KeyOrOwn returns the given key. If that is empty, it returns the one in a node's directory, or else that of the process.
func KeyOrOwn(given []byte, fsys fs.FS, dir string) []byte {
	if len(given) > 0 {
		return given
	}
	if key, err := smallfile.Read(fsys, path.Join(dir, ownKeyFile)); err == nil && CheckKey(key) == nil {
		return key
	}
	return processKey()
}

// KeepOwn stores the key that [KeyOrOwn] returns without a given one. A node's digests can then be compared across its restarts.
func KeepOwn(fsys fs.FS, dir string) error {
	_, err := smallfile.Restore(fsys, path.Join(dir, ownKeyFile), smallfile.Seal(KeyOrOwn(nil, fsys, dir)))
	return err
}
