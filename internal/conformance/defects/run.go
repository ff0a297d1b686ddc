package defects

// This file builds the implementation with its defects, and runs the checks on each.

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/shared/planted"
)

// Options configures a run of the defects.
type Options struct {
	// Seeds is the last seed that is tried for a defect (default 200). More is the number of seeds that are tried
	// after the first finding, for the checks that have found nothing (default 10).
	Seeds, More int
	// FlushSeeds is the last seed that is tried for a flush (default 40).
	FlushSeeds int
	// Workers is the number of defects that are tried concurrently (default 1).
	Workers int
	// Walk also runs the model-based test for each defect of the replica.
	Walk bool
	// Timeout bounds each run (default 3 minutes).
	Timeout time.Duration
	// Build holds the test binaries. If nil, they are built for the call.
	Build *Build
}

func (o Options) withDefaults() Options {
	o.Seeds = cmp.Or(o.Seeds, 200)
	o.More = cmp.Or(o.More, 10)
	o.FlushSeeds = cmp.Or(o.FlushSeeds, 40)
	o.Workers = cmp.Or(o.Workers, 1)
	o.Timeout = cmp.Or(o.Timeout, 3*time.Minute)
	return o
}

// use calls do with Options.Build, or with a temporary build.
func (o Options) use(ctx context.Context, root string, flushes []FlushResult, list []planted.Fault, do func(*Build, Options) error) error {
	o = o.withDefaults()
	if o.Build != nil {
		return do(o.Build, o)
	}
	b, err := NewBuild(ctx, root, flushes, list, o)
	if err != nil {
		return err
	}
	defer b.Close()
	return do(b, o)
}

// judge is the package whose tests run simulator seeds.
const judge = "internal/conformance/defects/judge"

// startsJudge is like judge, for the starts of kraftd.
const startsJudge = "internal/simulation/programs"

// Build is a build of the module that contains all defects. Each defect is behind a switch that a process reads at
// startup.
type Build struct {
	root, dir string
	packages  []string
}

// NewBuild builds the tests that may detect the defects: those of the affected packages and of package judge. The
// caller must call Close.
func NewBuild(ctx context.Context, root string, flushes []FlushResult, list []planted.Fault, o Options) (_ *Build, err error) {
	faults, packages := prepare(list...), map[string]bool{judge: true, walker: o.Walk}
	for _, d := range list {
		packages[packageOf(&d)] = true
		packages[startsJudge] = packages[startsJudge] || d.Subject == ofBootstrap
	}
	for i := range flushes {
		f := &flushes[i]
		omitted, err := f.omitted(root)
		if err != nil {
			return nil, err
		}
		faults = append(faults, omitted)
		packages[path.Dir(f.File)] = packages[path.Dir(f.File)] || f.Tests != ""
	}
	all, err := planted.Switched(root, faults...)
	if err != nil {
		return nil, err
	}
	if err := planted.Apply(all, root, blind); err != nil {
		return nil, err
	}
	b := &Build{root: root}
	if b.dir, err = os.MkdirTemp("", "defects-"); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			b.Close()
		}
	}()
	overlayFile, err := all.Write(root, b.dir)
	if err != nil {
		return nil, err
	}
	args := []string{"test", "-c", "-vet=off", "-ldflags=-w", "-overlay", overlayFile, "-o", b.dir + string(filepath.Separator)}
	for pkg, wanted := range packages {
		if wanted {
			b.packages = append(b.packages, pkg)
			args = append(args, "./"+pkg)
		}
	}
	slices.Sort(b.packages)
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir = root
	if out, err := cmd.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("build: %w\n%s", err, out)
	}
	return b, nil
}

// Close removes the binaries.
func (b *Build) Close() error { return os.RemoveAll(b.dir) }

// mutant is a build with at most one defect enabled.
type mutant struct {
	*Build
	defect  string
	out     string // output directory
	timeout time.Duration
}

// with calls do with one defect enabled.
func (b *Build) with(defect string, o Options, do func(*mutant) error) error {
	out, err := os.MkdirTemp(b.dir, "run-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(out)
	return do(&mutant{Build: b, defect: defect, out: out, timeout: o.Timeout})
}

// run runs a package's test binary in the package's directory. It returns an error only if the test could not be
// run, not if the test failed.
func (m *mutant) run(ctx context.Context, pkg string, args ...string) (out string, passed, ended bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, m.timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, filepath.Join(m.dir, path.Base(pkg)+".test"), args...)
	cmd.Dir = filepath.Join(m.root, filepath.FromSlash(pkg))
	cmd.Env = append([]string{"GOGC=400"}, os.Environ()...) // saves a third of the time; the environment can override it
	cmd.Env = append(cmd.Env, planted.Switch+"="+m.defect)
	cmd.Env = append(cmd.Env, "TESTLEVEL=merge") // the quick level skips crash sweeps and most of the walk
	cmd.WaitDelay = time.Second
	text, err := cmd.CombinedOutput()
	var failed *exec.ExitError
	switch {
	case err == nil:
		return string(text), true, true, nil
	case ctx.Err() != nil:
		return string(text), false, false, nil
	case errors.As(err, &failed):
		return string(text), false, true, nil
	}
	return "", false, false, err
}

// The tests that run seeds, for replicas and for controllers.
const (
	replicaSeeds    = "TestSeeds"
	controllerSeeds = "TestBootstrapSeeds"
)

// seeds runs a simulator through a test of package judge.
func (m *mutant) seeds(ctx context.Context, test string, seeds, more int) (*Report, error) {
	name := filepath.Join(m.out, "report.json")
	pkg := judge
	if test == controllerSeeds {
		pkg = startsJudge
	}
	out, passed, ended, err := m.run(ctx, pkg, "-test.run", "^"+test+"$", "-judge.seeds", fmt.Sprint(seeds), "-judge.more", fmt.Sprint(more), "-judge.out", name)
	if err != nil {
		return nil, err
	}
	var r Report
	text, err := os.ReadFile(name)
	if err == nil {
		if err := json.Unmarshal(text, &r); err != nil {
			return nil, err
		}
	}
	if ended && !passed {
		return nil, fmt.Errorf("the checks in package judge failed to run:\n%s", out)
	}
	if !ended {
		r.Seeds++
		r.Note(Simulation, r.Seeds, fmt.Sprintf("timed out after %v", m.timeout))
	}
	return &r, nil
}

var failure = regexp.MustCompile(`--- FAIL: (\w+)`)

// test runs tests until one fails, and records the failed test in r.
func (m *mutant) test(ctx context.Context, r *Report, pkg, pattern string, flags ...string) error {
	out, passed, ended, err := m.run(ctx, pkg, append([]string{"-test.failfast", "-test.short", "-test.run", pattern}, flags...)...)
	switch f := failure.FindStringSubmatch(out); {
	case err != nil || passed:
		return err
	case !ended:
		r.Note(Tests, 0, fmt.Sprintf("timed out after %v", m.timeout))
	case f != nil:
		r.Note(Tests, 0, f[1])
	default:
		return fmt.Errorf("%s: the test binary failed without naming a failed test:\n%s", pkg, out)
	}
	return nil
}

// walker is the package whose test walks along the state graphs of models.
const walker = "internal/conformance/modelbased"

var difference = regexp.MustCompile(`model (\S+): (.*)`)

// walk records the findings of the model-based walk.
func (m *mutant) walk(ctx context.Context, r *Report) error {
	out, passed, ended, err := m.run(ctx, walker, "-test.failfast", "-test.run", "^(TestWalk|TestRandomPaths)$")
	if err != nil || passed {
		return err
	}
	what := "fewer steps are taken"
	if f := difference.FindStringSubmatch(out); f != nil {
		what = f[1] + ": " + f[2]
	} else if !ended {
		what = fmt.Sprintf("timed out after %v", m.timeout)
	}
	r.Note(Walk, 0, what)
	return nil
}

// CoreResult is the result for one defect of the core.
type CoreResult struct {
	*planted.Fault
	Report
	// Error is the reason why the defect could not be tested.
	Error error
}

// First returns the finding with the lowest seed. For equal seeds the order is simulation, trace, history. Unit
// tests have no seed.
func (r *Report) First() *Finding {
	var first *Finding
	for i := range r.Found {
		if f := &r.Found[i]; f.Seed > 0 && (first == nil || f.Seed < first.Seed) {
			first = f
		}
	}
	return cmp.Or(first, r.By(Tests), r.By(Walk))
}

// RunCore tests defects of the core. If done is not nil, it is called after each defect.
func RunCore(ctx context.Context, root string, list []planted.Fault, o Options, done func(*CoreResult)) []CoreResult {
	results := make([]CoreResult, len(list))
	err := o.use(ctx, root, nil, list, func(b *Build, o Options) error {
		each(o.Workers, len(list), func(i int) {
			r := &results[i]
			r.Fault = &list[i]
			r.Error = b.with(r.Name, o, func(m *mutant) error { return r.run(ctx, m, o) })
		}, func(i int) {
			if done != nil {
				done(&results[i])
			}
		})
		return nil
	})
	for i := range results {
		if err != nil {
			results[i] = CoreResult{Fault: &list[i], Error: err}
		}
	}
	return results
}

func (r *CoreResult) run(ctx context.Context, m *mutant, o Options) error {
	if r.Missed == "" {
		test := replicaSeeds
		if r.Subject == ofBootstrap {
			test = controllerSeeds
		}
		report, err := m.seeds(ctx, test, o.Seeds, o.More)
		if err != nil {
			return err
		}
		r.Report = *report
	}
	// The tests of whole clusters take most of the time, so they run only if no other test fails.
	const clusters = "^TestCluster"
	err := m.test(ctx, &r.Report, packageOf(r.Fault), ".", "-test.skip", clusters)
	if err == nil && r.By(Tests) == nil {
		err = m.test(ctx, &r.Report, packageOf(r.Fault), clusters)
	}
	if err != nil || !o.Walk || packageOf(r.Fault) != "impl/core" {
		return err
	}
	return m.walk(ctx, &r.Report)
}

// each calls do for 0 to n-1 on several workers, and calls done after each call. The calls of done are serialized.
func each(workers, n int, do, done func(int)) {
	next := make(chan int)
	var wg sync.WaitGroup
	var mu sync.Mutex
	for range workers {
		wg.Go(func() {
			for i := range next {
				do(i)
				mu.Lock()
				done(i)
				mu.Unlock()
			}
		})
	}
	for i := range n {
		next <- i
	}
	close(next)
	wg.Wait()
}

// Clean runs the same checks without a defect. Any finding is then a false positive.
func Clean(ctx context.Context, root string, seeds int, o Options) (*Report, error) {
	var report *Report
	err := o.use(ctx, root, nil, nil, func(b *Build, o Options) error {
		return b.with("", o, func(m *mutant) (err error) {
			report, err = m.seeds(ctx, replicaSeeds, seeds, 0)
			return err
		})
	})
	return report, err
}

// CleanTests runs the tests of the affected packages and of package judge without a defect.
func CleanTests(ctx context.Context, root string, o Options) (*Report, error) {
	patterns := map[string]string{judge: "^$", startsJudge: "^" + controllerSeeds + "$"}
	for _, f := range Flushes {
		if f.Machine != "" {
			patterns[judge] += "|^" + f.Machine + "$"
		}
		if f.Tests != "" {
			file, _, _ := strings.Cut(f.Site, ":")
			pkg := path.Dir(file)
			patterns[pkg] = strings.TrimPrefix(patterns[pkg]+"|"+f.Tests, "|")
		}
	}
	for _, d := range Core {
		patterns[packageOf(&d)] = "."
	}
	report := &Report{}
	return report, o.use(ctx, root, nil, Core, func(b *Build, o Options) error {
		errs, found := make([]error, len(b.packages)), make([]Report, len(b.packages))
		each(o.Workers, len(b.packages), func(i int) {
			if pattern := patterns[b.packages[i]]; pattern != "" {
				errs[i] = b.with("", o, func(m *mutant) error { return m.test(ctx, &found[i], b.packages[i], pattern) })
			}
		}, func(i int) {
			if f := found[i].By(Tests); f != nil {
				report.Note(f.By, 0, b.packages[i]+" "+f.What)
			}
		})
		return errors.Join(errs...)
	})
}
