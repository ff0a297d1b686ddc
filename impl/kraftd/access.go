package kraftd

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/internal/controller"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/ssl"
)

// accessRetry is the delay before settings that could not be applied are tried again.
const accessRetry = 2 * time.Second

// accessControl applies the stores and connection limits of a controller's file and of its dynamic configurations.
type accessControl struct {
	file     *config.Config
	keys     map[string]*ssl.TLS // by listener
	bans     atomic.Pointer[banList]
	loggedAt atomic.Int64 // the second in which a ban was last logged
	// current is in effect, unless failure says why it is not. Only one goroutine at a time uses these fields.
	current        config.Dynamic
	failure        string
	maxConnections int
}

// admit implements [node.Config.Admit].
func (a *accessControl) admit(listener string, from net.Addr) bool {
	if l := a.bans.Load(); l == nil || l.admits(listener, from) {
		return true
	}
	if now := time.Now().Unix(); a.loggedAt.Swap(now) != now {
		slog.Warn("refused a connection: its limit in max.connections.per.ip, its overrides or the listener's max.connections is 0", "listener", listener, "from", from.String())
	}
	return false
}

// stores loads the stores that d selects, and with commit uses them for new connections. A listener whose stores are
// invalid keeps its old ones.
func (a *accessControl) stores(d config.Dynamic, commit bool) (*config.Config, error) {
	with, err := a.file.With(d)
	for _, name := range slices.Sorted(maps.Keys(a.keys)) {
		stores := with.Security[name].SSL
		if stores == a.file.Security[name].SSL && !commit {
			continue // the file's settings were valid at the start
		}
		if failed := stores.Replace(a.keys[name], commit); failed != nil {
			err = errors.Join(err, fmt.Errorf("listener %s: %w", name, failed))
		}
	}
	return with, err
}

// check implements [controller.Config.CheckNode]. It assumes that the other controllers have the same listeners, but
// cannot check their files.
func (a *accessControl) check(change controller.NodeChange) error {
	set, after := config.Dynamic{Node: change.Set}, config.Dynamic{Node: change.After, Cluster: change.Other}
	if change.Node < 0 {
		set, after = config.Dynamic{Cluster: change.Set}, config.Dynamic{Node: change.Other, Cluster: change.After}
	}
	if errs := a.file.Unapplied(set); errs != nil {
		return errs[0]
	}
	applied := a.file.Applied(set)
	if len(applied.Node)+len(applied.Cluster) == 0 || change.Node >= 0 && change.Node != a.file.NodeID {
		return nil
	}
	_, err := a.stores(after, false)
	if err != nil && slices.ContainsFunc(slices.Collect(maps.Values(after.Node)), func(v string) bool { return strings.Contains(v, "${") }) {
		slog.Warn("refused a dynamic configuration", "error", err) // the error may quote the value of a placeholder
		return errors.New("the new settings are invalid: see the controller's log")
	}
	return err
}

// apply puts d into effect as far as it is valid, and logs the outcome.
func (a *accessControl) apply(d config.Dynamic, log *slog.Logger) {
	with, err := a.stores(d, true)
	bans, unresolved := resolveBans(a.file.Host.OrOS(), with.Bans)
	a.bans.Store(bans)
	a.maxConnections = with.MaxConnections
	changed, failure := !equalDynamic(d, a.current), ""
	if err = errors.Join(err, unresolved); err != nil {
		failure = err.Error()
		if failure != a.failure {
			log.Error("cannot apply all access settings: retrying", "error", err)
		}
	} else if changed || a.failure != "" {
		log.Info("applied the dynamic access settings", "keys", slices.Concat(slices.Sorted(maps.Keys(d.Node)), slices.Sorted(maps.Keys(d.Cluster))))
	}
	a.current, a.failure = d, failure
}

// logIneffective names the keys that the node has accepted, but does not apply.
func (a *accessControl) logIneffective(d config.Dynamic, log *slog.Logger) {
	expected, forBrokers := a.file.Ineffective(d)
	if expected != nil {
		log.Warn("dynamic settings have no effect on this controller (docs/configuration.md)", "keys", abridged(expected))
	}
	if forBrokers != nil {
		log.Info("dynamic settings of the cluster apply only to its brokers", "keys", abridged(forBrokers))
	}
}

// abridged bounds a list of keys for the log. A client may set thousands, with long names.
func abridged(keys []string) (shown []string) {
	const most = 200
	for _, key := range keys[:min(len(keys), most)] {
		shown = append(shown, fmt.Sprintf("%.200s", key))
	}
	if len(keys) > most {
		shown = append(shown, fmt.Sprintf("and %d more", len(keys)-most))
	}
	return shown
}

// changedKeys returns the keys that are new, or have a new value.
func changedKeys(before, now config.Dynamic) config.Dynamic {
	changed := func(before, now map[string]string) map[string]string {
		now = maps.Clone(now)
		maps.DeleteFunc(now, func(key, value string) bool { old, had := before[key]; return had && old == value })
		return now
	}
	return config.Dynamic{Node: changed(before.Node, now.Node), Cluster: changed(before.Cluster, now.Cluster)}
}

func equalDynamic(a, b config.Dynamic) bool {
	return maps.Equal(a.Node, b.Node) && maps.Equal(a.Cluster, b.Cluster)
}

// load applies the settings that the node applied last. It changes no file, and reports whether follow will restore one.
func (a *accessControl) load(log *slog.Logger) (restores bool, err error) {
	saved, fromCopy, err := savedAccess(a.file)
	if err != nil {
		return false, err
	}
	a.apply(saved, log)
	if fromCopy {
		a.logRestored(log)
	}
	return fromCopy, nil
}

func (a *accessControl) logRestored(log *slog.Logger) {
	log.Warn("restored a damaged file", "file", filepath.Join(a.file.MetadataLogDir, accessFile))
}

// follow applies the committed configurations until the node stops. It skips those that the node passes while it
// replays its log. With repairs, it keeps their files intact, and calls repaired after it has restored one.
func (a *accessControl) follow(n *node.Node, c *controller.Controller, log *slog.Logger, repaired func()) {
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	n.SetMaxConnections(a.maxConnections) // in its configuration, 0 means the default
	replayed, seen, tried := int64(-1), int64(-1), time.Now()
	var all config.Dynamic
	// An earlier release may have left the file without its copy, which is no damage.
	dir := a.file.MetadataLogDir
	names, err := n.FS().List(dir)
	unsaved := err != nil || slices.Contains(names, accessFile) || slices.Contains(names, accessCopy) // saving again does no harm
	var checked time.Time                                                                             // zero until this node has saved the files
	for {
		select {
		case <-n.Done():
			return
		case <-tick.C:
		}
		s, d := n.State(), a.current
		if replayed < 0 {
			replayed = int64(s.HighWatermark)
		}
		if replayed >= 0 && s.Applied >= replayed && s.Applied != seen {
			var now config.Dynamic
			now.Node, now.Cluster = c.NodeConfigs()
			if seen < 0 || !equalDynamic(now, all) {
				a.logIneffective(changedKeys(all, now), log)
				all, d = now, a.file.Applied(now)
			}
			seen = s.Applied
		}
		changed := !equalDynamic(d, a.current)
		if changed || a.failure != "" && time.Since(tried) > accessRetry {
			a.apply(d, log)
			n.SetMaxConnections(a.maxConnections)
			tried = time.Now()
		}
		every := a.file.Quorate.CheckInterval
		switch {
		case changed || unsaved:
			if _, err := saveAccess(n.FS(), dir, d); err != nil {
				n.Fail(err)
			}
			unsaved, checked = false, time.Now()
		case a.file.Quorate.Repair && every > 0 && !checked.IsZero() && time.Since(checked) > every:
			if restored, err := saveAccess(n.FS(), dir, d); err != nil {
				log.Warn("cannot check "+accessFile+", and will retry", "error", err)
			} else if restored {
				a.logRestored(log)
				repaired()
			}
			checked = time.Now()
		}
	}
}

// Effective returns a controller's configuration with the dynamic stores that it applied last, if they can be loaded.
func Effective(c *config.Config) *config.Config {
	if d, _, err := savedAccess(c); err == nil {
		with, _ := c.With(d) // invalid settings are left out
		if _, err := with.Client().TLS(); err == nil {
			return with
		}
	}
	return c
}

// CheckDynamic returns the dynamic configurations that a controller would not apply, and its configuration with the
// others. It changes nothing.
func CheckDynamic(c *config.Config, d config.Dynamic) (*config.Config, []error) {
	var o options
	errs := c.Unapplied(d)
	if o.use(c) != nil || o.access == nil { // [Check] reports the error
		return c, errs
	}
	with, err := o.access.stores(d, false)
	if err != nil {
		return c, append(errs, fmt.Errorf("a dynamic configuration cannot be applied: %w", err))
	}
	return with, errs
}
