package defects

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func startup(old, new string) Edit    { return Edit{"impl/metaprops/startup.go", old, new} }
func formatting(old, new string) Edit { return Edit{"impl/format/run.go", old, new} }
func sources(old, new string) Edit    { return Edit{"impl/internal/controller/bootstrap.go", old, new} }
func joining(old, new string) Edit    { return Edit{"impl/kraftd/clusterid.go", old, new} }
func scanning(old, new string) Edit   { return Edit{"impl/node/scan.go", old, new} }
func upgrading(old, new string) Edit  { return Edit{"impl/internal/controller/features.go", old, new} }

func editsOf(name string) []Edit {
	all := slices.Concat(bootstraps, subjectFaults)
	return all[slices.IndexFunc(all, func(d Defect) bool { return d.Name == name })].Edits
}

// negatedRows negates the guarantees of docs/kip-1170.md and docs/kip-1262.md. Wrong is the beginning of the row.
var negatedRows = []Defect{
	{Name: "format-writes-legacy", Wrong: "format writes the zero checkpoint", Edits: []Edit{
		formatting("\t\tif err := metaprops.Write(", `if zero, err := fs.ReadFile(fsys, path.Join(d.Path, metadata.LogDir, metadata.ZeroID.FileName())); err == nil {
			fs.WriteFile(fsys, path.Join(d.Path, metadata.LegacyFile), zero)
		}
		if err := metaprops.Write(`),
	}},
	{Name: "marked-first", Wrong: "`meta.properties` marks a directory", Edits: []Edit{
		formatting("if err := p.writeZero(", "metaprops.Write(fsys, d.Path, d.Properties)\nif err := p.writeZero("),
	}},
	{Name: "broker-with-zero", Wrong: "brokers write neither", Edits: []Edit{
		formatting("metadataDir && p.o.Controller && !d.Formatted", "metadataDir && !d.Formatted"),
	}},
	{Name: "zero-applied", Wrong: "uncommitted records are not applied", Edits: editsOf("bootstrap-loaded")},
	{Name: "legacy-first", Wrong: "records come from the zero checkpoint", Edits: editsOf("bootstrap-legacy-first")},
	{Name: "no-warning", Wrong: "the node warns", Edits: []Edit{sources(`slog.Warn("found two`, `slog.Debug("found two`)}},
	{Name: "written-again", Wrong: "the bootstrap is written once", Edits: editsOf("bootstrap-again")},
	{Name: "no-transaction", Wrong: "it is one transaction", Edits: editsOf("bootstrap-no-transaction")},
	{Name: "no-abort", Wrong: "it is one transaction", Edits: editsOf("bootstrap-beside-part")},
	{Name: "not-atomic", Wrong: "without transactions", Edits: []Edit{
		activation("\t\treturn b.records, nil\n", "\t\tc.chunk = 1\n\t\treturn b.records, nil\n"),
	}},
	{Name: "writes-early", Wrong: "other writes wait", Edits: editsOf("active-early")},
	{Name: "zero-deleted-early", Wrong: "the zero checkpoint may be deleted", Edits: []Edit{
		{"impl/driver/snapshots.go", "\tif d.log.StartOffset() > 0 {\n", "\tif d.log.EndOffset() > 0 {\n"},
	}},
	{Name: "zero-replaced-early", Wrong: "the zero checkpoint may be deleted", Edits: editsOf("snapshot-without-version")},
	{Name: "legacy-deleted-early", Wrong: "an unneeded `bootstrap.checkpoint`", Edits: []Edit{
		joining("\t\tcfg.Loaded = ", "\t\to.deleteLegacy(d.fsys(), d.log)\n\t\tcfg.Loaded = "),
	}},
	{Name: "legacy-always-parsed", Wrong: "an outdated, unneeded", Edits: []Edit{
		activation("\tif version > 0 {\n", "\tif _, err := c.source(); err != nil {\nreturn nil, err\n}\nif version > 0 {\n"),
	}},
	{Name: "legacy-ignored", Wrong: "new software uses old directories", Edits: []Edit{
		sources(`case l.Name != "" && len(l.Records) > 0:`, "case false:"),
	}},
	{Name: "finalized-early", Wrong: "features reported as finalized", Edits: []Edit{
		upgrading("\t\treturn nil, -1\n", "\t\treturn []wire.Feature{{Name: metadata.VersionFeature, Finalized: int16(metadata.LatestProduction)}}, 0\n"),
	}},

	{Name: "all-need-format", Wrong: "brokers and observers may start", Edits: []Edit{startup("return controller && hasZero", "return true")}},
	{Name: "none-needs-format", Wrong: "bootstrap controllers may not", Edits: []Edit{startup("return controller && hasZero", "return false")}},
	{Name: "no-directory-id", Wrong: "an unformatted node writes", Edits: []Edit{startup("NodeID: node, Directory: newID()}", "NodeID: node}")}},
	{Name: "snapshot-not-scanned", Wrong: "it learns the id from", Edits: []Edit{scanning("case m.SnapshotID.End > s.next:", "case false:")}},
	{Name: "used-before-stored", Wrong: "the id is persisted before use", Edits: []Edit{
		joining("\t<-d.begun\n\tif d.o.file", "\t<-d.begun\n\td.node.LearnClusterID(id)\n\tif d.o.file"),
	}},
	{Name: "uncommitted-adopted", Wrong: "only a committed id", Edits: []Edit{scanning(" && batches.Batch().End <= int64(m.HighWatermark)", "")}},
	{Name: "id-changes", Wrong: "the id never changes", Edits: editsOf("id-of-others")},
	{Name: "foreign-registration", Wrong: "the id never changes", Edits: []Edit{{"impl/brokers/register.go", "if q.ClusterID != e.ClusterID {", "if false {"}}},
	{Name: "no-timeout", Wrong: "a node restarted against another", Edits: []Edit{
		joining("(!d.o.waitsForPeers() || n.Inconsistent())", "!d.o.waitsForPeers() && !n.Inconsistent()"),
	}},
	{Name: "null-refused", Wrong: "an unformatted node joins whichever", Edits: []Edit{
		{"impl/wire/codec.go", "\tif !c.inconsistent(id) {\n\t\treturn false", "\tif id == nil {\nid = new(\"null\")\n}\nif !c.inconsistent(id) {\n\t\treturn false"},
	}},
	{Name: "no-wait-for-id", Wrong: "without an id, requests carry null", Edits: []Edit{
		{"impl/kraftd/discover.go", "\tid, err := p.supervisor.Discover(", "\tif p.file.Broker {\nreturn nil\n}\nid, err := p.supervisor.Discover("},
	}},
	{Name: "upgrade-without-id", Wrong: "the log has the id once", Edits: []Edit{
		upgrading("records = append(records, metadata.AppendClusterID(nil, c.knownID()))", ""),
	}},
	{Name: "upgrade-draws-id", Wrong: "a cluster keeps one id", Edits: []Edit{
		upgrading("AppendClusterID(nil, c.knownID())", `AppendClusterID(nil, "3Db5QLSqSZieL3rJBUUegA")`),
	}},
	{Name: "leader-without-id", Wrong: "a leader knows the id", Edits: []Edit{startup(`case o.Bootstrap && id == "":`, "case false:")}},
	{Name: "drawn-id-used", Wrong: "the first leader may generate", Edits: []Edit{
		activation("\t\tat := len(b.features)\n", "\t\tc.cfg.Learn(b.cluster)\n\t\tat := len(b.features)\n"),
	}},
	{Name: "voters-need-format", Wrong: "static voters need no formatting", Edits: []Edit{startup("return !unformattedVoters", "return true")}},
}

// rowOfOldSoftware is the only guarantee that does not constrain this code.
const rowOfOldSoftware = "old software cannot use"

func TestEveryRowIsNegated(t *testing.T) {
	for _, page := range []string{"kip-1170.md", "kip-1262.md"} {
		text, err := os.ReadFile(filepath.Join(root(t), "docs", page))
		require.NoError(t, err)
		_, table, found := strings.Cut(string(text), "| the KIP says |")
		require.True(t, found, page)
		table, _, _ = strings.Cut(table, "\n\n")
		for _, row := range strings.Split(table, "\n| ")[1:] {
			isNegated := slices.ContainsFunc(negatedRows, func(d Defect) bool { return strings.HasPrefix(row, d.Wrong) })
			assert.True(t, isNegated || strings.HasPrefix(row, rowOfOldSoftware), "%s: %s", page, row)
		}
	}
}

func TestNegatedRows(t *testing.T) { requireCheckFails(t, negatedRows) }
