//go:build interop

package interop

// This file scores the doctor on clusters that were broken in known ways. One test records their files, which takes
// long, and the other scores the doctor on them.

import (
	"encoding/json"
	"flag"
	"fmt"
	"hash/fnv"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/internal/shared/launch"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

var (
	doctorDir   = flag.String("doctor.dir", "", "directory for the runs of TestDoctorRecord and TestDoctorScore; empty skips both")
	doctorKafka = flag.Bool("doctor.kafka", false, "record Kafka's controllers instead of kraftd")
	doctorSeed  = flag.Int("doctor.seed", 1, "seed of the first run of each scenario")
	doctorRuns  = flag.Int("doctor.runs", 5, "runs of each scenario")
)

// TestDoctorRecord breaks real clusters in known ways and saves the files that an operator would collect. It skips
// existing runs, so an interrupted campaign can be resumed.
func TestDoctorRecord(t *testing.T) {
	testlevel.RequireUnlessSet(t, testlevel.Release, "doctor.dir")
	if *doctorDir == "" {
		t.Skip("needs -doctor.dir")
	}
	program := "kraftd"
	if *doctorKafka {
		program = "kafka-" + kafka.version
	}
	for seed := *doctorSeed; seed < *doctorSeed+*doctorRuns; seed++ {
		for _, name := range slices.Sorted(maps.Keys(scenarios)) {
			dir := filepath.Join(*doctorDir, program, fmt.Sprintf("%s.%d", name, seed))
			if _, err := os.Stat(filepath.Join(dir, "complete")); err == nil {
				continue
			}
			t.Run(filepath.Base(dir), func(t *testing.T) {
				t.Parallel()
				require.NoError(t, os.RemoveAll(dir))
				h := fnv.New64()
				h.Write([]byte(program + name))
				r := &incident{T: t, Rand: rand.New(rand.NewPCG(uint64(seed), h.Sum64())), dir: dir, seed: seed, java: *doctorKafka}
				for _, sub := range []string{"files", "console"} {
					require.NoError(t, os.MkdirAll(filepath.Join(dir, sub), 0o755))
				}
				scenarios[name](r)
				r.freeze()
				require.NoError(t, os.WriteFile(filepath.Join(dir, "complete"), nil, 0o644))
			})
		}
	}
}

// TestDoctorScore gives each recorded run to quorate doctor, once for each log layout, and prints
// how often it names the cause: from the logs alone, and with configurations and data directories.
func TestDoctorScore(t *testing.T) {
	testlevel.RequireUnlessSet(t, testlevel.Release, "doctor.dir")
	if *doctorDir == "" {
		t.Skip("needs -doctor.dir")
	}
	program, err := quorate()
	require.NoError(t, err)
	type score struct{ runs, right, wrong, none int }
	scores := map[[3]string]score{}
	runs, err := filepath.Glob(filepath.Join(*doctorDir, "*", "*", "complete"))
	require.NoError(t, err)
	require.NotEmpty(t, runs)
	for _, run := range runs {
		run = filepath.Dir(run)
		scenario, _, _ := strings.Cut(filepath.Base(run), ".")
		layouts, _ := filepath.Glob(filepath.Join(run, "layout-*"))
		if len(layouts) == 0 {
			layouts = []string{filepath.Join(run, "console")}
		}
		for i, layout := range layouts {
			logs := slices.Compact([]string{layout, filepath.Join(run, "console")})
			for input, paths := range map[string][]string{"logs": logs, "all": append([]string{filepath.Join(run, "files")}, logs...)} {
				out, _ := exec.Command(program, append([]string{"doctor", "-json"}, paths...)...).Output() // the exit code repeats the verdict
				var report struct {
					Verdict  string
					Findings []struct{ Cause string }
				}
				require.NoError(t, json.Unmarshal(out, &report), run)
				var s score
				switch healthy := scenario == "healthy" || scenario == "rolling-restart"; {
				case healthy && report.Verdict == "healthy", len(report.Findings) > 0 && report.Findings[0].Cause == scenario:
					s.right++
				case len(report.Findings) == 0 && report.Verdict != "healthy":
					s.none++
				default:
					s.wrong++
					assert.False(t, healthy, "%s: a cause is named for a healthy run", layout)
				}
				if s.right == 0 {
					t.Logf("%s (%s): %s %v", layout, input, report.Verdict, report.Findings)
				}
				for _, row := range []string{scenario, "total"} {
					key := [3]string{row, filepath.Base(filepath.Dir(run)), input}
					old := scores[key]
					scores[key] = score{old.runs + 1 - min(i, 1), old.right + s.right, old.wrong + s.wrong, old.none + s.none}
				}
			}
		}
	}
	programs, err := os.ReadDir(*doctorDir)
	require.NoError(t, err)
	programs = slices.DeleteFunc(programs, func(p os.DirEntry) bool { return !p.IsDir() })
	for _, input := range []string{"all", "logs"} {
		w := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
		fmt.Fprintf(w, "\ninput: %s; right/wrong/none (runs)", input)
		for _, p := range programs {
			fmt.Fprintf(w, "\t%s", p.Name())
		}
		for _, row := range append(slices.Sorted(maps.Keys(scenarios)), "total") {
			fmt.Fprintf(w, "\n%s", row)
			for _, p := range programs {
				s := scores[[3]string{row, p.Name(), input}]
				fmt.Fprintf(w, "\t%d/%d/%d (%d)", s.right, s.wrong, s.none, s.runs)
				if row == "total" && input == "all" {
					assert.GreaterOrEqual(t, 100*s.right, 95*(s.right+s.wrong+s.none), p.Name())
				}
			}
		}
		fmt.Fprintln(w)
		require.NoError(t, w.Flush())
	}
}

// incident is one run of a scenario. Its directory gets files/ (configurations and data), console/
// (standard output and error) and, from Kafka, a directory for each log layout.
type incident struct {
	*testing.T
	*rand.Rand
	dir  string
	seed int
	java bool // whether the controllers run Kafka
	// console, if not nil, makes Kafka log to its console only, and holds more flags for its JVM.
	console []string
	members []*member
}

const incidentCluster = "4L6g3nShT-eMCtK--X86sw"

// static returns the unformatted members of a static quorum, in random order.
func (r *incident) static(n int) []*member {
	members := cluster(r.T, n)
	for _, m := range members {
		m.logs = filepath.Join(r.dir, "files")
		m.dir = filepath.Join(m.logs, fmt.Sprintf("data%d", m.id))
	}
	r.Shuffle(n, func(i, j int) { members[i], members[j] = members[j], members[i] })
	r.members = append(r.members, members...)
	return members
}

// dynamic is like static for a dynamic quorum. It also returns the value of -initial-controllers.
func (r *incident) dynamic(n int) ([]*member, string) {
	members := r.static(n)
	var initial, addrs []string
	for _, m := range members {
		addrs = append(addrs, m.addr)
		initial = append(initial, fmt.Sprintf("%d@%s:%s", m.id, m.addr, strings.TrimSpace(kraftdRun(r.T, "random-uuid"))))
	}
	for _, m := range members {
		m.settings["controller.quorum.voters"] = ""
		m.settings["controller.quorum.bootstrap.servers"] = strings.Join(addrs, ",")
		m.settings["advertised.listeners"] = "CONTROLLER://" + m.addr
	}
	return members, strings.Join(initial, ",")
}

// format formats members at a metadata.version that all tested releases support.
func (r *incident) format(members []*member, args ...string) {
	for _, m := range members {
		kraftdRun(r.T, append([]string{"format", "-config", m.config(r.T), "-cluster-id", incidentCluster, "-release-version", "3.9"}, args...)...)
	}
}

// broker returns a formatted broker. name distinguishes two brokers with the same id.
func (r *incident) broker(id int, name string, controllers []*member) *member {
	m := &member{id: id, addr: loopback.Addr(r.T), logs: filepath.Join(r.dir, "files", name), voters: votersOf(controllers)}
	m.release = kafka
	m.dir = filepath.Join(m.logs, "data")
	m.settings = map[string]string{
		"process.roles": "broker", "listeners": "PLAINTEXT://" + m.addr, "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
		"num.network.threads": "1", "num.io.threads": "2", "log.cleaner.dedupe.buffer.size": "4194304", "initial.broker.registration.timeout.ms": "25000",
	}
	require.NoError(r, os.MkdirAll(m.dir, 0o755))
	require.NoError(r, os.WriteFile(filepath.Join(m.dir, "meta.properties"), fmt.Appendf(nil, "version=1\nnode.id=%d\ncluster.id=%s\n", id, incidentCluster), 0o644))
	r.members = append(r.members, m)
	return m
}

func (r *incident) name(m *member) string {
	if hasOwnDirectory := m.logs != filepath.Join(r.dir, "files"); hasOwnDirectory { // see broker
		return filepath.Base(m.logs)
	}
	return fmt.Sprintf("node%d", m.id)
}

// launch starts a member, under the wrapper command if one is given.
func (r *incident) launch(m *member, wrapper ...string) {
	args := []string{kraftd, "start", "-log-format", []string{"text", "json"}[r.seed%2], "-config", m.config(r.T)}
	if m.java = r.java || m.settings["process.roles"] == "broker"; m.java {
		settings, err := filepath.Abs(map[bool]string{true: "testdata/log4j2-layouts.properties", false: "testdata/log4j2-console.properties"}[r.console == nil])
		require.NoError(r, err)
		jars := slices.DeleteFunc(slices.Clone(kafka.jars), func(jar string) bool { return strings.Contains(jar, "slf4j-reload4j") })
		flags := javaFlags
		if len(jars) == len(kafka.jars) {
			flags = slices.Concat(flags, kafka.cachedClasses)
		}
		args = slices.Concat([]string{kafka.java}, flags, r.console, []string{
			"-Dlog4j2.configurationFile=" + settings, "-Ddoctor.dir=" + r.dir, "-Ddoctor.name=" + r.name(m), "-cp", strings.Join(jars, ":"), kafkaServer, m.config(r.T),
		})
	}
	args = append(wrapper, args...)
	m.listened = r.listened(m)
	p, err := launch.StartLogged(exec.Command(args[0], args[1:]...), filepath.Join(r.dir, "console", r.name(m)+".out"))
	require.NoError(r, err)
	r.Cleanup(p.Kill)
	m.process = p
	m.starts++
}

// logged returns the number of occurrences of text in a member's log.
func (r *incident) logged(m *member, text string) int {
	name := filepath.Join(r.dir, "console", r.name(m)+".out")
	if m.java && r.console == nil {
		name = filepath.Join(r.dir, "layout-kafka", r.name(m)+".log")
	}
	b, _ := os.ReadFile(name) // the file may not exist yet
	return strings.Count(string(b), text)
}

// listened counts the lines with which a member has reported a listener. A start can add several.
func (r *incident) listened(m *member) int {
	if m.java {
		return r.logged(m, "Awaiting socket connections on")
	}
	return r.logged(m, " serves ")
}

// run starts the members at short intervals, and waits until each one serves or has exited.
func (r *incident) run(members ...*member) {
	for _, m := range members {
		r.launch(m)
		time.Sleep(time.Duration(r.IntN(1200)) * time.Millisecond)
	}
	r.await(members...)
}

func (r *incident) await(members ...*member) {
	for _, m := range members {
		eventually(r.T, r.name(m)+" serves or ends", func() bool { return !m.process.Running() || r.listened(m) > m.listened })
	}
}

// linger lets the cluster run for about the given number of seconds, or until all members have exited.
func (r *incident) linger(seconds int) {
	for end := time.Now().Add(time.Duration(seconds*1000+r.IntN(2000)) * time.Millisecond); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		if !slices.ContainsFunc(r.members, func(m *member) bool { return m.process != nil && m.process.Running() }) {
			return
		}
	}
}

// freeze stops all members at the same instant, so that their logs look as if they had been copied at that moment.
func (r *incident) freeze() {
	for _, signal := range []syscall.Signal{syscall.SIGSTOP, syscall.SIGKILL} {
		for _, m := range r.members {
			if m.process != nil {
				m.process.Process.Signal(signal)
			}
		}
	}
	for _, m := range r.members {
		if m.process != nil {
			m.process.Wait()
		}
	}
}

// history uses kraftd to write some records to the logs of formatted members. It leaves no process log behind.
func (r *incident) history(members ...*member) {
	for _, m := range members {
		m.startKraftd(r.T)
	}
	leader, _ := awaitLeader(r.T, members)
	leader.setConfigs(r.T, 20+r.IntN(20))
	for _, m := range members {
		stop(r.T, m.process)
		m.starts = 0
	}
}
