// Command peers benchmarks several model checkers on the same small protocols: quorate, Spin, rumur, Stateright,
// and TLC if its jar is given. The checkers run one at a time, and must all count the same states and steps. The
// command prints their times and memory use.
//
//	go run ./bench/peers -quick
//	go run ./bench/peers -jar tla2tools.jar -n 5
//	go run ./bench/peers -models elect3_4 -checkers 'quorate,Spin BFS,Spin DFS'
//
// Stateright runs its own two-phase commit example. Install it with: cargo install stateright --example 2pc
//
// The exit code is 1 if the counts differ, and 2 if the benchmark cannot run. Checkers that are not installed are
// listed and skipped.
package main

import (
	"context"
	"embed"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/bench/internal/peer"
)

//go:embed Elect.tla TwoPhase.tla
var modules embed.FS

// slow lists the combinations of checker and model that take minutes. They run only with -slow.
var slow = []string{"TLC 2pc9", "TLC elect3_4", "rumur 2pc9"}

func main() {
	jar := flag.String("jar", os.Getenv("TLA2TOOLS"), "tla2tools.jar; default: TLA2TOOLS")
	java := flag.String("java", "java", "the java command")
	heap := flag.String("heap", "4g", "maximum heap size of TLC")
	command := flag.String("quorate", "bin/quorate", "path of the quorate command")
	out := flag.String("out", "out/peers", "directory for generated inputs and programs")
	names := flag.String("models", "", "models, separated by commas; default: all")
	only := flag.String("checkers", "", "checkers, separated by commas; default: all")
	quick := flag.Bool("quick", false, "run only the two small models")
	all := flag.Bool("slow", false, "also run the combinations that take minutes: "+strings.Join(slow, ", "))
	times := flag.Int("n", 3, "number of runs of each checker; the median is reported")
	timeout := flag.Duration("timeout", 20*time.Minute, "time limit of one run")
	get := flag.Bool("install", false, "install missing spin, rumur and gcc with apt-get, using sudo unless run as root")
	flag.Parse()
	if flag.NArg() > 0 {
		fatal("unexpected argument %q", flag.Arg(0))
	}
	if *times < 1 {
		fatal("-n %d: at least 1", *times)
	}
	var err error
	tlc := peer.TLC{Java: *java, Heap: *heap}
	if *jar != "" {
		if tlc.Jar, err = filepath.Abs(*jar); err == nil {
			_, err = os.Stat(tlc.Jar)
		}
		if err != nil {
			fatal("%v", err)
		}
	}
	dir, err := filepath.Abs(*out)
	if err != nil {
		fatal("%v", err)
	}
	chosen := chooseModels(*names, *quick)
	if *get {
		install("spin", "rumur", "gcc")
	}
	run := available(checkers(*command, tlc), *only)
	if *jar == "" {
		fmt.Println("TLC: SKIPPED: no jar (set TLA2TOOLS; see docs/tla/README.md)")
	}
	same := true
	for _, m := range chosen {
		rows, err := measure(run, m, filepath.Join(dir, m.name), *times, *timeout, *all)
		if err != nil {
			fatal("%s: %v", m.name, err)
		}
		same = report(m, rows) && same
	}
	if !same {
		fmt.Println("\nDIFFERENT: the checkers report different counts")
		os.Exit(1)
	}
}

func fatal(format string, args ...any) {
	fmt.Fprintf(os.Stderr, "peers: "+format+"\n", args...)
	os.Exit(2)
}

func chooseModels(names string, quick bool) []*model {
	var chosen []*model
	for i := range models {
		m := &models[i]
		if names == "" && (!quick || m.distinct < 1_000_000) || slices.Contains(strings.Split(names, ","), m.name) {
			chosen = append(chosen, m)
		}
	}
	if names != "" && len(chosen) != len(strings.Split(names, ",")) {
		fatal("-models %s: the list contains an unknown model", names)
	}
	return chosen
}

// available returns the selected checkers that are installed, and prints a line for each missing checker.
func available(all []contender, only string) []contender {
	var run []contender
	if only != "" {
		for name := range strings.SplitSeq(only, ",") {
			if !slices.ContainsFunc(all, func(c contender) bool { return c.name == name }) {
				var known []string
				for _, c := range all {
					known = append(known, c.name)
				}
				fatal("unknown checker %q: want one of %s", name, strings.Join(slices.Compact(known), ", "))
			}
		}
	}
	for _, c := range all {
		if only != "" && !slices.Contains(strings.Split(only, ","), c.name) {
			continue
		}
		missing := slices.DeleteFunc(slices.Clone(c.needs), func(name string) bool {
			_, err := exec.LookPath(name)
			return err == nil
		})
		switch {
		case len(missing) == 0:
			run = append(run, c)
		case c.name == quorate:
			fatal("%s not found: run make build", c.needs[0])
		case c.name == stateright().name:
			fmt.Printf("%s, %d workers: SKIPPED: no %s (run cargo install stateright --example 2pc)\n", c.name, c.workers, missing[0])
		default:
			fmt.Printf("%s, %d workers: SKIPPED: no %s (-install installs spin, rumur and gcc)\n", c.name, c.workers, strings.Join(missing, ", "))
		}
	}
	return run
}

// install installs missing commands with apt-get, if it is available and permitted.
func install(commands ...string) {
	var missing []string
	for _, name := range commands {
		if _, err := exec.LookPath(name); err != nil {
			missing = append(missing, name)
		}
	}
	if len(missing) == 0 {
		return
	}
	apt := []string{"apt-get"}
	if os.Geteuid() != 0 {
		apt = []string{"sudo", "-n", "apt-get"}
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	err := peer.Must(ctx, "", apt[0], append(apt[1:], "update", "-q")...)
	if err == nil {
		err = peer.Must(ctx, "", apt[0], append(append(apt[1:], "install", "-qy", "--no-install-recommends"), missing...)...)
	}
	if err != nil {
		first, _, _ := strings.Cut(err.Error(), "\n")
		fmt.Printf("could not install %s: %s\n", strings.Join(missing, ", "), first)
	}
}

// row holds all runs of one checker on one model.
type row struct {
	checker  *contender
	outcomes []*outcome
	// base is the checker's peak memory on a tiny model.
	base int64
}

// tiny is a model with very few states, to measure a checker's startup cost.
var tiny = &model{name: "2pc3", module: "TwoPhase", n: 3, distinct: 288, steps: 1_145}

// measure runs the checkers on a model in alternation, so that background load affects them equally.
func measure(run []contender, m *model, dir string, times int, timeout time.Duration, all bool) ([]row, error) {
	ctx := context.Background()
	var rows []row
	folder := func(i int, m *model) string { return filepath.Join(dir, m.name+"-"+fmt.Sprint(i)) }
	for i := range run {
		c := &run[i]
		if c.module != "" && c.module != m.module {
			continue
		}
		if !all && slices.Contains(slow, c.name+" "+m.name) {
			fmt.Printf("%s, %d workers, %s: SKIPPED: takes minutes, -slow runs it\n", c.name, c.workers, m.name)
			continue
		}
		r := row{checker: c}
		for _, built := range []*model{tiny, m} {
			if err := peer.Clear(folder(len(rows), built)); err != nil {
				return nil, err
			}
			if err := c.build(ctx, folder(len(rows), built), built); err != nil {
				return nil, err
			}
		}
		o, err := c.run(ctx, folder(len(rows), tiny), tiny)
		if err != nil {
			return nil, err
		}
		r.base = o.run.PeakRSS
		rows = append(rows, r)
	}
	for range times {
		for i := range rows {
			limited, cancel := context.WithTimeout(ctx, timeout)
			o, err := rows[i].checker.run(limited, folder(i, m), m)
			cancel()
			if err != nil {
				return nil, err
			}
			rows[i].outcomes = append(rows[i].outcomes, o)
		}
	}
	return rows, nil
}

func (r *row) median(of func(*outcome) float64) float64 {
	var all []float64
	for _, o := range r.outcomes {
		all = append(all, of(o))
	}
	slices.Sort(all)
	n := len(all)
	return (all[(n-1)/2] + all[n/2]) / 2
}

// report prints the rows of a model and reports whether all counts are as expected. Times are compared with
// quorate's time for the same number of workers.
func report(m *model, rows []row) bool {
	seconds := func(o *outcome) float64 { return o.run.Seconds }
	cpu := func(o *outcome) float64 { return o.run.CPU }
	fmt.Printf("\n| %s | workers | distinct | steps | s | CPU s | M steps/s | peak MB | B/state | time vs. quorate | CPU vs. quorate |\n", m.name)
	fmt.Println("|---|---:|---:|---:|---:|---:|---:|---:|---:|---:|---:|")
	same := true
	for i := range rows {
		r := &rows[i]
		s, c := r.median(seconds), r.median(cpu)
		peak := r.median(func(o *outcome) float64 { return float64(o.run.PeakRSS) })
		ratio, ratioCPU := "", ""
		for k := range rows {
			if o := &rows[k]; o.checker.name == quorate && o.checker.workers == r.checker.workers {
				ratio = fmt.Sprintf("%.2f", s/o.median(seconds))
				ratioCPU = fmt.Sprintf("%.2f", c/o.median(cpu))
			}
		}
		o := r.outcomes[0]
		fmt.Printf("| %s | %d | %d | %d | %.2f | %.2f | %.2f | %.0f | %.0f | %s | %s |\n", r.checker.name, r.checker.workers, o.distinct, o.steps,
			s, c, float64(o.steps)/s/1e6, peak/1e6, max(0, peak-float64(r.base))/float64(o.distinct), ratio, ratioCPU)
		for _, o := range r.outcomes {
			if o.distinct != m.distinct || max(o.steps, m.steps)-min(o.steps, m.steps) > o.within {
				fmt.Printf("%s: %d states, %d steps; expected %d and %d\n", r.checker.name, o.distinct, o.steps, m.distinct, m.steps)
				same = false
			}
		}
	}
	return same
}
