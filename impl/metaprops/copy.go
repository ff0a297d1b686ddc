package metaprops

import (
	"bytes"
	"errors"
	"path"
	"slices"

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

// Restore replaces a damaged meta.properties by its second copy, and reports whether it did. See [Replacement].
func Restore(fsys fs.FS, dir string, corrected func(clusterID string) bool) (restored bool, err error) {
	second, err := Replacement(fsys, dir, corrected)
	if second == nil {
		return false, err
	}
	return true, smallfile.Replace(fsys, path.Join(dir, FileName), second)
}

// Replacement returns the second copy of meta.properties if that file is damaged, and otherwise nil. Tools and operators may
// edit the file, so it counts as damaged only if it is missing, invalid or cut, or differs in a single bit.
//
// A bit in the cluster id may also be the correction of a typing error. That id is kept if corrected returns true.
func Replacement(fsys fs.FS, dir string, corrected func(clusterID string) bool) ([]byte, error) {
	second, err := smallfile.Read(fsys, path.Join(dir, CopyName))
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, smallfile.ErrDamaged) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	file, err := smallfile.ReadIfIntact(fsys, path.Join(dir, FileName))
	if err != nil || bytes.Equal(file, second) {
		return nil, err
	}
	now, ok := plausible(file)
	if ok && !bytes.HasPrefix(second, file) {
		was, _ := plausible(second)
		if !smallfile.OneBitApart(file, second) || now.ClusterID != was.ClusterID && corrected(now.ClusterID) {
			return nil, nil
		}
	}
	return second, nil
}

// checkNotCut refuses a file without a version, which is written last, if a node has run on the directory. Its ids may be cut
// too. Only the second copy can show that the node has always had this file.
func checkNotCut(fsys fs.FS, dir string, file []byte) error {
	names, err := fsys.List(dir)
	hasRun := slices.Contains(names, smallfile.StateFile) || slices.Contains(names, CopyName) || slices.Contains(names, "incarnation")
	if !hasRun {
		return err
	}
	second, err := smallfile.Read(fsys, path.Join(dir, CopyName))
	if fs.IsInconclusive(err) {
		return err
	}
	if bytes.Equal(second, file) {
		return nil
	}
	return errors.New("the file is cut off, since it has no version: write it again with the node's ids (docs/repair.md)")
}

// plausible decodes a file, unless it is zeroed or names no owner. Any text is a valid file of version 0.
func plausible(file []byte) (Properties, bool) {
	p, err := Decode(file)
	hasOwner := p.NodeID != NoNode || p.ClusterID != ""
	return p, err == nil && hasOwner && bytes.IndexByte(file, 0) < 0
}
