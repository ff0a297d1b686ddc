package diagnosis

// This file describes a known bug of Kafka, and the clusters that it can affect.

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Bug is a known bug of Apache Kafka.
type Bug struct {
	Name  Cause
	Title string
	// From is the first release with the bug, and Fixed the first without it. "" means no limit. Also names a later
	// release that still has the bug, because it was branched before the fix.
	From, Fixed, Also string
	// InController is set for a bug of the controller, and not of the Raft code.
	InController bool
	// Needs lists its conditions, Seen is set if real processes have shown it, and Section is its anchor in
	// docs/findings.md.
	Needs, Seen, Section string
	// Throws is a part of the exception with which the bug ends a process, or "". That suffices to recognize it, unless
	// internal/kafkalogs/timeline and internal/kafkatest have further conditions.
	Throws string
	// Avoid is the workaround of a bug that operators are warned of, and Exposes the quorums that can have it.
	Avoid   string
	Exposes Quorum

	// These are as in an entry, and may be empty.
	problem, advice, command string
}

// Quorum is a set of properties of a quorum.
type Quorum uint8

// The properties of a quorum.
const (
	AnyQuorum     Quorum = 0
	DynamicQuorum Quorum = 1
	SoleVoter     Quorum = 2
)

// ThrownIn reports whether an exception has the bug's message.
func (b *Bug) ThrownIn(exception string) bool {
	return b.Throws != "" && strings.Contains(exception, b.Throws)
}

// In reports whether a release has the bug.
func (b *Bug) In(release string) bool {
	atLeast := func(other string) bool { return slices.Compare(versionNumbers(release), versionNumbers(other)) >= 0 }
	return atLeast(b.From) && (b.Fixed == "" || !atLeast(b.Fixed) || release == b.Also)
}

func versionNumbers(release string) []int {
	n := make([]int, 3)
	_, _ = fmt.Sscanf(release, "%d.%d.%d", &n[0], &n[1], &n[2]) // missing numbers are 0
	return n
}

// Releases describes the releases that have the bug.
func (b *Bug) Releases() string {
	switch {
	case b.From != "" && b.Fixed != "":
		return fmt.Sprintf("from %v, before %v", b.From, b.Fixed)
	case b.From != "":
		return fmt.Sprintf("from %v", b.From)
	case b.Also != "":
		return fmt.Sprintf("before %v, and %v", b.Fixed, b.Also)
	case b.Fixed != "":
		return fmt.Sprintf("before %v", b.Fixed)
	}
	return "all"
}

// Exposure returns the harmful bugs that a release has in such a quorum. It returns none for a release that was not
// tested.
func Exposure(release string, q Quorum) (bugs []Bug) {
	if tested := (Bug{From: "3.9.0", Fixed: "4.5.0"}); !tested.In(release) {
		return nil
	}
	for _, b := range Bugs {
		if b.Avoid != "" && b.In(release) && q&b.Exposes == b.Exposes {
			bugs = append(bugs, b)
		}
	}
	return bugs
}

// IsKafkaBug reports whether the cause is a known bug of Kafka.
func (c Cause) IsKafkaBug() bool {
	return slices.ContainsFunc(Bugs, func(b Bug) bool { return b.Name == c })
}

// bugEntries returns the bugs of the controller, or else those of the Raft code, as causes.
func bugEntries(inController bool) (all []entry) {
	for _, b := range Bugs {
		if b.InController == inController {
			problem := cmp.Or(b.problem, "has met a known bug: "+b.Title)
			all = append(all, entry{b.Name, problem, cmp.Or(b.advice, "Restart the node."), cmp.Or(b.command, describe), nil})
		}
	}
	return all
}
