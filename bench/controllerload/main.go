//go:build linux

// Command controllerload puts the same work on kraftd and on Kafka's controller, and prints the cost of each phase.
// Its brokers are scripted: they have no data, but register, send heartbeats, time out and retry as Kafka's do.
//
//	go run ./bench/controllerload -kraftd bin/kraftd
//	go run ./bench/controllerload -kraftd bin/kraftd -kafka KAFKA/libs -brokers 200 -topics 1000 -partitions 1000
//	go run ./bench/controllerload -kraftd bin/kraftd -controllers 3 -rtt 30ms -phases create,isr
//	go run ./bench/controllerload -kraftd bin/kraftd -controllers 3 -failover
//	go run ./bench/controllerload -kraftd bin/kraftd -controllers 3 -flush 3ms -brokers 500 -follow -topics 5 -phases create,serial,isr
//
// It starts and stops the controllers itself, on loopback, and reads their CPU time and memory from Linux's /proc.
// phases.go has the workloads. The exit code is 1 if a phase fails or a healthy broker is fenced, and 2 for wrong
// flags.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"os/signal"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"time"
)

// options are the command's flags.
type options struct {
	kraftd, kafka, heap, settings string
	phases                        []string
	controllers, brokers          int
	topics, partitions            int
	acls, requests                int
	rtt, session, limit           time.Duration
	flush                         time.Duration
	failover, follow              bool
}

func parse(args []string, stderr io.Writer) (*options, error) {
	o, f := new(options), flag.NewFlagSet("controllerload", flag.ContinueOnError)
	f.SetOutput(stderr)
	f.StringVar(&o.kraftd, "kraftd", "", "measure this kraftd `program`")
	f.StringVar(&o.kafka, "kafka", "", "measure Kafka's controller from this `directory` of jars")
	f.StringVar(&o.heap, "heap", "4G", "Kafka's maximum heap")
	f.StringVar(&o.settings, "set", "", "more `settings` for the controllers, as key=value separated by spaces")
	names := f.String("phases", "create,isr,topics,acls,rolling,rack,outage,restart,delete", "the workloads to run, in order")
	f.IntVar(&o.controllers, "controllers", 1, "number of voters")
	f.IntVar(&o.brokers, "brokers", 30, "number of brokers, in three racks")
	f.IntVar(&o.topics, "topics", 30, "number of topics that the phase create makes")
	f.IntVar(&o.partitions, "partitions", 1000, "partitions of each of those topics, with three replicas")
	f.IntVar(&o.acls, "acls", 100_000, "number of ACLs")
	f.IntVar(&o.requests, "requests", 20, "small requests from each broker in the phases isr, topics and acls")
	f.DurationVar(&o.rtt, "rtt", 0, "round-trip time between the controllers")
	f.DurationVar(&o.flush, "flush", 0, "time added to each fsync and fdatasync of the controllers; needs strace 5.3 or later")
	f.DurationVar(&o.session, "session", 9*time.Second, "broker.session.timeout.ms; the brokers' timers scale with it")
	f.DurationVar(&o.limit, "limit", 5*time.Minute, "time limit of each step; one that reaches it ends that controller's run")
	f.BoolVar(&o.failover, "failover", false, "kill and restart the active controller in each step, after its first commit")
	f.BoolVar(&o.follow, "follow", false, "let each broker fetch the log, which costs this program much CPU time")
	if err := f.Parse(args); err != nil {
		return nil, err
	}
	o.phases = strings.Split(*names, ",")
	for _, name := range o.phases {
		if phases[name] == nil {
			return nil, fmt.Errorf("unknown phase %q: want %s", name, strings.Join(slices.Sorted(maps.Keys(phases)), ", "))
		}
	}
	switch {
	case f.NArg() > 0:
		return nil, fmt.Errorf("unexpected argument %q", f.Arg(0))
	case o.kraftd == "" && o.kafka == "":
		return nil, errors.New("nothing to measure: give -kraftd, -kafka or both")
	case o.flush < 0:
		return nil, errors.New("-flush must not be negative")
	case o.brokers < racks || o.controllers < 1 || o.partitions < 1 || o.partitions >= maxRecords || o.session <= 0:
		return nil, fmt.Errorf("want at least %d brokers, 1 controller, 1 to %d partitions and a positive session", racks, maxRecords-1)
	}
	return o, nil
}

func main() {
	debug.SetGCPercent(400) // leave the CPU to the controllers
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}

func run(ctx context.Context, args []string, stdout, stderr io.Writer) (code int) {
	o, err := parse(args, stderr)
	if errors.Is(err, flag.ErrHelp) {
		return 0
	} else if err != nil {
		fmt.Fprintln(stderr, "controllerload:", err)
		return 2
	}
	for _, p := range o.programs() {
		load, _ := os.ReadFile("/proc/loadavg") // only for the heading
		fmt.Fprintf(stdout, "\n%s: %d controllers %v apart, %v added to flushes, %d brokers, %d topics of %d partitions, load average %.5s\n\n%s",
			p.name, o.controllers, o.rtt, o.flush, o.brokers, o.topics, o.partitions, load, tableHeading)
		if err := runPhases(ctx, o, p, stdout); err != nil {
			fmt.Fprintf(stderr, "controllerload: %s: %v\n", p.name, err)
			code = 1
		}
	}
	return code
}

// runPhases measures one kind of controller.
func runPhases(ctx context.Context, o *options, p program, out io.Writer) error {
	c, err := newCluster(ctx, o, p, out)
	defer c.close()
	if err == nil {
		err = c.measure("start", c.start)
	}
	for i := 0; i < len(o.phases) && err == nil; i++ {
		err = phases[o.phases[i]](c)
	}
	if fenced := c.wronglyFenced.Load(); err == nil && fenced > 0 {
		return fmt.Errorf("healthy brokers were fenced %d times", fenced)
	}
	return err
}
