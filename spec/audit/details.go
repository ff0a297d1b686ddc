package audit

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/checker/report"
	composedsystem "github.com/quorate/quorate/spec/composed/system"
	"github.com/quorate/quorate/spec/kraft/live"
	"github.com/quorate/quorate/spec/kraft/models"
)

// This file has the two complete lists of the report: the guarantees, and the simplifications of the five-subject models.

// writeEveryGuarantee names each safety property that a model has tested, and each liveness property that held.
func writeEveryGuarantee(w io.Writer, g *gate.Gate) {
	for _, m := range Specifications {
		fmt.Fprintf(w, "\nEvery guarantee that the checker tested in the module %s:\n", m.Name)
		explored := holding(g, modelsIn(m))
		for _, p := range slices.Concat(m.Properties, []checker.Property{live.SettlesProperty}) { // only some models add Settles
			if p.Kind != checker.Sometimes && explored.checked(p.Name) {
				writeItem(w, p.Name+": "+p.Doc)
			}
		}
		for _, name := range slices.Sorted(maps.Keys(g.Progress[m.Name])) {
			writeItem(w, name+" (progress): "+g.Progress[m.Name][name])
		}
	}
}

func modelsIn(m *module.Module) (list []*module.Model) {
	for i := range m.Models {
		list = append(list, &m.Models[i])
	}
	return list
}

// fiveSubjects returns the runs of the models that have all five subjects.
func fiveSubjects(g *gate.Gate) (list runs) {
	for _, m := range Specifications {
		list = append(list, holding(g, modelsIn(m))...)
	}
	return slices.DeleteFunc(list, func(r run) bool { return len(r.Of) < len(composedsystem.Five) })
}

// writeSimplifications lists what those models and the plain one omit. A sentence names its models, unless it applies to all.
func writeSimplifications(w io.Writer, g *gate.Gate) error {
	plain, _ := models.ModelNamed(plainModel)
	fmt.Fprintf(w, "\nEvery simplification of the model %s:\n", plainModel)
	for _, sentence := range plain.Hides() {
		writeItem(w, sentence)
	}
	var sentences, all []string
	modelsWith := map[string][]string{}
	for _, r := range fiveSubjects(g) {
		subject, err := r.New(module.Variant{})
		if err != nil {
			return fmt.Errorf("model %s: %w", r.Name, err)
		}
		for _, sentence := range subject.Info().Hides {
			if modelsWith[sentence] == nil {
				sentences = append(sentences, sentence)
			}
			modelsWith[sentence] = append(modelsWith[sentence], r.Name)
		}
		all = append(all, r.Name)
	}
	fmt.Fprintf(w, "\nEvery simplification of the models of all five subjects\n(%s):\n", strings.Join(all, ", "))
	for _, sentence := range sentences {
		if only := modelsWith[sentence]; len(only) < len(all) {
			sentence += " [" + strings.Join(only, ", ") + "]"
		}
		writeItem(w, sentence)
	}
	return nil
}

func writeItem(w io.Writer, text string) {
	fmt.Fprintf(w, "  - %s\n", strings.Join(report.Fold(text, screenWidth-4), "\n    "))
}
