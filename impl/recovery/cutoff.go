package recovery

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/quorate/quorate/impl/internal/copies"
)

// This file fetches what the peers have cut off their logs. A peer cuts its log when another node can refill it. If that node
// then finds damage of its own, the last copy of a record may be in a file that the peer has set aside.
//
// Those files come whole, so a node fetches them only if it would otherwise give up, and only once in each attempt of a repair.

// cutOffPrefix begins the names of the directories that hold them. Like all downloads, they are deleted when the attempt ends.
const cutOffPrefix = fetchedPrefix + "cut"

// fetchCutOff fetches the files of the peers that it has not asked for them yet, and reports whether there were any.
func (h *healer) fetchCutOff(ctx context.Context, s *survey) (hasMore bool, err error) {
	if !h.mayPatch() || !h.hopeless(s) {
		return false, nil
	}
	for _, a := range s.answers {
		if len(a.Aside) == 0 || h.cutOff[a.Key.ID] != nil {
			continue
		}
		fetched, err := h.downloadCutOff(ctx, a)
		if err != nil {
			return false, err
		}
		h.cutOff[a.Key.ID], hasMore = fetched, true
	}
	return hasMore, nil
}

// downloadCutOff returns a replica that has nothing but the intact parts of a peer's files. These are the damaged ones, so the
// peer may be unable to read some. What does arrive is used.
func (h *healer) downloadCutOff(ctx context.Context, a *answer) (*replica, error) {
	parent, name := directoryOf(h.cfg), fmt.Sprint(cutOffPrefix, a.Key.ID, stray)
	parent.remove(name) // of an earlier process
	d := parent.mkdir(name)
	files := slices.DeleteFunc(asideFiles(a.Aside), func(f asideFile) bool {
		_, isSegment := segmentBase(f.original) // so the name cannot lead out of the directory
		return !isSegment
	})
	for _, f := range files {
		d.do(func() error { return h.downloadAside(ctx, a, d.path, f.name()) })
	}
	r := &replica{fsys: d.fsys, logDir: d.path, election: h.own.election}
	d.do(func() error { return r.readAside(files) })
	if d.err() != nil {
		r.close()
		return nil, d.err()
	}
	for _, part := range r.cutOff {
		part.dropBatches("its neighbours, or has none", isAloneInEpoch)
	}
	return r, nil
}

// isAloneInEpoch reports whether neither neighbour of a batch has its epoch. The checksum does not cover the epoch, and the list
// that could have confirmed it went with the cut. It may be the very damage for which the peer has cut its log.
func isAloneInEpoch(run []batch, i int) bool {
	hasSameEpoch := func(j int) bool { return j >= 0 && j < len(run) && run[j].epoch == run[i].epoch }
	return !hasSameEpoch(i-1) && !hasSameEpoch(i+1)
}

// downloadAside fetches as much of a file as the peer sends.
func (h *healer) downloadAside(ctx context.Context, a *answer, dir, name string) error {
	f, err := h.dir.fsys.Create(path.Join(dir, name))
	if err != nil {
		return err
	}
	defer f.Close()
	for position := int64(0); ; position += copies.ChunkBytes {
		chunk, err := a.remote.AsideChunk(ctx, name, position)
		if err != nil {
			h.log.Warn("cannot fetch what a peer has cut off its log", "peer", a.addr, "file", name, "error", err)
			return nil
		}
		if _, err := f.WriteAt(chunk, position); err != nil || len(chunk) < copies.ChunkBytes {
			return err
		}
	}
}

// cutOffParts returns the fetched parts, which are joined like the copies of different nodes.
func (h *healer) cutOffParts() (parts []*replica) {
	for _, id := range slices.Sorted(maps.Keys(h.cutOff)) {
		parts = append(parts, h.cutOff[id].cutOff...)
	}
	return parts
}

// closeCutOff closes the fetched files, and forgets them.
func (h *healer) closeCutOff() {
	for _, r := range h.cutOff {
		r.close()
	}
	clear(h.cutOff)
}
