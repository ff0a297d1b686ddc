package main

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strings"
)

// witness compares a specification with an independent source: the implementation, its recorded runs, or the logs
// of Apache Kafka. It runs either some tests of a package or the package's program with arguments.
type witness struct{ dir, tests, args string }

// witnesses lists the witnesses of each module, fastest first.
var witnesses = map[string][]witness{
	"election": {
		{dir: "internal/conformance/story", tests: "^TestStories$/spec"},
		{dir: "cmd/quorate", args: "trace check -hidden 0 traces/recorded"},
		{dir: "internal/conformance/modelbased", tests: "^TestWalk$/^(two|two-parked|two-snapshots)$"},
	},
	"bootstrap":  {{dir: "traces/setup", tests: "^Test(Recorded|Edited)$"}},
	"clusterid":  {{dir: "traces/setup", tests: "^Test(Recorded|Edited)$"}},
	"leadership": {{dir: "traces/metadatalog", tests: "^TestKafka"}, {dir: "impl/brokers", tests: "^TestChangeMatchesSpec$"}},
}

// runWitnesses runs the witnesses on the edits that the models did not detect, including those that seem
// equivalent.
func (r *run) runWitnesses(list []witness, verdicts []verdict) error {
	for _, w := range list {
		how := ofTests
		if w.tests == "" {
			how = []string{"build"}
		}
		program, hash, err := r.compile(w.dir, how...)
		if err != nil {
			return err
		}
		ask := func(edit int) (verdict, error) {
			if w.tests == "" {
				return underEdit(limited(program, strings.Fields(w.args)...), edit)
			}
			return r.test(program, w.dir, edit, "-test.run="+w.tests)
		}
		if v, err := ask(0); err != nil || v.By != "" { // every edit would appear to be detected
			return cmp.Or(err, fmt.Errorf("%s fails on the unedited source: %s", w.dir, w.tests+w.args))
		}
		err = r.each(len(verdicts), func(i int) error {
			v := &verdicts[i]
			if v.noticed() {
				return nil
			}
			said, err := cached(r, fmt.Sprint(filepath.Base(w.dir), "-", hash, "-", i+1), func() (verdict, error) { return ask(i + 1) })
			v.Seconds += said.Seconds
			if said.By != "" {
				v.By, v.What, v.Model = byWitness, said.What, w.dir
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}
