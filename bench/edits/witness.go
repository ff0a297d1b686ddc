package main

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strings"
)

// witness compares a specification with an independent source: the implementation, its recorded runs, or the logs
// of Apache Kafka. It runs some tests of a package, or its program with arguments.
type witness struct{ dir, tests, args string }

// witnesses of each module, the quickest first.
var witnesses = map[string][]witness{
	"election": {
		{dir: "traces/story", tests: "^TestStories$/spec"},
		{dir: "cmd/quorate", args: "trace check -hidden 0 traces/recorded"},
		{dir: "traces/modelbased", tests: "^TestWalk$/^(two|two-parked|two-snapshots)$"},
	},
	"bootstrap":  {{dir: "traces/setup", tests: "^Test(Recorded|Edited)$"}},
	"clusterid":  {{dir: "traces/setup", tests: "^Test(Recorded|Edited)$"}},
	"leadership": {{dir: "traces/metadatalog", tests: "^TestKafka"}, {dir: "impl/brokers", tests: "^TestChangeAgrees$"}},
}

// hear asks witnesses of the edits that the models let pass, also of those that seem equivalent.
func (r *run) hear(list []witness, verdicts []verdict) error {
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
		if v, err := ask(0); err != nil || v.By != "" { // then every edit would seem to be noticed
			return cmp.Or(err, fmt.Errorf("%s fails without an edit: %s", w.dir, w.tests+w.args))
		}
		err = r.each(len(verdicts), func(i int) error {
			v := &verdicts[i]
			if v.noticed() {
				return nil
			}
			said, err := kept(r, fmt.Sprint(filepath.Base(w.dir), "-", hash, "-", i+1), func() (verdict, error) { return ask(i + 1) })
			if v.Seconds += said.Seconds; said.By != "" {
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
