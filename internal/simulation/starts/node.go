package starts

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"net"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/kraftd"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/internal/shared/cmdline"
	"github.com/quorate/quorate/internal/shared/host"
	"github.com/quorate/quorate/internal/simulation/simhost"
	"github.com/quorate/quorate/spec/clusterid"
)

const (
	configFile   = "/node.properties"
	listenerName = "CONTROLLER"
	port         = 9093

	votersKey  = "controller.quorum.voters"
	serversKey = "controller.quorum.bootstrap.servers"
	traceKey   = "quorate.trace.file"
	joinKey    = "initial.broker.registration.timeout.ms"
)

// node is a computer that runs kraftd.
type node struct {
	*simhost.Computer
	t        *Trial
	id       int32
	name     string
	settings map[string]any
	process  atomic.Pointer[process] // the latest, or nil
}

// process is one run of kraftd start or kraftd format.
type process struct {
	*simhost.Process
	output     output
	returned   chan struct{}
	leadsSince atomic.Pointer[time.Time]
}

var roleChange = regexp.MustCompile(`is (Leader|Follower|Resigned|Unattached|Prospective|Candidate)\b`)

// Write takes a line of the process's log.
func (p *process) Write(line []byte) (int, error) {
	if role := roleChange.FindSubmatch(line); role != nil {
		p.leadsSince.Store(nil)
		if string(role[1]) == "Leader" {
			p.leadsSince.Store(new(time.Now()))
		}
	}
	return p.output.Write(line)
}

// newNode adds a recorded controller with empty directories, which is the only voter of a static quorum.
func (t *Trial) newNode(id int32) *node {
	n := &node{t: t, id: id, name: fmt.Sprintf("host%d.test", len(t.nodes)+1)}
	n.Computer = t.World.NewComputer(n.name)
	n.settings = map[string]any{
		"node.id": id, "process.roles": "controller", "log.dirs": strings.Join(dirs[:], ","),
		"controller.listener.names": listenerName, "listeners": listenerName + "://" + n.addr(),
		"controller.quorum.fetch.timeout.ms":        fetchTimeout.Milliseconds(),
		"controller.quorum.request.timeout.ms":      fetchTimeout.Milliseconds(),
		"controller.quorum.election.timeout.ms":     fetchTimeout.Milliseconds() / 2,
		"controller.quorum.election.backoff.max.ms": fetchTimeout.Milliseconds() / 2,
		"controller.quorum.append.linger.ms":        0,
		"metadata.max.idle.interval.ms":             0,
		"unstable.feature.versions.enable":          true,
		"quorate.format.release.version":            metadata.ClusterIDVersion,
		"quorate.trace.key.file":                    keyFile,
		traceKey:                                    fmt.Sprintf("%s/node-%d.events", RecordingDir, id),
		joinKey:                                     deadline.Milliseconds(),
	}
	n.setVoters(n)
	n.BeforeChange(func(verb, name string) error { return t.beforeChange(n, verb, name) })
	t.nodes = append(t.nodes, n)
	return n
}

func (n *node) addr() string { return fmt.Sprintf("%s:%d", n.name, port) }

// setVoters configures a static quorum.
func (n *node) setVoters(voters ...*node) {
	var list []string
	for _, v := range voters {
		list = append(list, fmt.Sprintf("%d@%s", v.id, v.addr()))
	}
	n.settings[votersKey] = strings.Join(list, ",")
}

// setServer makes the node ask one address for its quorum.
func (n *node) setServer(server *node) {
	delete(n.settings, votersKey)
	n.settings[serversKey] = server.addr()
}

func (n *node) setBroker() {
	n.settings["process.roles"], n.settings["listeners"] = "broker", "PLAINTEXT://"+n.name+":9092"
}

// newProcess writes the configuration, and returns a process that has yet to run a program.
func (n *node) newProcess() *process {
	var text []byte
	for _, key := range slices.Sorted(maps.Keys(n.settings)) {
		text = fmt.Appendf(text, "%s=%v\n", key, n.settings[key])
	}
	n.writeFile(configFile, text)
	p := &process{Process: n.Start(), returned: make(chan struct{})}
	n.process.Store(p)
	return p
}

// start runs kraftd start.
func (n *node) start() {
	p, cmd := n.newProcess(), kraftd.StartCommand()
	n.watchRequests(p)
	cmd.SetContext(host.NewContext(context.Background(), p.Host))
	go func() {
		defer close(p.returned)
		defer p.Kill()
		cmdline.Run(cmd, []string{"--config", configFile}, io.Discard, io.MultiWriter(p, &n.t.Log))
	}()
}

// format runs kraftd format -ignore-formatted. A controller that names only its own address becomes a quorum by itself.
func (n *node) format(id clusterid.ID) error {
	p := n.newProcess()
	defer close(p.returned)
	defer p.Kill()
	file, err := config.LoadOn(p.Host, configFile, nil, nil)
	n.t.must(err)
	options, err := kraftd.FormatOptions(file, idText(id), n.settings[serversKey] == n.addr())
	n.t.must(err)
	options.IgnoreFormatted = true
	options.NoInitial = options.Controller && !options.StaticVoters && options.Standalone == nil
	return kraftd.Format(file, options, &n.t.Log, func(string) {})
}

// stop ends the node's process, if it has one, and waits for that.
func (n *node) stop() {
	if p := n.process.Load(); p != nil {
		p.Signal(syscall.SIGTERM)
		<-p.returned
	}
}

func (n *node) runs() bool {
	p := n.process.Load()
	return p != nil && !p.Dead()
}

// said reports whether the latest process has logged some text.
func (n *node) said(text string) bool { return n.process.Load().output.has(text) }

// starts returns how often the latest process has started a replica.
func (n *node) starts() int {
	return bytes.Count(n.process.Load().output.Bytes(), []byte("msg=started"))
}

// leadsSince returns the zero time unless the node leads.
func (n *node) leadsSince() time.Time {
	if n.runs() {
		if since := n.process.Load().leadsSince.Load(); since != nil {
			return *since
		}
	}
	return time.Time{}
}

// watchRequests fails the trial if a process sends a cluster id that a power failure could still take from it.
func (n *node) watchRequests(p *process) {
	var sentID atomic.Bool
	check := func(request []byte) {
		if sentID.Load() || p.Dead() || !bytes.Contains(request, []byte(idPrefix)) {
			return
		}
		sentID.Store(true)
		stored := storedIDs(n.Disk().(*fs.Double).Crash(fs.KeepNone))[0]
		if stored == "" || !bytes.Contains(request, []byte(stored)) {
			n.t.fail("PersistFirst: node %d sends a cluster id, but has durably stored %q", n.id, stored)
		}
	}
	dial := p.Host.Dial
	p.Host.Dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := dial(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		return watchedConn{conn, check}, nil
	}
}

type watchedConn struct {
	net.Conn
	beforeWrite func([]byte)
}

func (c watchedConn) Write(b []byte) (int, error) {
	c.beforeWrite(b)
	return c.Conn.Write(b)
}
