package audit

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/models"
)

// size counts the models, properties and mutations of a concern.
type size struct{ models, deep, properties, mutations int }

// sizes pins the size of each concern, so that a lost model or property is detected.
var sizes = map[string]size{
	"election":   {models: 17, deep: 6, properties: 17, mutations: 7},
	"commit":     {models: 124, deep: 42, properties: 19, mutations: 22},
	"bootstrap":  {models: 17, deep: 3, properties: 47, mutations: 37},
	"snapshot":   {models: 47, deep: 12, properties: 18, mutations: 12},
	"cluster-id": {models: 25, deep: 3, properties: 51, mutations: 35},
	"membership": {models: 103, deep: 45, properties: 12, mutations: 24},
	"sessions":   {models: 3, properties: 7, mutations: 9},
}

// paired lists the concerns that have a composed model for each pair. Membership is not included, because its own
// models already have elections, commits and snapshots.
var paired = []string{"election", "commit", "bootstrap", "snapshot", "cluster-id"}

// moduleConcern maps each single-concern module to its concern. The KRaft module covers several concerns.
var moduleConcern = map[string]string{"bootstrap": "bootstrap", "clusterid": "cluster-id", "sessions": "sessions"}

// sizesNow counts the items of each concern, and the explored states of its models.
func sizesNow(g *gate.Gate) (map[string]size, map[string]uint64) {
	now, states := map[string]size{}, map[string]uint64{}
	add := func(of string, n size) {
		s := now[of]
		now[of] = size{s.models + n.models, s.deep + n.deep, s.properties + n.properties, s.mutations + n.mutations}
	}
	model := func(of, name string, deep bool) {
		if deep {
			add(of, size{deep: 1})
		} else {
			add(of, size{models: 1})
		}
		if r := g.Results[name]; r != nil {
			states[of] += r.Distinct
		}
	}
	for _, m := range replication().Models {
		model(m.Topic, m.Name, m.Deep)
	}
	for i := range kraft.AllProperties {
		add(string(kraft.ConcernOfProperty(1<<i)), size{properties: 1})
	}
	for i := range models.Mutations {
		add(string(models.Mutations[i].Concern()), size{mutations: 1})
	}
	for _, m := range Modules {
		if of := moduleConcern[m.Name]; of != "" {
			for _, x := range m.Models {
				model(of, x.Name, x.Deep)
			}
			add(of, size{properties: len(m.Properties), mutations: len(m.Mutations)})
		}
	}
	return now, states
}

// byConcern prints a row for each concern.
func byConcern(g *gate.Gate) error {
	now, states := sizesNow(g)
	fmt.Fprintf(g.Out, "\n")
	tw := report.NewColumns(g.Out)
	fmt.Fprintln(tw, "concern\tmodels\tstates\tproperties\tmutations")
	for _, name := range append(slices.Clone(paired), "membership", "sessions") {
		n, note := now[name], ""
		if n != sizes[name] {
			g.Wrong++
			note = fmt.Sprintf("* pinned: %+v", sizes[name])
		}
		title := strings.Replace(name, "cluster-id", "cluster-id discovery", 1)
		models := fmt.Sprint(n.models)
		if n.deep > 0 {
			models += fmt.Sprintf(" and %d deep", n.deep)
		}
		fmt.Fprintf(tw, "%s\t%s\t%s\t%d\t%d\t%s\n", title, models, gate.Count(states[name]), n.properties, n.mutations, note)
	}
	fmt.Fprintln(tw)
	return tw.Flush()
}

// pairs prints the table of concern pairs. Each row has a model in which both concerns interact, and a mutation
// that this model catches only when both concerns are enabled.
func pairs(g *gate.Gate) error {
	fmt.Fprintf(g.Out, "\nPairs of concerns\n\n")
	tw := report.NewColumns(g.Out)
	fmt.Fprintln(tw, "pair\tstates\tthey meet\tmutation\tcaught by\tsteps\tnoticed by one alone")
	seen := map[string]bool{}
	for _, in := range Modules {
		for i := range in.Mutations {
			mu := &in.Mutations[i]
			m, ok := in.ModelNamed(mu.Model)
			if !ok || len(m.Of) == 0 {
				continue
			}
			if err := pair(g, tw, in, mu, m); err != nil {
				return err
			}
			if g.Cut {
				return tw.Flush()
			}
			seen[strings.Join(m.Of, ", ")] = true
		}
	}
	if err := tw.Flush(); err != nil {
		return err
	}
	for i, x := range paired {
		for _, y := range paired[i+1:] {
			if !seen[x+", "+y] {
				g.Wrong++
				fmt.Fprintf(g.Out, "\n%s and %s have no mutation that only their combined model catches\n", x, y)
			}
		}
	}
	return nil
}

// pair prints the row of a mutation.
func pair(g *gate.Gate, w io.Writer, in *module.Module, mu *module.Mutation, m *module.Model) error {
	a, err := gate.Try(in, mu, g.Options)
	if err != nil {
		return err
	}
	if a.Result.Status == checker.Limit {
		g.Cut = true
		return nil
	}
	if !a.AsPinned() {
		g.Wrong++
	}
	alone := "no"
	for _, without := range m.Of {
		unnoticed, err := gate.Alone(in, mu, without, g.Options)
		if err != nil {
			return err
		}
		if !unnoticed {
			g.Wrong++
			alone = "YES, without " + without
		}
	}
	_, err = fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%d\t%s\n", strings.Join(m.Of, ", "), gate.Count(g.Results[m.Name].Distinct), m.Meets, mu.ID, a.By(), a.Steps, alone)
	return err
}
