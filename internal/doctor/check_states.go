package doctor

// This file checks that equal logs have given equal metadata.

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/traces/metadatalog"
)

var _ = register(check{
	order: 55, name: "states", statement: "the metadata that was compared is equal",
	run:    (*checker).statesAgree,
	causes: []diagnosis.Cause{diagnosis.StatesDiffer},
})

// statesAgree checks that the copies give the same metadata at a common offset, and that the live brokers list the same
// partitions.
func (c *checker) statesAgree() {
	var compared []string
	if m := c.copies; m != nil {
		nodeOf := func(name string) int32 {
			return m.Copies[slices.IndexFunc(m.Copies, func(own metadatalog.Copy) bool { return own.Name == name })].Node
		}
		differFrom := map[string][]int32{} // the findings are merged, and only the first summary remains
		for _, d := range m.Differences {
			differFrom[d.Other] = append(differFrom[d.Other], nodeOf(d.Copy))
		}
		for _, d := range m.Differences {
			odd, other := nodeOf(d.Copy), nodeOf(d.Other)
			blamed, summary := one(odd), fmt.Sprintf("%s has other metadata than %s at offset %d", diagnosis.Nodes(odd), diagnosis.Nodes(other), d.Offset)
			if d.Copy == d.Other {
				summary = "the latest snapshot of " + diagnosis.Nodes(odd) + " differs from its log"
			} else if all := differFrom[d.Other]; len(all) > 1 {
				summary = fmt.Sprintf("%s have other metadata than %s", diagnosis.Nodes(all...), diagnosis.Nodes(other))
			} else if m.Compared == 2 { // neither has a majority
				blamed = append(blamed, other)
			}
			c.failsBecause(diagnosis.StatesDiffer, blamed, summary, evidence{File: d.Copy, Text: d.Text})
		}
		if m.Compared > 1 {
			compared = append(compared, fmt.Sprintf("%d copies, replayed to a common offset", m.Compared))
		}
	}
	if n := c.compareBrokers(); n > 1 {
		compared = append(compared, fmt.Sprintf("the topics that %d brokers list", n))
	}
	if len(compared) > 0 {
		c.holds("%s", strings.Join(compared, "; "))
	}
}

// equalFiles reports whether the copies of all voters were replayed to the same metadata.
func (c *cluster) equalFiles() bool {
	m := c.copies
	if m == nil || m.Compared < max(len(m.Copies), 2) || len(m.Differences) > 0 {
		return false
	}
	lacksCopy := func(id int32) bool {
		return !slices.ContainsFunc(m.Copies, func(own metadatalog.Copy) bool { return own.Node == id })
	}
	return !slices.ContainsFunc(c.voters, lacksCopy)
}

// compareBrokers reports the live brokers whose topics differ from those of most others. It returns how many it compared.
func (c *checker) compareBrokers() int {
	// A broker that does not fetch from the leader only lags.
	brokers := slices.DeleteFunc(c.members(), func(n *node) bool { return n.topics == nil || n.fenced || c.asked && !n.fetches })
	odd := map[*node][]string{}
	for _, topic := range disputedTopics(brokers, func(n *node) topicDigests { return n.topics }) {
		votes := map[uint64]int{}
		for _, n := range brokers {
			votes[n.topics[topic]]++
		}
		for _, n := range brokers {
			if 2*votes[n.topics[topic]] <= len(brokers) {
				odd[n] = append(odd[n], topic)
			}
		}
	}
	for _, n := range brokers {
		if names := some(odd[n]); names != "" {
			c.failsBecause(diagnosis.StatesDiffer, one(n.id), fmt.Sprintf("broker %d lists other topics or partitions than its peers%s", n.id, names),
				evidence{File: n.advertised[0], Text: "these topics differed in the same way when the brokers were asked again" + names})
		}
	}
	return len(brokers)
}
