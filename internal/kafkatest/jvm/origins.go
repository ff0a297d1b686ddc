package jvm

// This file reports which jar or directory Kafka's classes were loaded from.

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kbin"
)

// Origin is a directory or jar that was given to [Compile].
type Origin struct {
	Path string `json:"path"`
	// Classes is the most classes that one JVM has loaded from there. Kafka's version file counts as one.
	Classes int `json:"classes"`
	// entries is the number of its entries in the class path.
	entries int
}

// Origins returns the roots in their order, with the counts of the JVMs that have been closed.
func (p *Program) Origins() []Origin {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.origins)
}

// noteSupplied records a JVM's count for each entry of the class path.
func (p *Program) noteSupplied(counts []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	in := kbin.Reader{Src: counts}
	in.Int32() // the host's own classes
	for i, origin := range p.origins {
		classes := 0
		for range origin.entries {
			classes += int(in.Int32())
		}
		p.origins[i].Classes = max(origin.Classes, classes)
	}
}
