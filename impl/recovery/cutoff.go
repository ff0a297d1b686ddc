package recovery

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"time"

	"github.com/quorate/quorate/impl/internal/copies"
)

// This file fetches what the peers have cut off their logs. A peer cuts its log when another node can refill it. If that node
// then finds damage of its own, the last copy of a record may be in a file that the peer has set aside.
//
// Those files come whole, so a node fetches them only as a last resort, and keeps them until the attempt of the repair ends.

const (
	// cutOffPrefix begins the names of the directories that hold them.
	cutOffPrefix = fetchedPrefix + "cut"
	// cutOffDelay is how long a node waits for a better source, such as a voter that is down, before it fetches them.
	cutOffDelay = time.Minute
)

// fetchCutOff fetches the files that the node does not have yet, if it would otherwise give up or has waited for long enough.
// The next round uses them.
func (h *healer) fetchCutOff(ctx context.Context, s *survey) error {
	wouldGiveUp := h.hopeless(s) && s.allStuck()
	mayFetch := wouldGiveUp || time.Since(h.waitsSince) >= cutOffDelay
	if !h.mayPatch() || !mayFetch {
		return nil
	}
	for _, a := range s.answers {
		if len(a.Aside) == 0 || h.cutOff[a.Key.ID] != nil {
			continue
		}
		h.stuck.Store(false) // or a damaged peer might give up during the download
		fetched, err := h.downloadCutOff(ctx, a)
		s.triedCutOff, h.waitsSince = true, time.Now()
		switch {
		case err == nil:
			h.cutOff[a.Key.ID] = fetched
		case wouldGiveUp && !errors.As(err, new(peerError)):
			return err
		default: // a node that can still get help must not stop for lack of space
			s.fail(a.addr, err)
		}
	}
	return nil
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
		parent = directoryOf(h.cfg) // without the failure
		parent.remove(name)
		return nil, d.err()
	}
	// The checksum does not cover the epoch, and the list that could have confirmed it went with the cut. It may be the very
	// damage for which the peer has cut its log.
	for _, part := range r.cutOff {
		part.dropBatches("its neighbours, or has none", isAloneInEpoch)
	}
	return r, nil
}

// downloadAside fetches as much of a file as the peer can read.
func (h *healer) downloadAside(ctx context.Context, a *answer, dir, name string) error {
	f, err := h.dir.fsys.Create(path.Join(dir, name))
	if err != nil {
		return err
	}
	defer f.Close()
	for position := int64(0); ; position += copies.ChunkBytes {
		chunk, err := a.remote.AsideChunk(ctx, name, position)
		if errors.As(err, new(copies.SourceError)) { // one failed read is no damage
			chunk, err = a.remote.AsideChunk(ctx, name, position)
		}
		if errors.As(err, new(copies.SourceError)) {
			h.log.Warn("a peer cannot read what it has cut off its log", "peer", a.addr, "file", name, "error", err)
			return nil
		} else if err != nil {
			return peerError{err}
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
