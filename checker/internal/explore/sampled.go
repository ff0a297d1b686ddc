package explore

// This file adapts a search to the specifications of package model.

import (
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"sync"
)

// Sampled is implemented by the specifications of package model, whose type tells nothing about the user's.
type Sampled interface {
	// Behaviour returns a hash of the model's results on a sample of states.
	Behaviour() string
	// CanonicalForm names the way in which representatives are chosen. It is "" in checkpoints up to format 3, which
	// the result of WithEarlierForm resumes.
	CanonicalForm() string
	WithEarlierForm() *Erased
	// LimitCaches sets the memory for the caches of each worker, or lifts the limit for 0. It reports whether there
	// are any caches.
	LimitCaches(bytes uint64) bool
}

// adaptSampled gives the caches of a specification their share of the memory budget, and returns the specification in
// the form that the resumed checkpoint needs.
func adaptSampled(spec *Erased, opt *Options) *Erased {
	m, ok := spec.Original.(Sampled)
	if !ok {
		return spec
	}
	if share := opt.Mem / 4; m.LimitCaches(share / uint64(opt.workers())) {
		opt.Mem -= share
	}
	if opt.Symmetry && resumes(opt, func(id identity) bool { return id.Symmetry && id.Canonical == "" }) {
		return m.WithEarlierForm()
	}
	return spec
}

func (s *search) behaviour() string {
	if m, ok := s.spec.Original.(Sampled); ok {
		return m.Behaviour()
	}
	return ""
}

// differsAtMostInEncoding ignores what a specification derives from its behaviour.
func (id identity) differsAtMostInEncoding(of identity) bool {
	id.Encoding, id.State = of.Encoding, of.State
	return id.differs(of) == ""
}

// otherBuild reports whether another program may have checked some of the states.
func (s *search) otherBuild() bool {
	return s.resumed != nil && (s.resumed.Build == "" || s.resumed.Build != thisBuild())
}

// thisBuild returns a hash of the running program, or "" if it cannot be read.
var thisBuild = sync.OnceValue(func() string {
	// On Linux, this is the running program even if a newer build has replaced its file.
	f, err := os.Open("/proc/self/exe")
	if err != nil {
		path, _ := os.Executable()
		if f, err = os.Open(path); err != nil {
			return ""
		}
	}
	defer f.Close()
	sum := sha256.New()
	if _, err := io.Copy(sum, f); err != nil {
		return ""
	}
	return fmt.Sprintf("%x", sum.Sum(nil)[:16])
})
