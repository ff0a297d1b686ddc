package doctor

// This file notes the known bugs to which the cluster's release of Kafka is exposed.

import (
	"slices"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
)

var _ = register(check{order: 300, run: (*checker).exposure})

// exposure notes the harmful bugs that the controllers' release of Kafka has in this kind of quorum. It adds no finding.
func (c *checker) exposure() {
	kind, quorum := "static", diagnosis.AnyQuorum
	dynamic := len(c.voterSet) > 0 && c.voterSet[0].Directory != ""
	var releases []string
	for _, n := range c.members() {
		if n.log != nil && n.log.Release != "" && c.votes(n) {
			releases, dynamic = append(releases, n.log.Release), dynamic || n.log.Dynamic
		}
	}
	if dynamic {
		kind, quorum = "dynamic", diagnosis.DynamicQuorum
	}
	if len(c.voters) == 1 {
		kind, quorum = kind+" one-voter", quorum|diagnosis.SoleVoter
	}
	noted := map[diagnosis.Cause]bool{}
	for _, f := range c.report.Findings {
		noted[f.Cause] = true
	}
	for _, release := range slices.Compact(slices.Sorted(slices.Values(releases))) {
		for _, b := range diagnosis.Exposure(release, quorum) {
			if !noted[b.Name] {
				noted[b.Name] = true
				c.note("Exposed to %s (Kafka %s, %s quorum): %s. %s", b.Name, release, kind, b.Title, b.Avoid)
			}
		}
	}
}
