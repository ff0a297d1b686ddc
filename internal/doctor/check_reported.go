package doctor

import (
	"slices"

	"github.com/quorate/quorate/internal/shared/diagnosis"
)

// A node's own diagnosis is added first, so that it gives the summary of its cause. Its property fails after all others
// have been checked.
var (
	_ = register(check{order: 1, run: (*checker).reportedCauses})
	_ = register(check{order: 205, run: (*checker).reportedFailures})
)

// reportedCauses adds the causes that live kraftd nodes name.
func (c *checker) reportedCauses() {
	for _, l := range c.live {
		filesShowWhich := l.cause == diagnosis.StatesDiffer && c.copies != nil && len(c.copies.Differences) > 0
		if l.cause == "" || filesShowWhich {
			continue
		}
		f := c.add(l.cause, nil, c.reportedBy(&l), l.evidence())
		if l.cause == diagnosis.StatesDiffer {
			f.Advice = diagnosis.CompareCopies
		}
		f.Fill("HOST:PORT", l.Address)
		if slices.Contains(shortages, l.cause) { // other causes may lie with a peer
			f.Blame(c.nodeAt(l.Address))
		}
	}
}

func (c *checker) reportedFailures() {
	for _, l := range c.live {
		if l.cause != "" {
			c.enter(l.cause, nil)
			c.fails(c.reportedBy(&l))
		}
	}
}

// reportedBy states the diagnosis of a controller, and names it.
func (c *cluster) reportedBy(l *Response) string {
	problem := l.cause.Problem()
	if l.cause == diagnosis.StatesDiffer {
		problem = diagnosis.ReportsDifference
	}
	return nodeOrAddress(c.nodeAt(l.Address), l.Address) + " " + problem
}
