package volumes

// This file lists the documented cases in which a changed volume may cost writes or the quorum. Any other loss fails
// the run.

import "github.com/quorate/quorate/impl/config"

// limit is a documented reason for which a run may lose writes or its quorum.
type limit string

const (
	noLimit          limit = ""
	staleVoter       limit = "an older copy"
	foreignVoter     limit = "a voter has the log of an earlier cluster"
	lostMajority     limit = "half of the disks are lost"
	emptyStaticVoter limit = "a static voter is formatted again"
	sameDirectoryID  limit = "a script formats with the same directory id"
	unopposedFounder limit = "no peer answers a second founder"
	hiddenMajority   limit = "bare mount points replace half of the voters"
)

// excuses reports whether a limit allows a kind of failure.
func (l limit) excuses(kind string) bool {
	switch l {
	case noLimit:
		return false
	case hiddenMajority:
		return kind == "stuck"
	}
	return kind == "stuck" || kind == "lost" || kind == "stopped"
}

func (p plan) limit() limit {
	formatsStaticVoter := p.static && (p.format == config.FormatAlways || p.unformatted)
	switch {
	case p.has(is(olderCopy)) || p.has(is(hiddenCopy)):
		return staleVoter
	case p.has(is(leftover)):
		return foreignVoter
	case p.isHalf(p.count(is(empty))):
		return lostMajority
	case formatsStaticVoter && p.has(change.startsEmpty):
		return emptyStaticVoter
	case p.script && !p.standalone && p.has(change.startsEmpty):
		return sameDirectoryID
	case p.voters == 1:
		return noLimit
	case p.static && p.mayCreateAgain(): // a volume that returns cannot tell the new voters from its own
		return emptyStaticVoter
	case p.reformatsFounder() && p.mayAllBeDown():
		return unopposedFounder
	case p.isHalf(p.count(p.mayLoseVoter)):
		return hiddenMajority
	}
	return noLimit
}

func (c change) looksEmpty() bool {
	return c.action == empty || c.action == unmount || c.action == mountLate
}

// startsEmpty reports whether a new process may find the directory empty.
func (c change) startsEmpty() bool { return c.restarts && c.looksEmpty() }

// mayLoseVoter reports whether the directory that the voters list may be gone in the end. With auto-join, a node on a bare
// mount point replaces its volume among the voters. The volume then hides that voter.
func (p plan) mayLoseVoter(c change) bool {
	observes := p.observesWhenEmpty() && c.looksEmpty() || p.script && c.startsEmpty()
	return c.action == empty || p.autoJoin && observes
}

func (p plan) mayAllBeDown() bool {
	unchanged := p.voters - len(p.changes)
	return unchanged == 0 || unchanged == 1 && p.election > 0
}

func (p plan) reformatsFounder() bool {
	return p.script && p.standalone && p.has(func(c change) bool { return c.node == 1 && c.startsEmpty() })
}

// mayCreateAgain reports whether the nodes cannot know that their cluster exists. Empty disks remember nothing.
func (p plan) mayCreateAgain() bool {
	allStartEmpty := p.count(change.startsEmpty) == p.voters
	return allStartEmpty && (p.createsCluster() || p.script)
}

// mayServeOther reports whether nodes may rightly run as members of a second cluster.
func (p plan) mayServeOther() bool {
	startsOnOther := p.has(func(c change) bool { return c.action == otherCluster && c.restarts })
	acceptsAnyID := p.library || p.format == config.FormatNever // kraftd then ignores a CLUSTER_ID of another form than Kafka's
	return p.mayCreateAgain() || startsOnOther && acceptsAnyID
}

// isSpecified reports whether the specification covers the run, so that its recording can be validated.
func (p plan) isSpecified() bool { return !p.limit().excuses("lost") && !p.mayServeOther() }
