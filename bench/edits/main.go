// Command edits generates small mistakes in the specifications and checks whether the standing models detect them.
// README.md explains the columns.
//
//	go run ./bench/edits -module election
//	go run ./bench/edits -again
//	go run ./bench/edits -list
//	go run ./bench/edits -changed HEAD
package main

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/spec/audit"
	"github.com/quorate/quorate/spec/kraft"
)

// These budgets are fixed, so that scores are comparable.
const (
	seed   = 1
	number = 300 // edits of a module
	// enough states are explored under an edit, unless a property fails before.
	enough  = 1_000_000
	longest = time.Minute
)

// subject is a module, with the files that have its rules and actions.
type subject struct {
	module, dir string
	rules       []string
	// but are functions in them that are no part of a protocol.
	but []string
}

var subjects = []subject{
	{"election", "spec/kraft", []string{"rules.go", "election.go", "fetch.go", "commit.go", "snapshot.go", "membership.go", "transition.go", "environment.go", "message.go", "reads.go"},
		[]string{"Crash", "Survivors", "LoseDisk", "lastVoters", "VotersBelow", "cutsBatch"}},
	{"bootstrap", "spec/bootstrap", []string{"rules.go", "disk.go", "activation.go"}, nil},
	{"clusterid", "spec/clusterid", []string{"rules.go", "node.go"}, nil},
	{"kafkasql", "spec/kafkasql", []string{"rules.go", "instance.go", "checkpoint.go", "journal.go", "lock.go"}, nil},
	{"leadership", "spec/leadership", []string{"rules.go", "broker.go", "controller.go", "change.go", "holds.go", "partition.go"}, nil},
	replica,
}

// wide are models of KRaft that have everything at once: too large to be explored, and
// walked at random by an edit that no standing model notices.
var wide = []kraft.Model{
	{Name: "wide", Voters: 3, Observers: 1, PreVote: kraft.All(4), Epochs: 4, Records: 2, Crashes: 2, Reads: 2, Resigns: 2, Late: 2, Snapshots: 3, Parts: 2, InFlight: 4, StaysDown: true, Park: true, Bootstrap: true},
	{Name: "wide, dynamic", Voters: 3, Observers: 1, Epochs: 4, Records: 1, Crashes: 2, Reads: 1, Resigns: 1, Late: 1, Snapshots: 2, Adds: 1, Removes: 1, Updates: 1, InFlight: 4, StaysDown: true, CheckQuorum: true},
	{Name: "wide, upgrade", Voters: 3, Observers: 1, PreVote: kraft.AOrB, Epochs: 4, Records: 1, Crashes: 2, Reads: 1, Resigns: 1, Late: 1, Snapshots: 2, Adds: 1, Removes: 1, InFlight: 4, Formed: true},
}

func main() {
	if len(os.Args) == 2 && os.Args[1] == "child" {
		if err := child(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	out := flag.String("out", "out/edits", "where copies and results go; a run goes on from there")
	only := flag.String("module", "", "one module; default: all")
	list := flag.Bool("list", false, "list the edits and do nothing else")
	again := flag.Bool("again", false, "try only the edits that are listed in "+lists)
	parallel := flag.Int("parallel", 2, "edits that are tried at once")
	since := flag.String("changed", "", "try all edits of the lines that differ from this commit, as HEAD, and no others")
	flag.Parse()
	if *since != "" {
		if err := changed(*since, *out, *parallel); err != nil {
			fmt.Fprintln(os.Stderr, "edits:", err)
			os.Exit(1)
		}
		return
	}
	if !*list && *only != replica.module {
		fmt.Printf("| module | edits | %s | seconds |\n|---|---:|%s---:|\n", strings.Join(ways, " | "), strings.Repeat("---:|", len(ways)))
	}
	for i := range subjects {
		if *only != "" && *only != subjects[i].module {
			continue
		}
		r := &run{dir: filepath.Join(*out, subjects[i].module), parallel: *parallel}
		if err := r.all(subjects[i], *list, *again); err != nil {
			fmt.Fprintln(os.Stderr, "edits:", err)
			os.Exit(1)
		}
	}
	if !*list {
		fmt.Printf("\nThe edits that are not settled are listed in %s.\n", lists)
	}
}

// run tries the edits of one module. Results are cached in dir, whose name is derived from the program, so a
// changed specification or model starts a new cache.
type run struct {
	dir      string
	program  string
	overlay  string // the file that gives the go command the edited copies
	parallel int
	module   *module.Module
	edits    []edit
}

// edits are the source of a subject, and all edits of it.
func (of subject) edits() (*source, []edit, error) {
	s, err := load(of.dir, of.rules, of.but)
	if err != nil {
		return nil, nil, err
	}
	all, err := s.edits()
	return s, all, err
}

func (r *run) all(subject subject, list, again bool) error {
	s, all, err := subject.edits()
	if err != nil {
		return err
	}
	r.edits = sample(all)
	if again {
		if r.edits, err = listed(listOf(subject), r.edits); err != nil {
			return err
		}
	}
	if list {
		for _, e := range r.edits {
			fmt.Println(e.row())
		}
		return nil
	}
	if subject.module == replica.module {
		return r.replica(s)
	}
	verdicts, err := r.verdicts(subject, s)
	if err != nil {
		return err
	}
	if err := r.hear(witnesses[subject.module], verdicts); err != nil {
		return err
	}
	printRow(subject.module, verdicts, ways)
	return writeList(listOf(subject), r.edits, verdicts)
}

// verdicts are those of the standing models of a specification on the edits.
func (r *run) verdicts(subject subject, s *source) ([]verdict, error) {
	r.module = audit.Modules[slices.IndexFunc(audit.Modules, func(m *module.Module) bool { return m.Name == subject.module })]
	if err := r.build(s); err != nil {
		return nil, err
	}
	clean, err := r.clean()
	if err != nil {
		return nil, err
	}
	return r.judge(clean)
}

func oneLine(s string) string { return strings.Join(strings.Fields(s), " ") }

// sample takes as many edits of each operator, as far as there are so many.
func sample(all []edit) []edit {
	by := map[string][]int{}
	for i, e := range all {
		by[e.Operator] = append(by[e.Operator], i)
	}
	random := rand.New(rand.NewPCG(seed, 1))
	operators := sorted(by)
	for _, o := range operators {
		random.Shuffle(len(by[o]), func(i, j int) { by[o][i], by[o][j] = by[o][j], by[o][i] })
	}
	var chosen []int
	for len(chosen) < min(number, len(all)) {
		for _, o := range operators {
			if len(by[o]) > 0 && len(chosen) < number {
				chosen, by[o] = append(chosen, by[o][0]), by[o][1:]
			}
		}
	}
	slices.Sort(chosen)
	var list []edit
	for n, i := range chosen {
		list = append(list, all[i])
		list[n].number = n + 1
	}
	return list
}

// build makes one program with all edits of the module.
func (r *run) build(s *source) error {
	if err := os.MkdirAll(r.dir, 0o755); err != nil {
		return err
	}
	text, _ := s.edited(r.edits)
	overlay := struct{ Replace map[string]string }{map[string]string{}}
	for name, t := range text {
		to, err := filepath.Abs(filepath.Join(r.dir, name))
		if err != nil {
			return err
		}
		from, _ := filepath.Abs(filepath.Join(s.dir, name))
		overlay.Replace[from] = to
		if err := os.WriteFile(to, []byte(t), 0o644); err != nil {
			return err
		}
	}
	if r.module != nil && r.module.Name != "election" {
		if err := watchSteps(r.dir, overlay.Replace); err != nil {
			return err
		}
	}
	b, err := json.Marshal(overlay)
	if err != nil {
		return err
	}
	r.overlay = filepath.Join(r.dir, "overlay.json")
	if err := os.WriteFile(r.overlay, b, 0o644); err != nil {
		return err
	}
	var hash string
	if r.program, hash, err = r.compile("bench/edits", "build"); err != nil {
		return err
	}
	r.dir = filepath.Join(r.dir, hash)
	return os.MkdirAll(r.dir, 0o755)
}

// compile makes a program of a package, or of its tests, with the edits.
func (r *run) compile(dir string, how ...string) (program, hash string, err error) {
	if program, err = filepath.Abs(filepath.Join(filepath.Dir(r.overlay), filepath.Base(dir))); err != nil {
		return "", "", err
	}
	cmd := exec.Command("go", slices.Concat(how, []string{"-trimpath", "-buildvcs=false", "-overlay", r.overlay, "-o", program, "./" + dir})...)
	cmd.Stderr = os.Stderr
	if err := cmd.Run(); err != nil {
		return "", "", err
	}
	b, err := os.ReadFile(program)
	return program, fmt.Sprintf("%x", sha256.Sum256(b))[:12], err
}

// do runs a job in a process with the edits, unless its result is cached.
func do[T any](r *run, name string, j job) (T, error) {
	return kept(r, name, func() (out T, err error) {
		in, _ := json.Marshal(j)
		cmd := exec.Command(r.program, "child")
		cmd.Stdin, cmd.Stderr = bytes.NewReader(in), os.Stderr
		cmd.Env = append(os.Environ(), "GOGC=500")
		b, err := cmd.Output()
		if err != nil {
			return out, fmt.Errorf("%s: %w", name, err)
		}
		err = json.Unmarshal(b, &out)
		if v, ok := any(&out).(*verdict); ok {
			v.Seconds = cpu(cmd)
		}
		return out, err
	})
}

// kept returns the cached result, or computes and caches it.
func kept[T any](r *run, name string, find func() (T, error)) (out T, err error) {
	file := filepath.Join(r.dir, strings.ReplaceAll(name, " ", "-")+".json")
	if b, err := os.ReadFile(file); err == nil && json.Valid(b) { // not cut short
		return out, json.Unmarshal(b, &out)
	}
	if out, err = find(); err != nil {
		return out, err
	}
	b, err := json.Marshal(out)
	return out, errors.Join(err, os.WriteFile(file, b, 0o644))
}

// each runs f for 0 to n-1, some at once.
func (r *run) each(n int, f func(int) error) error {
	errs := make([]error, n)
	var wg sync.WaitGroup
	free := make(chan bool, r.parallel)
	for i := range n {
		free <- true
		wg.Go(func() {
			errs[i] = f(i)
			<-free
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}

// The steps of a model with more than large states are compared under a share of the edits at a time,
// so that a run that is ended loses little.
const large, share = 400_000, 50

// clean explores the standing models without an edit in force.
func (r *run) clean() (map[string]*reach, error) {
	var jobs []job
	for _, m := range r.module.Models {
		n := len(r.edits)
		if m.Distinct > large && r.module.Name != "election" {
			n = share
		}
		for from := 0; from < len(r.edits) && !m.Deep; from += n {
			jobs = append(jobs, job{Module: r.module.Name, Whole: m.Name, After: from, Edits: from + n})
		}
	}
	results := make([]*reach, len(jobs))
	err := r.each(len(jobs), func(i int) (err error) {
		results[i], err = do[*reach](r, fmt.Sprint("model-", jobs[i].Whole, "-", jobs[i].After), jobs[i])
		return err
	})
	if err != nil {
		return nil, err
	}
	clean := map[string]*reach{}
	for _, found := range results {
		if found.Violated != "" { // then every edit would seem to be noticed
			return nil, fmt.Errorf("%s is violated without any edit: quorate check -model %s", found.Violated, found.Model)
		}
		if before := clean[found.Model]; before != nil {
			found.Differ, found.Called = slices.Concat(before.Differ, found.Differ), before.Called
		}
		clean[found.Model] = found
	}
	return clean, nil
}

// judge tries each edit in the models in which it changes a step, smallest first. If there is none, it uses the
// models that call the edit's function.
func (r *run) judge(clean map[string]*reach) ([]verdict, error) {
	verdicts, standing := make([]verdict, len(r.edits)), sorted(clean)
	slices.SortStableFunc(standing, func(a, b string) int { return cmp.Compare(clean[a].Distinct, clean[b].Distinct) })
	err := r.each(len(r.edits), func(i int) (err error) {
		var differ, call []string
		for _, name := range standing {
			if slices.Contains(clean[name].Differ, i+1) {
				differ = append(differ, name)
			} else if slices.Contains(clean[name].Called, i+1) {
				call = append(call, name)
			}
		}
		j := job{Module: r.module.Name, Edit: i + 1, Models: differ, Clean: clean}
		if len(differ) == 0 {
			j.Models = call
		}
		v, asked := verdict{By: byNothing}, r.module.Name == "election" || len(call) > 0
		if len(j.Models) > 0 || !asked {
			v, err = do[verdict](r, fmt.Sprint("edit-", i+1), j)
		}
		if v.By == byNothing && asked && len(differ) == 0 {
			v.By = byWalks
		}
		verdicts[i] = v
		return err
	})
	if err != nil || r.module.Name != "election" {
		return verdicts, err
	}
	return verdicts, r.walk(verdicts)
}

// walk reclassifies an apparently equivalent edit of KRaft if it changes a step in models too large to explore
// exhaustively.
func (r *run) walk(verdicts []verdict) error {
	if !slices.ContainsFunc(verdicts, func(v verdict) bool { return v.By == byWalks }) {
		return nil
	}
	differ := make([][]int, len(wide))
	err := r.each(len(wide), func(i int) error {
		found, err := do[reach](r, fmt.Sprint("walk-", i+1), job{Module: r.module.Name, Walk: i + 1, Edits: len(r.edits)})
		differ[i] = found.Differ
		return err
	})
	for _, n := range slices.Concat(differ...) {
		if v := &verdicts[n-1]; v.By == byWalks {
			v.By = byNothing
		}
	}
	return err
}
