package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/internal/shared/launch"
)

// java runs Kafka.
type java struct{ program, classpath string }

func findJava() (*java, error) {
	program, err := exec.LookPath("java")
	if err != nil {
		return nil, errors.New("java is not installed")
	}
	places := []string{filepath.Join(os.Getenv("KAFKA_HOME"), "libs", "kafka_*.jar")}
	if cache, err := os.UserCacheDir(); err == nil {
		places = append(places, filepath.Join(cache, "quorate", "interop", "*", "kafka_*[0-9].jar")) // not the jar of tests
	}
	for _, place := range places {
		if jars, _ := filepath.Glob(place); len(jars) > 0 {
			return &java{program, filepath.Join(filepath.Dir(jars[len(jars)-1]), "*")}, nil
		}
	}
	return nil, errors.New("the Kafka jars were not found: set KAFKA_HOME, or run make interop")
}

// cluster holds the controllers, followed by the brokers.
type cluster struct{ nodes []*process }

const controllers, brokers = 0, nodes

func (c *cluster) addrs(from int) (all []string) {
	for _, p := range c.nodes[from : from+nodes] {
		all = append(all, p.addr)
	}
	return all
}

// newCluster formats a cluster.
func newCluster(kraftd, dir string, java *java) (*cluster, error) {
	if err := errors.Join(os.RemoveAll(dir), os.MkdirAll(dir, 0o755)); err != nil {
		return nil, err
	}
	c := new(cluster)
	var voters []string
	for i := range 2 * nodes {
		addr, _, err := loopback.Hold() // the port stays reserved until the program exits
		if err != nil {
			return nil, err
		}
		c.nodes = append(c.nodes, &process{id: i + 1, addr: addr})
		if i < nodes {
			voters = append(voters, fmt.Sprintf("%d@%s", i+1, addr))
		}
	}
	for i, p := range c.nodes {
		p.log = filepath.Join(dir, fmt.Sprintf("node%d.log", p.id))
		file := filepath.Join(dir, fmt.Sprintf("node%d.properties", p.id))
		text := fmt.Sprintf("node.id=%d\ncontroller.listener.names=CONTROLLER\ncontroller.quorum.voters=%s\nlog.dirs=%s\n", p.id, join(voters), filepath.Join(dir, fmt.Sprintf("data%d", p.id)))
		if i < nodes {
			text += "process.roles=controller\nlisteners=CONTROLLER://" + p.addr + "\n"
			p.args = []string{kraftd, "start", "-config", file}
		} else {
			text += "process.roles=broker\nlisteners=PLAINTEXT://" + p.addr + "\noffsets.topic.num.partitions=3\ngroup.initial.rebalance.delay.ms=0\n"
			p.args = []string{java.program, "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", java.classpath, "kafka.Kafka", file}
		}
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			return nil, err
		}
		if out, err := exec.Command(kraftd, "format", "-config", file, "-cluster-id", "demo").CombinedOutput(); err != nil {
			return nil, fmt.Errorf("format node %d: %w: %s", p.id, err, strings.TrimSpace(string(out)))
		}
	}
	return c, nil
}

// end kills all processes of the cluster.
func (c *cluster) end() {
	for _, p := range c.nodes {
		p.kill()
	}
}

// process is a node.
type process struct {
	id        int
	addr, log string
	args      []string
	cmd       *launch.Process
}

func (p *process) start() (err error) {
	p.cmd, err = launch.StartLogged(exec.Command(p.args[0], p.args[1:]...), p.log)
	return err
}

func (p *process) kill() { p.cmd.Kill() }
