package audit

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/module"
)

// GuardDeletion is the result of removing one guard of a module.
type GuardDeletion struct {
	// Guard names the guard in the form Action.Guard.
	Guard string
	// Property and Model name the property and the model that caught the deletion. They are empty if nothing did.
	Property, Model string
	// Reason explains why no property needs to detect the deletion. It is empty if no reason is listed.
	Reason string
}

// DeletionModels lists, for each module, the small models in which guards are removed, smallest first.
var DeletionModels = map[string][]string{
	"bootstrap": {"bootstrap-format", "bootstrap-cases-atomic", "bootstrap-mixed", "bootstrap-reformat"},
	"clusterid": {"cluster-id-start", "cluster-id-unscanned-one", "cluster-id-operator", "cluster-id-booting-both", "cluster-id-disks"},
	"kafkasql": {
		"kafkasql-a-service", "kafkasql-t-local-behind", "kafkasql-t-early", "kafkasql-t-damage-gc", "kafkasql-t-local", "kafkasql-t", "kafkasql-b-capture",
		"kafkasql-t-clients", "kafkasql-a-clock", "kafkasql-t-damage", "kafkasql-t-store",
	},
}

// GuardDeletions removes, in turn, each guard of a module that affects the given models. It explores the models in
// order until one detects the removal.
func GuardDeletions(c *module.Module, models []string, workers int) ([]GuardDeletion, error) {
	clean, refusing := map[string]*checker.Result{}, map[string][]string{}
	for _, name := range models {
		m, ok := c.ModelNamed(name)
		if !ok {
			return nil, fmt.Errorf("%s has no model %q", c.Name, name)
		}
		var err error
		if clean[name], refusing[name], err = m.RefusingGuards(checker.Options{}); err != nil {
			return nil, fmt.Errorf("model %s: %w", name, err)
		}
	}
	names := slices.DeleteFunc(slices.Clone(c.Guards), func(g string) bool { return isOfMutant(c, g) })
	all, err := gate.AtOnce(workers, len(names), func(i int) (*GuardDeletion, error) {
		d, differs := &GuardDeletion{Guard: names[i]}, false
		for _, m := range models {
			if !slices.Contains(refusing[m], d.Guard) {
				continue // the run would equal the unmutated run
			}
			was := clean[m]
			opt := checker.Options{Workers: 1, MaxDistinct: 5 * was.Distinct, ExpectedStates: was.Distinct, SkipValidation: true} // the clean model is validated
			res, err := gate.Explore(c, m, nil, module.Variant{DropGuard: d.Guard}, opt)
			if d.Property, err = caughtBy(was, res, err); err != nil {
				return nil, fmt.Errorf("model %s without %s: %w", m, d.Guard, err)
			}
			if d.Property != "" {
				d.Model = m
				return d, nil
			}
			differs = differs || res.Distinct != was.Distinct || res.Generated != was.Generated
		}
		if !differs {
			return nil, nil
		}
		d.Reason = rowText(c.Name, d.Guard)
		return d, nil
	})
	var differ []GuardDeletion
	for _, d := range all {
		if d != nil {
			differ = append(differ, *d)
		}
	}
	return differ, err
}

// isOfMutant reports whether a guard belongs to an action that only a mutation takes.
func isOfMutant(m *module.Module, guard string) bool {
	action, _, _ := strings.Cut(guard, ".")
	return slices.Contains(m.Mutants, action)
}
