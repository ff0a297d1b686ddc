package audit

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/module"
)

// GuardDeletion is the result of removing one guard of a module.
type GuardDeletion struct {
	// Guard names the guard in the form Action.Guard.
	Guard string
	// Property and Model name the property and the model that caught the deletion. They are empty if nothing did.
	Property, Model string
	// Reason explains why no property needs to detect the deletion. It is empty if no reason is listed.
	Reason string
}

// DeletionModels lists, for each module, the small models in which guards are removed, smallest first.
var DeletionModels = map[string][]string{
	"bootstrap": {"bootstrap-format", "bootstrap-cases-atomic", "bootstrap-mixed", "bootstrap-reformat"},
	"clusterid": {"cluster-id-start", "cluster-id-unscanned-one", "cluster-id-operator", "cluster-id-booting-both", "cluster-id-disks"},
	"kafkasql": {
		"kafkasql-a-service", "kafkasql-t-local-behind", "kafkasql-t-early", "kafkasql-t-damage-gc", "kafkasql-t-local", "kafkasql-t", "kafkasql-b-capture",
		"kafkasql-t-clients", "kafkasql-a-clock", "kafkasql-t-damage", "kafkasql-t-store",
	},
}

// GuardDeletions removes, in turn, each guard of a module that affects the given models. It explores the models in
// order until one detects the removal.
func GuardDeletions(c *module.Module, models []string, workers int) ([]GuardDeletion, error) {
	clean, refusing := map[string]*checker.Result{}, map[string][]string{}
	for _, name := range models {
		m, ok := c.ModelNamed(name)
		if !ok {
			return nil, fmt.Errorf("%s has no model %q", c.Name, name)
		}
		var err error
		if clean[name], refusing[name], err = m.RefusingGuards(checker.Options{}); err != nil {
			return nil, fmt.Errorf("model %s: %w", name, err)
		}
	}
	names := slices.DeleteFunc(slices.Clone(c.Guards), func(g string) bool { return isOfMutant(c, g) })
	all, err := gate.AtOnce(workers, len(names), func(i int) (*GuardDeletion, error) {
		d, differs := &GuardDeletion{Guard: names[i]}, false
		for _, m := range models {
			if !slices.Contains(refusing[m], d.Guard) {
				continue // the run would equal the unmutated run
			}
			was := clean[m]
			opt := checker.Options{Workers: 1, MaxDistinct: 5 * was.Distinct, ExpectedStates: was.Distinct, SkipValidation: true} // the clean model is validated
			res, err := gate.Explore(c, m, nil, module.Variant{DropGuard: d.Guard}, opt)
			if d.Property, err = caughtBy(was, res, err); err != nil {
				return nil, fmt.Errorf("model %s without %s: %w", m, d.Guard, err)
			}
			if d.Property != "" {
				d.Model = m
				return d, nil
			}
			differs = differs || res.Distinct != was.Distinct || res.Generated != was.Generated
		}
		if !differs {
			return nil, nil
		}
		_, guard, _ := strings.Cut(d.Guard, ".")
		d.Reason = cmp.Or(redundantGuards[c.Name+" "+d.Guard], redundantGuards[c.Name+" *."+guard])
		return d, nil
	})
	var differ []GuardDeletion
	for _, d := range all {
		if d != nil {
			differ = append(differ, *d)
		}
	}
	return differ, err
}

// isOfMutant reports whether a guard belongs to an action that only a mutation takes.
func isOfMutant(m *module.Module, guard string) bool {
	action, _, _ := strings.Cut(guard, ".")
	return slices.Contains(m.Mutants, action)
}

// redundantGuards explains why removing a guard of a module violates no property in the models tried.
var redundantGuards = map[string]string{
	// Actions while down, and repeated actions.
	"bootstrap *.IsUp":                          "a step of a stopped controller could also happen right after it starts, with the same log and files",
	"bootstrap Elect.VoterIsUp":                 "a stopped voter could cast the same vote right after it starts",
	"bootstrap Elect.NotLeading":                "re-electing the leader only begins another epoch",
	"bootstrap Elect.LogUpToDate":               "shown by CommittedStable in bootstrap-failover-atomic, a larger model",
	"bootstrap BeginFormat.NotFormatting":       "a new run of format overwrites everything that the previous run wrote",
	"bootstrap Start.NotFormatting":             "meta.properties exists only after the last rename, when format has only a flush left to do",
	"bootstrap Start.IsFormatted":               "the clusterid module checks that an unformatted controller does not run (BootstrapNeedsFormat)",
	"bootstrap Crash.IsRunning":                 "a second power loss changes nothing",
	"bootstrap *.IsLeader":                      "records appended by a non-leader are never counted, and are truncated when it becomes a follower",
	"bootstrap *.LeaderChangeMissing":           "a second LeaderChange in an epoch commits the same records as the first",
	"bootstrap *.LeaderLeads":                   "records from a former leader are truncated once there is a new leader",
	"bootstrap *.NotStale":                      "records from an older leader are truncated once there is a newer leader",
	"bootstrap *.NotBelowLog":                   "records below the log start are kept as ghost state, and equal the snapshot's records",
	"bootstrap Commit.EpochCommitted":           "this is figure 8 of the Raft paper, which needs real elections: see pair-election-commit and the KRaft models",
	"bootstrap *.HasMore":                       "records are not replayed twice: Loaded never moves back below a snapshot",
	"bootstrap AdvanceLogStart.SnapshotIsLater": "the log start does not move",
	"bootstrap *.HasFile":                       "no property can observe the removal of a missing file",
	"clusterid Start.IsDown":                    "a second start reads the same directories and discards the in-memory state",
	"clusterid WriteMeta.NotWritten":            "the same content is written again",
	"clusterid WriteMeta.DataFirst":             "the order only shows that every directory was tried; PersistFirst requires all of them, in any order",
	"clusterid FlushMeta.SomethingToFlush":      "flushing data that is already on disk has no effect",
	"clusterid *.NotWritten":                    "the same content is written again",
	"clusterid Fetch.IsEndpoint":                "every receiver compares the id, and a node without an id has no replica",
	"clusterid Adopt.IsUnknown":                 "a node that knows its id adopts the same id again",
	"clusterid Register.NotRegistered":          "a second registration is refused or changes nothing",
	"clusterid *.IsObserver":                    "adding an existing voter changes nothing",
	"clusterid *.NotVoter":                      "adding an existing voter changes nothing",
	"clusterid *.HasLeader":                     "an operator may add a node that has no leader: the node stands for election only after it knows its id",
	"clusterid AddVoter.IsReady":                "an operator may add a node that is not running yet: the node stands for election only after it knows its id",
	"clusterid Stand.NotStanding":               "a candidate that stands again is still a candidate",
	"clusterid PeerError.IsVoter":               "non-voters also ignore errors from peers",
	"clusterid Timeout.IsWaiting":               "a spurious timeout stops the process, which is equivalent to a crash",
	"clusterid Crash.NotDown":                   "a second power loss changes nothing",
	"clusterid LoseDirectory.HasFile":           "replacing an empty directory changes nothing",
	"clusterid *.LeaderChangePresent":           "records that precede a LeaderChange are committed with it",
	"clusterid DowngradeFeatures.HasVersion":    "a second downgrade does not drop an id",

	"kafkasql Append.NotWaiting":          "this is a second client's write; the first client gets its response when it retries",
	"kafkasql Append.NotUnsure":           "as for NotWaiting: an unacknowledged record may or may not be in the journal",
	"kafkasql FetchImage.IsChosen":        "a second fetch returns the store's current content, which is validated again",
	"kafkasql Apply.NotCapturing":         "the copy reflects the state at its start; a copy that reflects its end is the mutation dump-beside-applying",
	"kafkasql Apply.RecordIsThere":        "the model keeps the content of trimmed records, so an instance that applies them is up to date",
	"kafkasql BeginCapture.IsReady":       "a replaying instance also has a prefix of the journal, so its image is valid",
	"kafkasql BeginCapture.NoAttempt":     "the previous attempt is lost, as in a crash",
	"kafkasql *.HasApplied":               "an empty image is valid: an instance that restores it replays the whole journal",
	"kafkasql VerifyUpload.IsUploaded":    "an incomplete upload fails the integrity check",
	"kafkasql AbandonAttempt.IsUploaded":  "an attempt may be abandoned at any time (kafkasql-t-fails)",
	"kafkasql AbandonAttempt.NotIntact":   "an attempt may be abandoned at any time (kafkasql-t-fails)",
	"kafkasql SendRequest.IsReady":        "as for BeginCapture: a replaying instance can also make a valid image",
	"kafkasql SendRequest.LockFree":       "an extra request only costs time, which the mutation quiet-restarts covers",
	"kafkasql SendRequest.NobodyFirst":    "as LockFree",
	"kafkasql SendRequest.NoAttempt":      "as LockFree",
	"kafkasql ConfirmRequest.IsRequested": "a confirmation without a request acts as a request",
	"kafkasql ConfirmRequest.IsFirst":     "only an instance that has read the whole topic takes the lock, and the others then read its lock record",
	"kafkasql LeaseExpires.IsReady":       "a restoring instance can also evaluate the lock records that it has read",
	"kafkasql LeaseExpires.NotOwn":        "an instance that treats its own request as expired sends a new request",
	"kafkasql LeaseExpires.HasReadAll":    "with bounded clocks, IsSilent covers this guard; without them, this is the harmless mutation lag-with-leases",
	"kafkasql Crash.IsUp":                 "crashing a stopped instance changes nothing",
}
