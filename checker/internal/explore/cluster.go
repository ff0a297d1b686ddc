package explore

// This file connects the processes, or ranks, that share one search.

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

// Cluster connects the processes, or ranks, that share one search. Every rank calls Run with the
// same specification and options, and gets the same result. If Run fails on one rank, the caller
// must end the others, which may be waiting for it.
type Cluster interface {
	Rank() int
	Size() int
	// Exchange sends send[i] to rank i, and returns the message from each rank to this rank. All ranks must call it
	// the same number of times. The result is valid until the next call.
	Exchange(send [][]byte) ([][]byte, error)
}

// peers is a search's connection to the other ranks. It is nil in a local search, and then behaves like a cluster
// with one rank.
type peers struct {
	Cluster
	sent uint64 // bytes sent to other ranks
}

func (p *peers) rank() int {
	if p == nil {
		return 0
	}
	return p.Rank()
}

func (p *peers) exchange(send [][]byte) [][]byte {
	for to, b := range send {
		if to != p.Rank() {
			p.sent += uint64(len(b))
		}
	}
	received, err := p.Exchange(send)
	if err != nil {
		panic(&store.Fault{Cause: fmt.Errorf("exchange between ranks: %w", err)})
	}
	return received
}

// gather returns the value that each rank passes, in the order of ranks.
func gather[T any](p *peers, mine T) []T {
	if p == nil {
		return []T{mine}
	}
	all := make([]T, p.Size())
	text, err := json.Marshal(mine)
	for from, b := range p.exchange(slices.Repeat([][]byte{text}, p.Size())) {
		err = errors.Join(err, json.Unmarshal(b, &all[from]))
	}
	if err != nil {
		panic(&store.Fault{Cause: fmt.Errorf("decode a message from another rank: %w", err)})
	}
	return all
}

// agree returns an error on all ranks if any of them passes one.
func (p *peers) agree(err error) error {
	if p == nil {
		return err
	}
	text := ""
	if err != nil {
		text = err.Error()
	}
	all := gather(p, text)
	if from := slices.IndexFunc(all, func(text string) bool { return text != "" }); from >= 0 && err == nil {
		return fmt.Errorf("rank %d: %s", from, all[from])
	}
	return err
}

// checkCluster returns an error for options that a distributed search does not support.
func (o *Options) checkCluster() error {
	switch {
	case o.Cluster == nil:
		return nil
	case o.Cluster.Size() > store.MaxRanks:
		return fmt.Errorf("%d ranks: the limit is %d", o.Cluster.Size(), store.MaxRanks)
	case o.Order != report.BreadthFirst || o.Counterexamples > 1 || o.Projected || o.Coverage || o.Explain:
		return errors.New("a distributed search does not support depth-first order, several counterexamples, coverage, explanations or counts without budgets: run those in one process")
	}
	return nil
}

// rankDir returns the checkpoint directory of one rank.
func rankDir(root string, rank int) string {
	if root == "" {
		return ""
	}
	return filepath.Join(root, fmt.Sprintf("rank-%d", rank))
}

// recoverCheckpoint sets Resume to this rank's part of the newest checkpoint that all ranks have written, if there
// is one. A rank commits a checkpoint only after all ranks have prepared it. So if any rank has committed a
// checkpoint, the others have at least prepared it, and they commit it now.
func (p *peers) recoverCheckpoint(o *Options) error {
	explicit := o.Resume != ""
	if !explicit {
		o.Resume = o.Checkpoint
	}
	if o.Resume == "" {
		return nil
	}
	var mine struct{ Number, Ranks int }
	m, err := parseManifest(o.Resume, manifestName)
	if err == nil {
		mine.Number, mine.Ranks = m.Number, m.Model.Ranks
	} else if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	if err := p.agree(err); err != nil {
		return err
	}
	root, newest := filepath.Dir(o.Resume), mine
	for _, other := range gather(p, mine) {
		if other.Number > newest.Number {
			newest = other
		}
	}
	switch {
	case HasCheckpoint(root) && !isDistributed(root):
		err = fmt.Errorf("%s contains the checkpoint of a single-process search: resume it in one process, or choose another directory", root)
	case newest.Number == 0 && explicit:
		err = fmt.Errorf("no checkpoint in %s", root)
	case newest.Number == 0:
		o.Resume = ""
	case newest.Ranks != p.Size():
		err = fmt.Errorf("%s has a checkpoint of %d ranks, and this search has %d: start %[2]d ranks", root, newest.Ranks, p.Size())
	case mine.Number < newest.Number:
		if next, e := parseManifest(o.Resume, preparedName); e != nil || next.Number != newest.Number {
			err = fmt.Errorf("%s lacks checkpoint %d, which other ranks have: give each rank the same directory as before", o.Resume, newest.Number)
		} else {
			err = commitManifest(o.Resume)
		}
	}
	return p.agree(err)
}

// isDistributed reports whether root contains per-rank checkpoints and no single-process checkpoint.
func isDistributed(root string) bool {
	_, own := os.Stat(filepath.Join(root, manifestName))
	_, first := os.Stat(filepath.Join(rankDir(root, 0), manifestName))
	return own != nil && first == nil
}

// sameSearch returns an error unless all ranks were given the same model and options.
func (p *peers) sameSearch(id identity, o *Options) error {
	type search struct {
		identity
		Limits string
	}
	all := gather(p, search{id, fmt.Sprint(o.MaxDistinct, o.MaxDepth, o.Unreduced)})
	for rank, other := range all {
		if why := all[0].differs(other.identity); why != "" {
			return fmt.Errorf("rank %d runs a different search than rank 0: %s", rank, why)
		} else if other.Limits != all[0].Limits {
			return fmt.Errorf("rank %d has different limits than rank 0: give all ranks the same options", rank)
		}
	}
	return nil
}

// localEdges converts a path whose steps were taken by several ranks into this rank's successor numbers. Ranks
// number messages differently, and therefore order successors differently. The rank that took a step describes it,
// and every rank looks for the step among its own successors.
func (s *search) localEdges(path []store.Ref) (edges []uint32, err error) {
	w := s.workers[0]
	describe := func(c Successor) [5]uint64 {
		return [5]uint64{w.fingerprint(c.State), uint64(c.Process), uint64(c.Instance.Action), uint64(c.Instance.Args), uint64(c.Violated.First) ^ uint64(c.Violated.More)}
	}
	var state State
	for _, r := range path {
		list := successors(w.spec, state, true)
		for i := 0; i < len(list) && w.canon != nil; i++ {
			w.canon(list[i].State)
		}
		var step [5]uint64
		if r.Parent().Rank() == s.peers.rank() && int(r.Edge()) < len(list) {
			step = describe(list[r.Edge()])
		}
		step = gather(s.peers, step)[r.Parent().Rank()]
		at := slices.IndexFunc(list, func(c Successor) bool { return describe(c) == step })
		if at < 0 {
			err = NotRepeatable(s.info, "a step of a path is missing")
		}
		if err = s.peers.agree(err); err != nil {
			return nil, err
		}
		edges, state = append(edges, uint32(at)), list[at].State
	}
	return edges, nil
}
