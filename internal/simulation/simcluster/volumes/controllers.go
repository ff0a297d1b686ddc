package volumes

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/format"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/kraftd"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/internal/shared/client"
	"github.com/quorate/quorate/internal/shared/cmdline"
	"github.com/quorate/quorate/internal/shared/host"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

const (
	configFile   = "/node.properties"
	keyFile      = simhost.SharedDir + "/trace.key"
	listenerName = "CONTROLLER"
)

// controllers is kraftd. requests.go has its client.
type controllers struct {
	*run
	dialer        client.Dialer
	idle          map[*simhost.Process]*client.Conn
	initialVoters []string
}

func newControllers(r *run) *controllers {
	k := &controllers{run: r, idle: map[*simhost.Process]*client.Conn{}}
	k.dialer.Host = r.Start(r.World.NewComputer("clients.test")).Host
	if !r.plan.discovers {
		r.Environ = []string{"CLUSTER_ID=" + r.clusterID}
	}
	for _, n := range r.Nodes {
		k.initialVoters = append(k.initialVoters, fmt.Sprintf("%d@%s:%s", n.ID, n.Addr(), metaprops.NewDirectoryID()))
	}
	r.Must(fs.WriteFile(r.World.Shared, keyFile, []byte(simcluster.TraceKey)))
	return k
}

func (k *controllers) properties(n *simcluster.Node) (file []byte) {
	timeout := unit.Milliseconds()
	s := map[string]any{
		"node.id": n.ID, "process.roles": "controller", "log.dirs": simcluster.DataDir,
		"controller.listener.names": listenerName, "listeners": listenerName + "://" + n.Addr(),
		"quorate.trace.file": k.TraceFile(n), "quorate.trace.key.file": keyFile,
		"quorate.format": k.plan.format, "quorate.unformatted.voters": k.plan.unformatted,
		"quorate.check.interval.ms":                       k.plan.checkEvery.Milliseconds(),
		"controller.quorum.fetch.timeout.ms":              timeout,
		"controller.quorum.request.timeout.ms":            timeout,
		"controller.quorum.election.timeout.ms":           timeout / 2,
		"controller.quorum.election.backoff.max.ms":       timeout / 2,
		"metadata.log.max.record.bytes.between.snapshots": k.plan.logBytes,
		"internal.metadata.log.segment.bytes":             k.plan.logBytes,
		"metadata.max.retention.bytes":                    2 * k.plan.logBytes,
	}
	if k.plan.discovers {
		s["unstable.feature.versions.enable"], s["quorate.format.release.version"] = true, metadata.ClusterIDVersion
	}
	if k.plan.static {
		var voters []string
		for _, v := range k.Nodes {
			voters = append(voters, fmt.Sprintf("%d@%s", v.ID, v.Addr()))
		}
		s["controller.quorum.voters"] = strings.Join(voters, ",")
	} else {
		s["controller.quorum.bootstrap.servers"] = strings.Join(simcluster.Addrs(k.Nodes), ",")
		s["controller.quorum.auto.join.enable"] = k.creating || k.plan.autoJoin || n.Replaces
		s["quorate.auto.join.once"] = k.plan.joinsOnce
	}
	for _, key := range slices.Sorted(maps.Keys(s)) {
		file = fmt.Appendf(file, "%s=%v\n", key, s[key])
	}
	return file
}

func (k *controllers) serve(n *simcluster.Node, p *simhost.Process) error {
	k.Must(fs.WriteFile(n.Computer.Disk(), configFile, k.properties(n)))
	formats := k.plan.script || k.creating && !k.plan.createsCluster()
	return k.CallIn(p, 0, func(context.Context) error {
		if formats {
			if err := k.format(p, true); err != nil {
				return err
			}
		}
		cmd := kraftd.StartCommand()
		cmd.SetContext(host.NewContext(context.Background(), p.Host))
		if code := cmdline.Run(cmd, []string{"--config", configFile}, io.Discard, logReader{k, n, p}); code != 0 {
			return fmt.Errorf("exit code %d", code)
		}
		return nil
	})
}

// logReader is an operator who reads the log of a process.
type logReader struct {
	k *controllers
	n *simcluster.Node
	p *simhost.Process
}

// Write restarts a node that asks for it. If a bare mount point has replaced a volume among the voters, the node learns of
// that removal only after its start on the volume, and quorate.auto.join.once then keeps it out.
func (l logReader) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("stays an observer until it restarts")) {
		l.k.Go(func() {
			l.k.Sleep(2 * unit)
			if l.k.changed[l.n] && !l.p.Dead() {
				l.k.Excuse("replaced-voter-joins-once")
				l.k.Stop(l.n)
			}
		})
	}
	return l.k.Output(l.p).Write(line)
}

// format does what kraftd format -ignore-formatted does, with the flags for a new cluster or for a replaced disk.
func (k *controllers) format(p *simhost.Process, newCluster bool) error {
	file, err := config.LoadOn(p.Host, configFile, nil, nil)
	if err != nil {
		return err
	}
	standalone := newCluster && k.plan.standalone && file.NodeID == 1
	o, err := kraftd.FormatOptions(file, k.clusterID, standalone)
	if err != nil {
		return err
	}
	o.IgnoreFormatted = true
	switch {
	case k.plan.static || standalone:
	case newCluster && !k.plan.standalone:
		o.Initial, err = format.ParseVoters(strings.Join(k.initialVoters, ","), listenerName)
	default:
		o.NoInitial = true
	}
	if err != nil {
		return err
	}
	return kraftd.Format(file, o, k.Output(p), func(string) {})
}

func (k *controllers) replaceDisk(n *simcluster.Node) {
	n.Replaces = true
	if k.plan.observesWhenEmpty() {
		if !k.plan.autoJoin {
			k.Stop(n) // the next process has it enabled
		}
		return
	}
	k.installEmptyDisk(n)
	if !k.plan.unformatted {
		k.Must(k.Tool(n, func(p *simhost.Process) error { return k.format(p, false) }))
	}
}
