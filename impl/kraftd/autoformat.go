package kraftd

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/smallfile"
	"github.com/quorate/quorate/impl/internal/supervisor"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/internal/shared/cmdline"
)

// kraftd start formats a controller in only two cases: the controller will join a running dynamic quorum as an observer, or
// quorate.format allows a new cluster and the controller is one of its founders. [supervisor.Supervisor.Decide] finds out.

const (
	// imageClusterID is the default of CLUSTER_ID in the image apache/kafka.
	imageClusterID = "5L6g3nShT-eMCtK--X86sw"
	// listenTime is how long a node listens for brokers of an earlier cluster before it creates a quorum.
	// Brokers reconnect at least twice a second.
	listenTime = time.Second
)

// autoFormat formats the node's directories if they are empty and quorate.format allows it.
func (p *program) autoFormat(ctx context.Context) error {
	o, c := p.options, p.file
	if o.formatMode == config.FormatNever || c.Quorate.UnformattedVoters {
		return nil
	}
	fsys := o.host().FS
	resumes, err := formatInterrupted(fsys, c.MetadataLogDir)
	if err != nil {
		return err
	}
	if !resumes {
		if isEmpty, err := allEmpty(fsys, Directories(c)); !isEmpty {
			return err
		}
	}
	past, err := p.supervisor.Past()
	if err != nil {
		return err
	}
	if c.IsVoter() && past.HadCluster() {
		return p.emptiedVoterError(past)
	}
	cluster := o.node.ClusterID
	if cluster == "" && past.Vote != "" && c.File != config.Environment {
		return nil // the node may still discover its cluster id
	}
	if cluster == "" && c.File != config.Environment {
		return cmdline.Usagef("quorate.format=%s needs the cluster id: set CLUSTER_ID", o.formatMode)
	} else if cluster == "" {
		cluster = imageClusterID
		p.log.Warn("CLUSTER_ID is not set: using the default of Kafka's image", "cluster", cluster)
	}
	format := func(standalone bool) error {
		options, err := FormatOptions(c, cluster, standalone)
		if err != nil {
			return cmdline.Usagef("%w", err)
		}
		options.NoInitial = c.Controller && len(c.Voters) == 0 && !standalone
		options.IgnoreFormatted = resumes
		return whileFormatting(fsys, c.MetadataLogDir, func() error {
			return Format(c, options, p.stdout, func(string) {}) // the node repeats the warning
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
	return p.formatWithPeers(ctx, past, format)
}

// formatWithPeers formats a controller once the other controllers' answers allow it.
func (p *program) formatWithPeers(ctx context.Context, past supervisor.Past, format func(standalone bool) error) error {
	c := p.file
	creation := supervisor.Creation{Addrs: c.Bootstrap, MayCreate: p.formatMode != config.FormatAuto, Past: past, Listen: listenTime}
	remedy := "To create a new quorum, run kraftd format -standalone on one node, or list all controllers as bootstrap servers " +
		"and set quorate.format=bootstrap and controller.quorum.auto.join.enable=true"
	if creation.MayCreate || past.HadCluster() {
		remedy = "Start all controllers, with their volumes mounted. If most disks are lost, see docs/recovery.md"
	}
	if c.IsVoter() {
		creation.Addrs, creation.Listed, creation.Voters = nil, true, []int32{}
		for _, v := range c.Voters {
			if v.ID != c.NodeID {
				creation.Addrs, creation.Voters = append(creation.Addrs, v.Addr), append(creation.Voters, v.ID)
			}
		}
		remedy = "Start all voters. If the quorum is new, or a majority of its voters is intact, you can also run kraftd format, " +
			"or start once with -format always; otherwise see docs/recovery.md"
	}
	wait := &formatWait{p: p, remedy: remedy, limited: !p.waitsForPeers(), began: time.Now(), logAfter: 5 * time.Second}
	creation.Waiting = wait.waiting
	d, err := p.supervisor.Decide(ctx, creation)
	if errors.Is(err, supervisor.ErrFilled) {
		return err
	}
	if err != nil {
		return fmt.Errorf("%s %w: %w. Check that the right volume is mounted. %s", p.node.Dir, ErrNotFormatted, err, remedy)
	}
	if d.Creates() {
		p.log.Warn("all controllers are empty: creating a new cluster. If it existed before, keep its brokers stopped and see docs/recovery.md")
	}
	if err := format(d.Creates() && !c.IsVoter()); err != nil {
		return err
	}
	p.node.Creation = &d.Creation
	switch {
	case c.IsVoter():
		wait.limited, wait.began = true, time.Now()
		if err := d.AwaitFounders(ctx); !errors.Is(err, errTimeout) {
			return err
		}
	case past.HadCluster(): // it is not one of the first controllers
	case !d.Creates() && d.Listed && creation.MayCreate:
		return supervisor.CreateMarker(p.host().FS, p.node.Dir, expectedVoterFile)
	}
	return nil
}

// formattingFile exists in the metadata log's directory while kraftd start formats. Without it, directories that a crash
// has left half formatted would not count as empty, and the first voter would start as an observer of no quorum.
const formattingFile = ".formatting"

func whileFormatting(fsys fs.FS, dir string, format func() error) error {
	if err := supervisor.CreateMarker(fsys, dir, formattingFile); err != nil {
		return err
	}
	if err := format(); err != nil {
		return err
	}
	return fsys.Remove(filepath.Join(dir, formattingFile))
}

// formatInterrupted reports whether kraftd start began to format a node, and nothing has finished that or written a log.
func formatInterrupted(fsys fs.FS, dir string) (bool, error) {
	names, err := fsys.List(dir)
	if !slices.Contains(names, formattingFile) || slices.Contains(names, metaprops.FileName) {
		return false, onlyInconclusive(err)
	}
	files, err := fs.ReadView{FS: fsys}.List(filepath.Join(dir, metadata.LogDir))
	if err != nil {
		return false, onlyInconclusive(err)
	}
	return !slices.ContainsFunc(files, func(name string) bool { return !metadata.ZeroID.Owns(name) }), nil
}

// allEmpty reports whether the directories are missing, or hold only the entries of a new volume and a leftover vote or refusal.
func allEmpty(fsys fs.FS, dirs []string) (bool, error) {
	holdsState := func(name string) bool {
		isLeftover := supervisor.IsVoteFile(name) || name == supervisor.RefusedFile
		return !smallfile.IsIncidental(name) && !isLeftover
	}
	for _, dir := range dirs {
		names, err := fs.ReadView{FS: fsys}.List(dir)
		if err != nil || slices.ContainsFunc(names, holdsState) {
			return false, onlyInconclusive(err)
		}
	}
	return true, nil
}

// onlyInconclusive drops the error of a directory that is forbidden or is none. The checks of a start explain those better.
func onlyInconclusive(err error) error {
	if fs.IsInconclusive(err) {
		return err
	}
	return nil
}

// waitsForPeers reports whether a controller waits for its quorum without a time limit. One that formats itself
// does, unless the limit is set: it usually runs in a container, and each exit would lengthen the delay of its restart.
func (o *options) waitsForPeers() bool {
	return o.file.Controller && o.formatMode != config.FormatNever && !o.file.IsSet("initial.broker.registration.timeout.ms")
}

// ErrNotFormatted is wrapped by the error of a node that refuses to format its empty directory.
var ErrNotFormatted = errors.New("is not formatted, as it may replace a lost disk")

var errTimeout = errors.New("initial.broker.registration.timeout.ms has passed")

// formatWait limits and logs the wait of an empty controller.
type formatWait struct {
	p        *program
	remedy   string
	limited  bool
	began    time.Time
	logAfter time.Duration
	locked   bool
}

// waiting implements Waiting of [supervisor.Creation]. It locks the directory, which a refusal at once leaves untouched.
func (w *formatWait) waiting(reason string) error {
	waited := time.Since(w.began)
	if w.limited && waited > w.p.file.Quorum.Registration+listenTime {
		return fmt.Errorf("%w while waiting for %s", errTimeout, reason)
	}
	if waited > w.logAfter {
		w.logAfter += min(2*w.logAfter, time.Minute)
		w.p.log.Info("the directory is empty: waiting for "+reason, "remedy", w.remedy)
	}
	if w.locked {
		return nil
	}
	w.locked = true
	return w.p.lock(w.p.node.Dir)
}
