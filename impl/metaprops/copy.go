package metaprops

import (
	"bytes"
	"errors"
	"path"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/smallfile"
)

// CopyName is the name of a second copy of meta.properties, which has a checksum. Kafka ignores it.
const CopyName = FileName + ".copy"

// SaveCopy updates the second copy of a directory's meta.properties, if that exists and has the given cluster id. It
// reports whether it wrote the copy.
func SaveCopy(fsys fs.FS, dir, clusterID string) (written bool, err error) {
	file, err := smallfile.ReadIfIntact(fsys, path.Join(dir, FileName))
	if p, ok := plausible(file); !ok || p.ClusterID != clusterID {
		return false, err
	}
	return smallfile.Restore(fsys, path.Join(dir, CopyName), smallfile.Seal(file))
}

// Restore replaces a damaged meta.properties by its second copy, and reports whether it did. Tools and operators may edit
// the file, so it counts as damaged only if it is missing, invalid or cut, or differs in a single bit.
//
// A bit in the cluster id may also be the correction of a typing error. Restore keeps that id if corrected returns true.
func Restore(fsys fs.FS, dir string, corrected func(clusterID string) bool) (restored bool, err error) {
	second, err := smallfile.Read(fsys, path.Join(dir, CopyName))
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, smallfile.ErrDamaged) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	name := path.Join(dir, FileName)
	file, err := smallfile.ReadIfIntact(fsys, name)
	if err != nil || bytes.Equal(file, second) {
		return false, err
	}
	now, ok := plausible(file)
	if ok && !bytes.HasPrefix(second, file) {
		was, _ := plausible(second)
		if !smallfile.OneBitApart(file, second) || now.ClusterID != was.ClusterID && corrected(now.ClusterID) {
			return false, nil
		}
	}
	return true, smallfile.Replace(fsys, name, second)
}

// plausible decodes a file, unless it is empty or zeroed. Any text is a valid file of version 0.
func plausible(file []byte) (Properties, bool) {
	p, err := Decode(file)
	return p, err == nil && len(file) > 0 && bytes.IndexByte(file, 0) < 0
}
