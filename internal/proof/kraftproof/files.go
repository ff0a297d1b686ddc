package kraftproof

import (
	"io/fs"

	"github.com/quorate/quorate/docs/proofs"
	"github.com/quorate/quorate/internal/proof/logic"
)

// Sources returns the files of the proof, in the order in which they build on each other.
func Sources() ([]logic.Source, error) { return sourcesIn(proofs.Files) }

func sourcesIn(dir fs.FS) ([]logic.Source, error) {
	var sources []logic.Source
	for _, name := range []string{"model.fol", "proof.fol", "can-win.fol", "local.fol", "bootstrap.fol", "cluster-ids.fol", "mutations.fol"} {
		text, err := fs.ReadFile(dir, name)
		if err != nil {
			return nil, err
		}
		sources = append(sources, logic.Source{Name: name, Text: string(text)})
	}
	return sources, nil
}

// WholeTheory returns the model of all five subjects, with its proof and mutations. spec/composed refines it.
func WholeTheory() (*logic.Theory, error) { return WholeTheoryIn(proofs.Files) }

// WholeTheoryIn is like [WholeTheory], for the files of a directory and not those that are compiled in.
func WholeTheoryIn(dir fs.FS) (*logic.Theory, error) {
	sources, err := sourcesIn(dir)
	if err != nil {
		return nil, err
	}
	return logic.Parse(sources...)
}

// Theory returns the part of [WholeTheory] without bootstrap and cluster ids, which spec/kraft refines.
func Theory() (*logic.Theory, error) {
	t, err := WholeTheory()
	if err != nil {
		return nil, err
	}
	return t.Base(), nil
}
