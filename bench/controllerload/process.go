//go:build linux

package main

// This file starts the process of a controller.

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/impl/format"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/internal/shared/launch"
)

const clusterID = "4L6g3nShT-eMCtK--X86sw"

// program is a kind of controller. Its command takes the configuration file as a last argument.
type program struct {
	name    string
	command []string
}

func (o *options) programs() (all []program) {
	if o.kraftd != "" {
		all = append(all, program{"kraftd", []string{o.kraftd, "start", "-config"}})
	}
	if o.kafka != "" { // the collector of kafka-server-start.sh; logging only warnings favours Kafka
		all = append(all, program{"Kafka", []string{
			"java", "-Xmx" + o.heap, "-server", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20", "-XX:InitiatingHeapOccupancyPercent=35",
			"-Dlog4j2.level=WARN", "-cp", filepath.Join(o.kafka, "*"), "kafka.Kafka",
		}})
	}
	if o.flush > 0 {
		for i := range all {
			all[i].command = append(delayFlushes(o.flush), all[i].command...)
		}
	}
	return all
}

// delayFlushes returns the prefix of a command whose flushes take longer. With -D the command remains our child, so that
// it is the one to be measured and killed. With --seccomp-bpf, the other system calls of a thread do not stop, but only
// after its first traced one. So a call with which every thread begins is traced too: one of glibc, and one of Go.
func delayFlushes(d time.Duration) []string {
	return []string{
		"strace", "-D", "-f", "--seccomp-bpf", "-qq", "-o", os.DevNull, "-e", "signal=none", "-e", "trace=fsync,fdatasync,set_robust_list,sigaltstack",
		"-e", fmt.Sprint("inject=fsync,fdatasync:delay_exit=", d.Microseconds()),
	}
}

// controller is one controller, across restarts.
type controller struct {
	program   program
	id        int
	dir, addr string

	mu    sync.Mutex
	cmd   *launch.Process // nil while it is down; guarded by mu, as are the following fields
	spent time.Duration   // CPU time of the earlier processes
	peak  int             // highest memory of the earlier processes since resetPeak
}

// format writes the controller's configuration and formats its directory. It sets no limit, so that the defaults are
// measured.
func (p *controller) format(o *options, voters string) error {
	data := filepath.Join(p.dir, "data")
	plan, err := format.New(format.Options{
		Node: int32(p.id), Controller: true, StaticVoters: true, Dirs: []string{data}, ClusterID: clusterID, NewID: metaprops.NewDirectoryID,
	})
	if err == nil {
		err = plan.Run(fs.OS{}, func(format.Formatted) {})
	}
	if err != nil {
		return err
	}
	lines := append([]string{
		fmt.Sprint("node.id=", p.id), "process.roles=controller", "controller.listener.names=CONTROLLER", "listeners=CONTROLLER://" + p.addr,
		"controller.quorum.voters=" + voters, "log.dirs=" + data,
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS",
		fmt.Sprint("broker.session.timeout.ms=", o.session.Milliseconds()), fmt.Sprint("broker.heartbeat.interval.ms=", o.heartbeatInterval().Milliseconds()),
		"leader.imbalance.check.interval.seconds=86400", // the timer would fire in a different phase in each run
	}, strings.Fields(o.settings)...)
	return os.WriteFile(filepath.Join(p.dir, "properties"), []byte(strings.Join(lines, "\n")+"\n"), 0o600)
}

func (p *controller) start() error {
	command := exec.Command(p.program.command[0], append(slices.Clone(p.program.command[1:]), filepath.Join(p.dir, "properties"))...)
	cmd, err := launch.StartLogged(command, filepath.Join(p.dir, "output"))
	if err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cmd = cmd
	return nil
}

func (p *controller) kill() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.cmd != nil {
		p.spent, p.peak = p.usageLocked()
		p.cmd.Kill()
		p.cmd = nil
	}
}

// lastOutput returns the end of the controller's output.
func (p *controller) lastOutput() string {
	b, _ := os.ReadFile(filepath.Join(p.dir, "output")) // it may never have started
	return string(b[max(0, len(b)-1000):])
}

// procFile returns the name of a file about the running process.
func (p *controller) procFile(name string) string {
	return fmt.Sprintf("/proc/%d/%s", p.cmd.Process.Pid, name)
}

// usage returns the total CPU time, and the peak of resident memory since resetPeak in bytes.
func (p *controller) usage() (cpu time.Duration, peak int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.usageLocked()
}

func (p *controller) usageLocked() (cpu time.Duration, peak int) {
	if p.cmd == nil {
		return p.spent, p.peak
	}
	// field returns the nth number after a marker, or 0 if the process has exited.
	field := func(file, marker string, n int) int {
		text, _ := os.ReadFile(p.procFile(file))
		_, rest, _ := strings.Cut(string(text), marker)
		if fields := strings.Fields(rest); n < len(fields) {
			value, _ := strconv.Atoi(fields[n])
			return value
		}
		return 0
	}
	const userTime, systemTime, tick = 11, 12, 10 * time.Millisecond
	ticks := field("stat", ") ", userTime) + field("stat", ") ", systemTime)
	return p.spent + time.Duration(ticks)*tick, max(p.peak, field("status", "VmHWM:", 0)<<10)
}

func (p *controller) resetPeak() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.peak = 0
	if p.cmd != nil {
		os.WriteFile(p.procFile("clear_refs"), []byte("5"), 0) // without permission, the peak is that of the whole run
	}
}
