package outages

// This file describes partial partitions as graphs of the links that have failed.

import (
	"cmp"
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

// graphsOfFive is a random sample. In each graph, three of five voters reach each other, and each other link had a
// probability of one half to fail.
var graphsOfFive = []string{
	"AL,AC,BA,DA,DB,DC", "LA,LB,AL,AC,AD,BL,CA,CB,DB", "LA,LB,AL,BA,BC,BD,CL,CB",
	"LA,LB,LC,AD,BA,CA,DL", "LA,LD,AL,AC,BA", "LA,LD,AL,AD,CD,DL,DA",
	"LB,LD,BL,BC,DL,DB", "LC,LD,AC,BD,CA,CB,CD,DB,DC", "LD,AL,AB,AD,BA,BD,DC",
	"LD,AL,BL,CL,CD,DL,DA", "LD,AL,BL,DL,DA", "LD,AL,CD,DL,DA,DC",
}
