package outages

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/simulation/simhost"
)

// link is the ability of one voter to connect to another. Voter 0 is the leader.
type link struct{ from, to int }

// graph lists the links that have failed.
type graph []link

const names = "LABCD"

// String calls the leader L, and the followers A to D. "AL,LB" means that A cannot connect to L, nor L to B.
func (g graph) String() string {
	var links []string
	for _, l := range g {
		links = append(links, string([]byte{names[l.from], names[l.to]}))
	}
	return cmp.Or(strings.Join(links, ","), "none")
}

func parseGraph(text string) (g graph) {
	for pair := range strings.SplitSeq(text, ",") {
		g = append(g, link{strings.IndexByte(names, pair[0]), strings.IndexByte(names, pair[1])})
	}
	return g
}

// joins reports whether some voters can all connect to each other.
func (g graph) joins(voters ...int) bool {
	return !slices.ContainsFunc(g, func(l link) bool { return slices.Contains(voters, l.from) && slices.Contains(voters, l.to) })
}

func (g graph) fault(f simhost.Filter) fault {
	return func(r *run, _ *member) {
		voters := append([]*member{r.leader}, r.followers...)
		for _, l := range g {
			voters[l.from].Computer.SetFilter(voters[l.to].Computer, f)
		}
	}
}

func allLinks(voters int) (links []link) {
	for from := range voters {
		for to := range voters {
			if from != to {
				links = append(links, link{from, to})
			}
		}
	}
	return links
}

// graphsOfThree returns all graphs in which two of three voters reach each other.
func graphsOfThree() (graphs []graph) {
	links := allLinks(3)
	for failed := range 1 << len(links) {
		var g graph
		for i, l := range links {
			if failed>>i&1 == 1 {
				g = append(g, l)
			}
		}
		if g.joins(0, 1) || g.joins(0, 2) || g.joins(1, 2) {
			graphs = append(graphs, g)
		}
	}
	return graphs
}

// graphOfFive draws three of five voters that reach each other. Each other link fails with a probability of one half.
func graphOfFive(seed uint64) (g graph) {
	random := rand.New(rand.NewPCG(seed, 5))
	majority := random.Perm(5)[:3]
	for _, l := range allLinks(5) {
		if (graph{l}).joins(majority...) && random.IntN(2) == 0 {
			g = append(g, l)
		}
	}
	return g
}
