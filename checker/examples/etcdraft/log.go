package etcdraft

import (
	"slices"
	"sort"
)

// Log holds the terms of a log's entries: element t is the last index whose term is at most t. Its size does not
// depend on the number of entries. The log without entries is nil.
type Log []int

// Last returns the last index.
func (l Log) Last() int {
	if len(l) == 0 {
		return 0
	}
	return l[len(l)-1]
}

// Term returns the term of an index up to the last.
func (l Log) Term(index int) int { return sort.SearchInts(l, index) }

// Prefix returns a copy of the entries up to an index.
func (l Log) Prefix(index int) Log {
	if index == 0 {
		return nil
	}
	return append(slices.Clone(l[:l.Term(index)]), index)
}

// Append returns the log with one more entry.
func (l Log) Append(term int) Log {
	for len(l) <= term {
		l = append(l, l.Last())
	}
	l[term]++
	return l
}

// Shares reports whether two logs have the same entries up to an index.
func (l Log) Shares(other Log, index int) bool {
	t := l.Term(index)
	return index <= min(l.Last(), other.Last()) && t == other.Term(index) && slices.Equal(l[:t], other[:t])
}
