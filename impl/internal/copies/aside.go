package copies

import (
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/lastrun"
)

// A replica that has cut its log may still have the only intact copy of a batch, in a file that it has set aside. Such a file has
// the damage too, so it is sent as it is, and the receiver finds the intact batches.

// AsideSegments returns those files of a log directory that hold segments, or their tails, which a repair has set aside.
func AsideSegments(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return !strings.HasSuffix(name, lastrun.AsideSuffix) || !strings.Contains(name, ".log.")
	})
}

// ReadAside implements AsideChunk of [Source] for a log directory.
func ReadAside(fsys fs.FS, dir, name string, position int64) ([]byte, error) {
	names, err := fsys.List(dir)
	if err != nil {
		return nil, err
	}
	if !slices.Contains(AsideSegments(names), name) { // the name comes from a peer
		return nil, fmt.Errorf("it has not set aside %.100q", name)
	}
	f, err := fs.OpenRead(fsys, path.Join(dir, name))
	if err != nil {
		return nil, err
	}
	defer f.Close()
	size, err := f.Size()
	if err != nil {
		return nil, err
	}
	position = min(position, size)
	return io.ReadAll(io.NewSectionReader(TolerantFile{f}, position, min(size-position, ChunkBytes)))
}
