package metadatalog

// This file chooses the copy to check, and compares the others with it.

import (
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/quorate/quorate/kafka/records"
)

// Divergence describes a copy whose records differ from those of the checked copy.
type Divergence struct {
	Copy string `json:"copy"`
	// From and To are the first and the last offset of these records.
	From int64 `json:"from"`
	To   int64 `json:"to"`
	// Lost reports whether the records prove that the quorum lost data. If it is false, the files are inconclusive.
	Lost bool   `json:"lost"`
	Text string `json:"text"`
}

// best returns the copy to check. It prefers the most common cluster id, then an intact log, and then the copy that
// would win an election.
func best(all []*replica, r *Report) *replica {
	members := map[string]int{}
	for _, l := range all {
		members[l.Cluster]++
	}
	rank := func(l *replica) []int64 {
		size, intact := members[l.Cluster], int64(1)
		if l.Cluster == "" { // the copy may belong to any cluster
			for _, other := range all {
				size = max(size, members[other.Cluster])
			}
		}
		if slices.ContainsFunc(r.Damage, func(d Damage) bool { return d.Copy == l.Name && (d.Kind == "segment" || d.Kind == "snapshot") }) {
			intact = 0
		}
		return []int64{int64(size), min(l.End, 1), intact, int64(l.Epoch), l.End}
	}
	return slices.MaxFunc(all, func(a, b *replica) int { return slices.Compare(rank(a), rank(b)) })
}

// compare reports how each copy differs from ref.
func (r *Report) compare(ref *replica, all []*replica) error {
	var agreeing []*replica
	for _, l := range all {
		if l == ref {
			continue
		}
		if l.Cluster != "" && ref.Cluster != "" && l.Cluster != ref.Cluster {
			r.Unread = append(r.Unread, fmt.Sprintf("%s has the cluster id %s and %s has %s: they are logs of two clusters, or one meta.properties is wrong",
				l.Name, l.Cluster, ref.Name, ref.Cluster))
			continue
		}
		mine, theirs, diverged := firstDifference(l, ref)
		if diverged && mine.Base == 0 && (l.Cluster == "" || ref.Cluster == "") && l.Committed == 0 {
			return fmt.Errorf("%s and %s differ from their first record on: they are logs of two clusters, or disks were reformatted. "+
				"Name the directories of one cluster, with their meta.properties", ref.Name, l.Name)
		}
		// Even without common offsets, the epochs show a divergence if ref began a later epoch before the end of l.
		if i := slices.IndexFunc(ref.epochs, func(e epochStart) bool { return e.epoch > l.Epoch }); !diverged && !l.Damaged && i >= 0 && ref.epochs[i].offset < l.End {
			mine, theirs, diverged = records.Batch{Base: ref.epochs[i].offset, Epoch: l.Epoch}, records.Batch{Epoch: ref.epochs[i].epoch}, true
		}
		if diverged {
			r.diverges(l, ref, &mine, &theirs)
			continue
		}
		if !l.Damaged && l.End > 0 {
			agreeing = append(agreeing, l)
		}
		note := fmt.Sprintf("%s agrees with %s up to its end, offset %d", l.Name, ref.Name, l.End)
		switch {
		case l.End == 0:
			note = fmt.Sprintf("%s has no records", l.Name)
		case l.End <= ref.start() || ref.End <= l.start():
			note = fmt.Sprintf("%s ends at offset %d and has no offset in common with the log of %s, so their records are not compared", l.Name, l.End, ref.Name)
		case l.Damaged:
			note = fmt.Sprintf("%s agrees with %s where it is intact, up to offset %d", l.Name, ref.Name, min(l.End, ref.End))
		}
		switch {
		case l.End < ref.End:
			note += fmt.Sprintf("; it lacks offsets %d to %d%s", l.End, ref.End-1, with(ref.contents.without(l.contents)))
		case l.End > ref.End:
			note += fmt.Sprintf("; keep it, since it also has offsets %d to %d%s", ref.End, l.End-1, with(l.contents.without(ref.contents)))
		}
		r.Notes = append(r.Notes, note)
	}
	if !ref.Damaged && len(ref.unread) == 0 {
		r.compareStates(ref, agreeing)
	}
	if len(all) > 1 && len(r.Divergences)+len(r.Unread) == 0 && !slices.ContainsFunc(all, func(l *replica) bool { return l.End > ref.End }) {
		r.Notes = append(r.Notes, fmt.Sprintf("no copy goes further than %s", ref.Name))
	}
	return nil
}

func with(objects string) string {
	if objects == "" {
		return ""
	}
	return ", and with them " + objects
}

// diverges records that l contains the batch mine at the offset at which ref contains the batch theirs.
func (r *Report) diverges(l, ref *replica, mine, theirs *records.Batch) {
	d := Divergence{Copy: l.Name, From: mine.Base, To: l.End - 1, Lost: true}
	const restored = "Disks were restored from a backup or reformatted. Stop the controllers and keep every copy (docs/recovery.md)"
	objects := with(l.contents.without(ref.contents))
	rejoins := slices.IndexFunc(l.epochs, func(e epochStart) bool { // an epoch's leader has only one log
		return e.offset > d.From && e.epoch >= theirs.Epoch && slices.ContainsFunc(ref.epochs, func(o epochStart) bool { return o.epoch == e.epoch })
	})
	switch {
	case l.Committed > d.From:
		d.To = min(l.Committed, l.End) - 1
		d.Text = fmt.Sprintf("%s has committed records at offsets %d to %d that %s has lost%s. %s", l.Name, d.From, d.To, ref.Name, objects, restored)
	case mine.Epoch == theirs.Epoch:
		d.Text = fmt.Sprintf("%s has records at offsets %d to %d that %s lacks%s. Epoch %d was used twice, and the files cannot tell whether they were committed. %s",
			l.Name, d.From, d.To, ref.Name, objects, mine.Epoch, restored)
	case rejoins >= 0:
		d.To = l.epochs[rejoins].offset - 1
		d.Text = fmt.Sprintf("%s has other records than %s at offsets %d to %d%s, although both continue with the leader of epoch %d. "+
			"Kafka's bug misjudged-fetch does that (docs/findings.md), and so does a restore from a backup. Keep every copy (docs/recovery.md)",
			l.Name, ref.Name, d.From, d.To, objects, l.epochs[rejoins].epoch)
	default:
		d.Lost = false
		d.Text = fmt.Sprintf("%s has records of epoch %d at offsets %d to %d that %s has replaced%s. The files cannot tell whether they were committed: "+
			"a leader change normally leaves such records, but if other disks were restored or formatted, this copy has lost data and must be kept",
			l.Name, mine.Epoch, d.From, d.To, ref.Name, objects)
	}
	if mine.Epoch == theirs.Epoch {
		r.count("LogMatching")
		r.Violations = append(r.Violations, Violation{Rule: "LogMatching", place: place{mine.Base, mine.Base, mine.Epoch, mine.Time},
			Says: fmt.Sprintf("%s and %s have different batches of epoch %d there, as after a restore from a backup", ref.Name, l.Name, mine.Epoch)})
	}
	r.Divergences = append(r.Divergences, d)
}

// firstDifference reads two copies side by side and returns the first batches that overlap and differ.
func firstDifference(a, b *replica) (inA, inB records.Batch, found bool) {
	next, stop := iter.Pull2(b.batches(a.start(), ignoreProblem))
	defer stop()
	_, y, ok := next()
	for _, x := range a.batches(b.start(), ignoreProblem) {
		for ok && y.End() <= x.Base {
			_, y, ok = next()
		}
		if !ok {
			break
		}
		if y.Base < x.End() && (x.Checksum != y.Checksum || (x.Base != y.Base || x.Epoch != y.Epoch) && !a.Damaged && !b.Damaged) {
			return *x, *y, true
		}
	}
	return inA, inB, false
}

// advise sets the remedy of each damaged file.
func (r *Report) advise(ref *replica, all []*replica) {
	voters := ref.Voters
	for _, l := range all {
		if len(voters) == 0 {
			voters = l.Voters
		}
	}
	var intact []string
	seen := map[int32]bool{}
	for _, l := range all {
		diverged := slices.ContainsFunc(r.Divergences, func(d Divergence) bool { return d.Copy == l.Name })
		if !l.Damaged && !diverged && l.End > 0 && l.isVoter(voters) && !seen[l.Node] && (ref.Cluster == "" || l.Cluster == ref.Cluster) {
			intact, seen[l.Node] = append(intact, l.Name), true
		}
	}
	for i := range r.Damage {
		d := &r.Damage[i]
		l := all[slices.IndexFunc(all, func(l *replica) bool { return l.Name == d.Copy })]
		switch {
		case l.Node >= 0 && len(voters) > 0 && !l.isVoter(voters):
			d.Remedy = fmt.Sprintf("Node %d is not a voter. If the quorum has a leader, stop the node and replace %s with a copy of the leader's. "+
				"A broker that starts without one may set partitions aside", l.Node, l.Name)
		case len(voters) > 0 && len(intact) > len(voters)/2:
			d.Remedy = fmt.Sprintf("The intact copies %s are a majority of the %d voters. Keep the disk: kraftd repairs such files itself while it and they run (docs/repair.md). "+
				"For Kafka, or if that fails, `kraftd recover` prints a plan to repair this copy once they have a leader (docs/recovery.md, \"Repair damaged files\")",
				strings.Join(intact, " and "), len(voters))
		default:
			d.Remedy = "These copies do not show an intact majority of the voters, so delete nothing. Check the other controllers' and the brokers' copies too; " +
				"`kraftd recover` prints a plan from them"
		}
	}
}
