package doctor

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/recovery"
	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/diagnosis"
	"github.com/quorate/quorate/traces/metadatalog"
)

// readMetadata checks the copies of the metadata log and adds the findings to the report.
func (r *Report) readMetadata(files []bundle.File) {
	m, err := metadatalog.CheckFiles(files)
	if err != nil {
		r.Unread = append(r.Unread, err.Error())
	}
	if m == nil {
		if i := slices.IndexFunc(files, func(f bundle.File) bool { return f.Named && metadatalog.IsDataFile(f.Name) }); i >= 0 && err == nil {
			r.Unread = append(r.Unread, files[i].Name+": pass the whole directory that contains this file")
		}
		return
	}
	r.Copies, r.Notes = m.Copies, append(r.Notes, m.Unchecked...)
	for _, c := range m.Copies {
		if len(c.Voters) > 0 && (r.voters == nil || c.Name == m.Checked) {
			r.voters = c.Voters
		}
	}
	if !r.compareIDs(m) {
		r.Unread = append(r.Unread, m.Unread...)
	}
	for _, d := range m.Damage {
		cause, known := map[string]diagnosis.Cause{"segment": diagnosis.DamagedSegment, "snapshot": diagnosis.DamagedSnapshot, "quorum-state": diagnosis.DamagedState}[d.Kind]
		if !known {
			cause = diagnosis.DamagedFile
		}
		c := m.Copies[slices.IndexFunc(m.Copies, func(c metadatalog.Copy) bool { return c.Name == d.Copy })]
		r.add(cause, fmt.Sprintf("%s has a damaged %s", diagnosis.Nodes(c.Node), d.Kind), diagnosis.Evidence{File: d.File, Text: d.Problem})
		for i := range r.Findings { // this advice takes the other copies into account
			if f := &r.Findings[i]; f.Cause == cause {
				if f.Advice = d.Remedy + "."; cause != diagnosis.DamagedFile {
					f.Command = "kraftd recover -config CONFIG"
				}
			}
		}
	}
	rewound := r.findRewind(m, files)
	for _, d := range m.Divergences {
		switch {
		case rewound:
		case d.Lost:
			r.add(diagnosis.LostRecords, fmt.Sprintf("%s and %s have different records from offset %d on, and the files do not show which are the original ones", d.Copy, m.Checked, d.From),
				diagnosis.Evidence{File: d.Copy, Text: d.Text})
		default:
			r.Notes = append(r.Notes, d.Text)
		}
	}
	r.checkCluster(m)
}

// findRewind compares the copies with the code of kraftd recover. It reports whether the quorum has lost records, and
// if so adds a finding.
func (r *Report) findRewind(m *metadatalog.Report, files []bundle.File) bool {
	paths := map[string]string{}
	for _, f := range files {
		paths[filepath.Dir(f.Name)] = filepath.Dir(f.Path)
	}
	var dirs []string
	copies, clusters := map[string]metadatalog.Copy{}, map[string]bool{"": true}
	for _, c := range m.Copies {
		if dir := paths[c.Name]; dir != "" && c.End > 0 {
			dirs, copies[dir], clusters[c.Cluster] = append(dirs, dir), c, true
		}
	}
	if len(dirs) < 2 || len(clusters) > 2 { // compareIDs reports different clusters
		return false
	}
	rewind, err := recovery.FindRewind(dirs)
	if err != nil {
		r.Unread = append(r.Unread, "the copies of the metadata log could not be compared: "+err.Error())
	}
	if rewind == nil {
		return false
	}
	lacking := copies[rewind.Dir]
	evidence := []diagnosis.Evidence{{File: lacking.Name, Text: fmt.Sprintf("this log was written later than the following, but without their records. It ends at offset %d in epoch %d", lacking.End, lacking.Epoch)}}
	most := rewind.Losses[0]
	for _, l := range rewind.Losses {
		text := fmt.Sprintf("keep this copy: it has offsets %d to %d", l.From, l.To-1)
		if n := min(len(l.Changes), 5); n > 0 {
			text += ", with " + strings.Join(l.Changes[:n], ", ")
			if more := len(l.Changes) - n; more > 0 {
				text += fmt.Sprintf(" and %d more", more)
			}
		}
		if evidence = append(evidence, diagnosis.Evidence{File: copies[l.Copy].Name, Text: text}); l.To > most.To {
			most = l
		}
	}
	r.add(diagnosis.LostRecords, fmt.Sprintf("the metadata log of %s was emptied or restored: the quorum has lost the records at offsets %d to %d, which %s still has",
		diagnosis.Nodes(lacking.Node), most.From, most.To-1, copies[most.Copy].Name), evidence...)
	return true
}

// compareIDs adds a finding for each copy with the wrong cluster id or directory id. It reports whether the cluster
// ids differ.
func (r *Report) compareIDs(m *metadatalog.Report) (differ bool) {
	properties := func(c metadatalog.Copy) string { return filepath.Join(filepath.Dir(c.Name), "meta.properties") }
	clusters := map[string][]int32{}
	var ids, disks []diagnosis.Evidence
	var replaced []int32
	for _, c := range m.Copies {
		if c.Cluster != "" {
			clusters[c.Cluster] = append(clusters[c.Cluster], c.Node)
			ids = append(ids, diagnosis.Evidence{File: properties(c), Text: fmt.Sprintf("node.id=%d, cluster.id=%s", c.Node, c.Cluster)})
		}
		for _, v := range r.voters {
			if v.ID == c.Node && v.Directory != "" && c.Directory != "" && !slices.ContainsFunc(m.Copies, func(c metadatalog.Copy) bool { return c.Directory == v.Directory }) {
				replaced = append(replaced, c.Node)
				disks = append(disks, diagnosis.Evidence{File: properties(c), Text: fmt.Sprintf("directory.id=%s, but the voter set has %s", c.Directory, v.Directory)})
			}
		}
	}
	if len(replaced) > 0 {
		r.add(diagnosis.DirectoryID, "the voter set has a different directory id for "+diagnosis.Nodes(replaced...)+": disks were replaced or reformatted", disks...)
	}
	if len(clusters) < 2 {
		return false
	}
	sorted := slices.Sorted(maps.Keys(clusters))
	slices.SortStableFunc(sorted, func(a, b string) int { return len(clusters[a]) - len(clusters[b]) })
	odd, most := sorted[0], sorted[len(sorted)-1]
	r.add(diagnosis.ClusterID, fmt.Sprintf("the cluster id is %s on %s, but %s on %s", odd, diagnosis.Nodes(clusters[odd]...), most, diagnosis.Nodes(clusters[most]...)), ids...)
	return true
}

// checkCluster adds the findings about registrations and partitions.
func (r *Report) checkCluster(m *metadatalog.Report) {
	at := func(format string, args ...any) diagnosis.Evidence {
		return diagnosis.Evidence{File: m.Checked, Text: fmt.Sprintf(format, args...)}
	}
	level := m.Features[metadata.VersionFeature]
	for _, n := range m.Registrations {
		supports := at("offset %d: %s %d (%s) registered with metadata.version %d to %d, and the cluster has %d", n.Offset, n.Role, n.ID, n.State, n.Min, n.Max, level)
		switch {
		case n.BlocksUpgrade:
			f := r.add(diagnosis.DepartedNode, fmt.Sprintf("%s %d is %s but still registered, and holds metadata.version at %s or below", n.Role, n.ID, n.State, metadata.Version(n.Max)), supports)
			if n.Role == "controller" {
				f.Command = "kraftd recover -config CONFIG -drop-controller ID"
			}
			f.Fill("ID", fmt.Sprint(n.ID))
		case n.Max > 0 && n.Max < level && (n.State == "voter" || n.State == "unfenced"):
			r.add(diagnosis.OldRelease, diagnosis.Nodes(n.ID)+" "+diagnosis.OldRelease.Problem(), supports)
		}
	}
	for _, f := range m.ForeignDirectories {
		if m.LeaderlessNow > 0 || m.Ended-f.LastTime < (10*time.Minute).Milliseconds() {
			r.add(diagnosis.DuplicateBroker, fmt.Sprintf("two processes use the broker id %d", f.Broker), at("%s", f.Text()))
		} else {
			r.Notes = append(r.Notes, "Earlier, "+f.Text())
		}
	}
	if i := slices.IndexFunc(m.Violations, func(v metadatalog.Violation) bool { return v.Rule != "LogMatching" }); i >= 0 && len(m.ForeignDirectories) == 0 {
		v := m.Violations[i]
		r.add(diagnosis.BrokenRule, "a controller broke the rule "+v.Rule, at("offset %d: %s", v.Offset, v.Says))
	}
	if m.LeaderlessNow > 0 {
		var evidence []diagnosis.Evidence
		for _, topic := range slices.Sorted(maps.Keys(m.Offline)) {
			evidence = append(evidence, at("at offset %d, %s has %s without a leader", m.To-1, topic, count(len(m.Offline[topic]), "partition")))
		}
		r.add(diagnosis.Offline, "the metadata log ends with "+count(m.LeaderlessNow, "partition")+" without a leader", evidence...)
	}
	if n := m.Elections.Unclean; n > 0 {
		r.Notes = append(r.Notes, count(n, "unclean election")+" may have lost messages. `quorate metadata check` lists the partitions")
	}
}

// inArchive reports whether name refers to a file inside an archive, which a suggested command could not open.
func inArchive(name string) bool {
	_, err := os.Stat(name)
	return err != nil
}
