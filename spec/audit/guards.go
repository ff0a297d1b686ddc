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
	// Guard is Action.Guard.
	Guard string
	// Property that notices, in Model; empty if none does.
	Property, Model string
	// Reason explains why no property needs to detect it. It is empty if none is listed.
	Reason string
}

// DeletionModels are small models of modules, the smallest first: guards are taken
// away in them.
var DeletionModels = map[string][]string{
	"bootstrap": {"bootstrap-format", "bootstrap-cases-atomic", "bootstrap-mixed", "bootstrap-reformat"},
	"clusterid": {"cluster-id-start", "cluster-id-operator", "cluster-id-disks"},
	"kafkasql": {
		"kafkasql-a-service", "kafkasql-t-local-behind", "kafkasql-t-early", "kafkasql-t-damage-gc", "kafkasql-t-local", "kafkasql-t", "kafkasql-b-capture",
		"kafkasql-t-clients", "kafkasql-a-clock", "kafkasql-t-damage", "kafkasql-t-store",
	},
}

// GuardDeletions takes away each guard of a module that makes a difference in the given
// models, which are explored one after the other until one notices.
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
	guards := slices.DeleteFunc(slices.Clone(c.Guards), func(g string) bool {
		action, _, _ := strings.Cut(g, ".")
		return slices.Contains(c.Mutants, action) // only a mutation takes it
	})
	all, err := gate.AtOnce(workers, len(guards), func(i int) (*GuardDeletion, error) {
		d, differs := &GuardDeletion{Guard: guards[i]}, false
		for _, m := range models {
			if !slices.Contains(refusing[m], d.Guard) {
				continue // the run would be the clean one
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
		d.Reason = cmp.Or(unmissed[c.Name+" "+d.Guard], unmissed[c.Name+" *."+guard])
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

// unmissed explains why removing a guard of a module violates no property in the models tried.
var unmissed = map[string]string{
	// Actions while down, and repeated actions.
	"bootstrap *.IsUp":                          "what a controller does that is down it could do right after its start: log and files are the same",
	"bootstrap Elect.VoterIsUp":                 "a vote of who is down is one that it could give right after its start",
	"bootstrap Elect.NotLeading":                "a leader that is elected again only begins another epoch",
	"bootstrap Elect.LogUpToDate":               "shown by CommittedStable in bootstrap-failover-atomic, a larger model",
	"bootstrap BeginFormat.NotFormatting":       "a run that begins anew replaces all that the one before it has written",
	"bootstrap Start.NotFormatting":             "meta.properties has its name from the last rename on, and only a flush is left of the run",
	"bootstrap Start.IsFormatted":               "that who is not formatted does not run is judged in cluster ids (BootstrapNeedsFormat)",
	"bootstrap Crash.IsRunning":                 "a second loss of power changes nothing",
	"bootstrap *.IsLeader":                      "what is appended by who does not lead is cut when it follows, and not counted before",
	"bootstrap *.LeaderChangeMissing":           "a second LeaderChange of an epoch commits what the first does",
	"bootstrap *.LeaderLeads":                   "records of who has led are cut again when there is a leader",
	"bootstrap *.NotStale":                      "records of an older leader are cut again when there is a newer one",
	"bootstrap *.NotBelowLog":                   "records below a log start are kept as ghosts, and are those of the snapshot",
	"bootstrap Commit.EpochCommitted":           "figure 8, which is shown where elections are real: pair-election-commit, and the models of package spec",
	"bootstrap *.HasMore":                       "what has been replayed is not replayed again: Loaded does not go back below a snapshot",
	"bootstrap AdvanceLogStart.SnapshotIsLater": "the log start goes where it is",
	"bootstrap *.HasFile":                       "removing a file that is not there changes nothing that a property can see",
	"clusterid Start.IsDown":                    "a second start reads the same directories, and forgets what is in memory",
	"clusterid WriteMeta.NotWritten":            "the same is written again",
	"clusterid WriteMeta.DataFirst":             "the order makes it plain that all were tried; PersistFirst asks for all in any order",
	"clusterid FlushMeta.SomethingToFlush":      "a flush of what is on disk does nothing",
	"clusterid *.NotWritten":                    "the same is written again",
	"clusterid Fetch.IsEndpoint":                "whoever is asked compares the id, and a node without one drops its log when it turns to another leader",
	"clusterid Adopt.IsUnknown":                 "a node that knows its id adopts the same one",
	"clusterid Adopt.IDCommitted":               "shown by CommittedOnly in cluster-id-booting-both, a larger model",
	"clusterid Register.NotRegistered":          "a second registration is refused or changes nothing",
	"clusterid *.IsObserver":                    "a voter that joins is a voter",
	"clusterid *.NotVoter":                      "a voter that joins is a voter",
	"clusterid *.HasLeader":                     "an operator may add a node that nobody leads: it stands only when it knows its id",
	"clusterid AddVoter.IsReady":                "an operator may add a node that does not run yet: it stands only when it knows its id",
	"clusterid Stand.NotStanding":               "who stands stands",
	"clusterid PeerError.IsVoter":               "an error that a peer sends to no voter is ignored as well",
	"clusterid Timeout.IsWaiting":               "a deadline that passes for nothing ends a process, which is a crash",
	"clusterid Crash.NotDown":                   "a second loss of power changes nothing",
	"clusterid LoseDirectory.HasFile":           "a directory that is empty is replaced by another empty one",
	"clusterid *.LeaderChangePresent":           "records in front of a LeaderChange are committed with it",
	"clusterid DowngradeFeatures.HasVersion":    "a downgrade of what is down already drops no id",

	"kafkasql Append.NotWaiting":          "a second client's write; the first one is answered when it asks again",
	"kafkasql Append.NotUnsure":           "as NotWaiting: what was not acknowledged may be there or not",
	"kafkasql FetchImage.IsChosen":        "what is fetched again is what the store has then, and is judged again",
	"kafkasql Apply.NotCapturing":         "the copy is of the moment at which it began; with one that shows its end this is dump-beside-applying",
	"kafkasql Apply.RecordIsThere":        "the model still has what a record said that is trimmed; who goes by it is up to date",
	"kafkasql BeginCapture.IsReady":       "an instance that replays has a prefix of the journal too, and an image of that is an image",
	"kafkasql BeginCapture.NoAttempt":     "the attempt before it is lost, as by a crash",
	"kafkasql *.HasApplied":               "an image of nothing is an image: a start from it replays the journal from its beginning",
	"kafkasql VerifyUpload.IsUploaded":    "what is not all there is not intact",
	"kafkasql AbandonAttempt.IsUploaded":  "an attempt may be given up at any time (kafkasql-t-fails)",
	"kafkasql AbandonAttempt.NotIntact":   "an attempt may be given up at any time (kafkasql-t-fails)",
	"kafkasql SendRequest.IsReady":        "as BeginCapture: who replays has an image to make as well",
	"kafkasql SendRequest.LockFree":       "a request too many costs time: quiet-restarts is about that",
	"kafkasql SendRequest.NobodyFirst":    "as LockFree",
	"kafkasql SendRequest.NoAttempt":      "as LockFree",
	"kafkasql ConfirmRequest.IsRequested": "who confirms without having asked asks thereby",
	"kafkasql ConfirmRequest.IsFirst":     "the lock is taken by who has read all, and the others read that",
	"kafkasql LeaseExpires.IsReady":       "who is restoring judges as well what it has read",
	"kafkasql LeaseExpires.NotOwn":        "who takes its own request for expired asks again",
	"kafkasql LeaseExpires.HasReadAll":    "with clocks that can be relied upon IsSilent covers it; without them it is lag-with-leases, which does no harm",
	"kafkasql Crash.IsUp":                 "what has ended ends again",
}
