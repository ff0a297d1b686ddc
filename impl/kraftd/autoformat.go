package kraftd

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/internal/shared/cmdline"
)

// An empty directory is either new or the replacement of a lost disk. Formatting a replacement would let a static
// voter vote twice, or create a second dynamic quorum. So kraftd start formats a controller in only two cases: the
// controller will join a running dynamic quorum as an observer, or quorate.format allows a new cluster and all
// controllers report that they are empty too. Until then, an emptyNode serves the node's listener.

const (
	// imageClusterID is the default of CLUSTER_ID in the image apache/kafka.
	imageClusterID = "5L6g3nShT-eMCtK--X86sw"
	// listenTime is how long a node listens for brokers of an earlier cluster before it creates a quorum.
	// Brokers reconnect at least twice a second.
	listenTime = time.Second
	pollEvery  = 100 * time.Millisecond
)

var errInterrupted = errors.New("stopped by a signal")

// autoFormat formats the node's directories if they are empty and quorate.format allows it.
func (o *options) autoFormat(log *slog.Logger, signals <-chan os.Signal, stdout io.Writer) error {
	c := o.file
	if o.formatMode == config.FormatNever || c.Quorate.UnformattedVoters {
		return nil
	}
	fsys := o.host().FS
	resumes := formatInterrupted(fsys, c.MetadataLogDir)
	if !resumes && !allEmpty(fsys, Directories(c)) {
		return nil
	}
	cluster := o.node.ClusterID
	if cluster == "" && c.File != config.Environment {
		return cmdline.Usagef("quorate.format=%s needs the cluster id: set CLUSTER_ID", o.formatMode)
	} else if cluster == "" {
		cluster = imageClusterID
		log.Warn("CLUSTER_ID is not set: using the default of Kafka's image", "cluster", cluster)
	}
	format := func(standalone bool) error {
		options, err := FormatOptions(c, cluster, standalone)
		if err != nil {
			return cmdline.Usagef("%w", err)
		}
		options.NoInitial = c.Controller && len(c.Voters) == 0 && !standalone
		options.IgnoreFormatted = resumes
		return whileFormatting(fsys, c.MetadataLogDir, func() error {
			return Format(c, options, stdout, func(string) {}) // the node repeats the warning
		})
	}
	if !c.Controller || c.IsVoter() && o.formatMode == config.FormatAlways {
		return format(false)
	}
	if c.IsVoter() && o.formatMode == config.FormatAuto {
		return fmt.Errorf("%s %w. Check that the right volume is mounted. "+
			"To create a new cluster, start all voters with --format bootstrap or KAFKA_QUORATE_FORMAT=bootstrap", o.node.Dir, ErrNotFormatted)
	}
	if !c.IsVoter() && c.InitialVoters != "" && !c.AutoJoin {
		return cmdline.Usagef("%s is not supported, so this controller would not vote: run kraftd format -initial-controllers, "+
			"or set quorate.format=bootstrap and controller.quorum.auto.join.enable=true", c.InitialVoters)
	}
	self, err := o.listenEmpty()
	if err != nil {
		return err
	}
	defer func() { o.node.Listener = self.handOver() }()
	f := &autoFormatter{o: o, self: self, log: log, signals: signals, began: time.Now()}
	f.waitsFor.Store(new("the other controllers"))
	if o.metrics != "" {
		_, stop, err := o.serveHTTP(o.waitingHandler(&f.waitsFor))
		if err != nil {
			return err
		}
		defer stop()
	}
	if c.IsVoter() {
		return f.static(format)
	}
	return f.dynamic(format)
}

// formattingFile exists in the metadata log's directory while kraftd start formats. Without it, directories that a crash
// has left half formatted would not count as empty, and the first voter would start as an observer of no quorum.
const formattingFile = ".formatting"

func whileFormatting(fsys fs.FS, dir string, format func() error) error {
	if err := createMarker(fsys, dir, formattingFile); err != nil {
		return err
	}
	if err := format(); err != nil {
		return err
	}
	return fsys.Remove(filepath.Join(dir, formattingFile))
}

// formatInterrupted reports whether kraftd start began to format a node, and nothing has finished that or written a log.
func formatInterrupted(fsys fs.FS, dir string) bool {
	if !fs.Exists(fsys, filepath.Join(dir, formattingFile)) || fs.Exists(fsys, filepath.Join(dir, metaprops.FileName)) {
		return false
	}
	files, err := fsys.List(filepath.Join(dir, metadata.LogDir))
	if err != nil {
		return errors.Is(err, fs.ErrNotExist)
	}
	return !slices.ContainsFunc(files, func(name string) bool { return !metadata.ZeroID.Owns(name) })
}

// allEmpty reports whether the directories are missing, or hold only the entries of a new volume.
func allEmpty(fsys fs.FS, dirs []string) bool {
	for _, dir := range dirs {
		entries, err := fsys.List(dir)
		if err != nil && !errors.Is(err, os.ErrNotExist) || slices.ContainsFunc(entries, func(name string) bool {
			return name != "lost+found" && !strings.HasPrefix(name, ".")
		}) {
			return false
		}
	}
	return true
}

// autoFormatter decides with the other controllers whether an empty node may be formatted.
type autoFormatter struct {
	o       *options
	self    *emptyNode
	log     *slog.Logger
	signals <-chan os.Signal
	began   time.Time
	// waitsFor is the reason that readiness probes get.
	waitsFor atomic.Pointer[string]
}

// waitsForPeers reports whether a controller waits for its quorum without a time limit. One that formats itself
// does, unless the limit is set: it usually runs in a container, and each exit would lengthen the delay of its restart.
func (o *options) waitsForPeers() bool {
	return o.file.Controller && o.formatMode != config.FormatNever && !o.file.IsSet("initial.broker.registration.timeout.ms")
}

// ErrNotFormatted is wrapped by the error of a node that refuses to format its empty directory.
var ErrNotFormatted = errors.New("is not formatted, as it may replace a lost disk")

var errTimeout = errors.New("initial.broker.registration.timeout.ms has passed")

// poll queries the addresses until decide returns an error or has nothing left to wait for. The log shows the remedy.
func (f *autoFormatter) poll(addrs []string, remedy string, decide func([]peerState) (waitsFor string, err error)) error {
	for logged, every := time.Now(), 5*time.Second; ; {
		waitsFor, err := decide(f.self.survey(addrs))
		f.waitsFor.Store(&waitsFor)
		limited := !f.o.waitsForPeers() || stage(f.self.stage.Load()) == formatted
		switch {
		case waitsFor == "" || err != nil:
			return err
		case limited && time.Since(f.began) > f.o.file.Quorum.Registration+listenTime:
			return fmt.Errorf("%w while waiting for %s", errTimeout, waitsFor)
		case time.Since(logged) > every:
			logged, every = time.Now(), min(2*every, time.Minute)
			f.log.Info("the directory is empty: waiting for "+waitsFor, "remedy", remedy)
		}
		select {
		case <-f.signals:
			return errInterrupted
		case <-time.After(pollEvery):
		}
	}
}

// pending describes the condition that must be met before a new quorum may be created, or returns "".
func (f *autoFormatter) pending(peers []peerState) string {
	for _, p := range peers {
		if p.stage == unreachable {
			return fmt.Sprintf("%s to report that it is empty too, but it %v", p.addr, p.err)
		}
	}
	if time.Since(f.began) < listenTime {
		return "brokers of an earlier cluster"
	}
	return ""
}

func (f *autoFormatter) refuse(reason error, remedy string) error {
	if reason == nil || errors.Is(reason, errInterrupted) {
		return reason
	}
	return fmt.Errorf("%s %w: %w. Check that the right volume is mounted. %s", f.o.node.Dir, ErrNotFormatted, reason, remedy)
}

// static formats a voter once all other voters are empty. It then waits until they are formatted too, since they
// would refuse to format if they saw this voter running.
func (f *autoFormatter) static(format func(standalone bool) error) error {
	others := slices.DeleteFunc(slices.Clone(f.o.file.Voters), func(v config.Voter) bool { return v.ID == f.o.file.NodeID })
	var addrs []string
	for _, v := range others {
		addrs = append(addrs, v.Addr)
	}
	const remedy = "If the quorum is new, or a majority of its voters is intact, run kraftd format, or start once with -format always; otherwise see docs/recovery.md"
	err := f.poll(addrs, "start all voters", func(peers []peerState) (string, error) {
		for i, p := range peers {
			if p.stage == running {
				return "", fmt.Errorf("voter %d at %s is already running", others[i].ID, p.addr)
			} else if p.stage != unreachable && p.id != others[i].ID {
				return "", fmt.Errorf("node %d answers at %s, instead of voter %d", p.id, p.addr, others[i].ID)
			}
		}
		return f.pending(peers), f.self.evidence()
	})
	if err != nil {
		return f.refuse(err, remedy)
	}
	f.log.Warn("all voters are empty: creating a new cluster. If it existed before, keep its brokers stopped and see docs/recovery.md")
	if err := format(false); err != nil {
		return err
	}
	f.self.stage.Store(int32(formatted))
	f.began = time.Now()
	err = f.poll(addrs, "start all voters", func(peers []peerState) (string, error) {
		if i := slices.IndexFunc(peers, func(p peerState) bool { return p.stage < formatted }); i >= 0 {
			return peers[i].addr + " to be formatted", nil
		}
		return "", nil
	})
	if errors.Is(err, errTimeout) {
		return nil
	}
	return err
}

// dynamic formats a controller as an observer once a bootstrap server is running. With quorate.format=bootstrap, if
// all bootstrap servers are empty, the one with the lowest id becomes the first voter.
func (f *autoFormatter) dynamic(format func(standalone bool) error) error {
	c, standalone, mayCreate := f.o.file, false, f.o.formatMode != config.FormatAuto
	const remedy = "To create a new quorum, run kraftd format -standalone on one node, or list all controllers as bootstrap servers and set quorate.format=bootstrap and controller.quorum.auto.join.enable=true"
	listed := false // this node is a bootstrap server
	err := f.poll(c.Bootstrap, remedy, func(peers []peerState) (string, error) {
		listed = listed || slices.ContainsFunc(peers, func(p peerState) bool { return p.stage == empty && p.id == c.NodeID })
		if slices.ContainsFunc(peers, func(p peerState) bool { return p.stage == running }) {
			return "", nil
		}
		if !mayCreate {
			return "a running quorum at " + strings.Join(c.Bootstrap, ","), nil
		}
		if pending := f.pending(peers); pending != "" {
			return pending, nil
		}
		if evidence := f.self.evidence(); evidence != nil {
			return fmt.Sprintf("a running quorum, since %v", evidence), nil
		}
		if first := slices.MinFunc(peers, func(a, b peerState) int { return cmp.Compare(a.id, b.id) }); first.id != c.NodeID {
			return fmt.Sprintf("node %d to create the quorum", first.id), nil
		}
		standalone = true
		return "", nil
	})
	if err != nil {
		return f.refuse(err, remedy)
	}
	if standalone {
		f.log.Warn("all bootstrap servers are empty: creating a new cluster. If it existed before, keep its brokers stopped and see docs/recovery.md")
	}
	if err := format(standalone); err != nil || standalone || !mayCreate || !listed {
		return err
	}
	return createMarker(f.o.host().FS, f.o.node.Dir, expectedVoterFile)
}
