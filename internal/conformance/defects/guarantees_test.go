package defects

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/planted"
)

func startup(old, new string) planted.Edit    { return edit("impl/metaprops/startup.go", old, new) }
func formatting(old, new string) planted.Edit { return edit("impl/format/run.go", old, new) }
func sources(old, new string) planted.Edit {
	return edit("impl/internal/controller/bootstrap.go", old, new)
}
func joining(old, new string) planted.Edit  { return edit("impl/kraftd/clusterid.go", old, new) }
func scanning(old, new string) planted.Edit { return edit("impl/node/scan.go", old, new) }
func upgrading(old, new string) planted.Edit {
	return edit("impl/internal/controller/features.go", old, new)
}

func editsOf(name string) []planted.Edit {
	all := slices.Concat(bootstraps, subjectFaults)
	return all[slices.IndexFunc(all, func(d planted.Fault) bool { return d.Name == name })].Edits
}

// negatedRows negates the guarantees of docs/protocol/bootstrap.md and docs/protocol/cluster-id.md. What is the beginning of the row.
var negatedRows = []planted.Fault{
	{Name: "format-writes-legacy", What: "format writes the zero checkpoint", Edits: []planted.Edit{
		formatting("\t\tif err := metaprops.Write(", `if zero, err := fs.ReadFile(fsys, path.Join(d.Path, metadata.LogDir, metadata.ZeroID.FileName())); err == nil {
			fs.WriteFile(fsys, path.Join(d.Path, metadata.LegacyFile), zero)
		}
		if err := metaprops.Write(`),
	}},
	{Name: "marked-first", What: "`meta.properties` marks a directory", Edits: []planted.Edit{
		formatting("if err := p.writeZero(", "metaprops.Write(fsys, d.Path, d.Properties)\nif err := p.writeZero("),
	}},
	{Name: "broker-with-zero", What: "brokers write neither", Edits: []planted.Edit{
		formatting("metadataDir && p.o.Controller && !d.Formatted", "metadataDir && !d.Formatted"),
	}},
	{Name: "zero-applied", What: "uncommitted records are not applied", Edits: editsOf("bootstrap-loaded")},
	{Name: "legacy-first", What: "records come from the zero checkpoint", Edits: editsOf("bootstrap-legacy-first")},
	{Name: "no-warning", What: "the node warns", Edits: []planted.Edit{sources(`slog.Warn("found two`, `slog.Debug("found two`)}},
	{Name: "written-again", What: "the bootstrap is written once", Edits: editsOf("bootstrap-again")},
	{Name: "no-transaction", What: "it is one transaction", Edits: editsOf("bootstrap-no-transaction")},
	{Name: "no-abort", What: "it is one transaction", Edits: editsOf("bootstrap-beside-part")},
	{Name: "not-atomic", What: "without transactions", Edits: []planted.Edit{
		activation("\t\treturn b.records, nil\n", "\t\tc.chunk = 1\n\t\treturn b.records, nil\n"),
	}},
	{Name: "writes-early", What: "other writes wait", Edits: editsOf("active-early")},
	{Name: "zero-deleted-early", What: "the zero checkpoint may be deleted", Edits: []planted.Edit{
		edit("impl/driver/snapshots.go", "\tif d.log.StartOffset() > 0 {\n", "\tif d.log.EndOffset() > 0 {\n"),
	}},
	{Name: "zero-replaced-early", What: "the zero checkpoint may be deleted", Edits: editsOf("snapshot-without-version")},
	{Name: "legacy-deleted-early", What: "an unneeded `bootstrap.checkpoint`", Edits: []planted.Edit{
		joining("\t\tcfg.Loaded = ", "\t\to.deleteLegacy(d.fsys(), d.log)\n\t\tcfg.Loaded = "),
	}},
	{Name: "legacy-always-parsed", What: "an outdated, unneeded", Edits: []planted.Edit{
		activation("\tif version > 0 {\n", "\tif _, err := c.source(); err != nil {\nreturn nil, err\n}\nif version > 0 {\n"),
	}},
	{Name: "legacy-ignored", What: "new software uses old directories", Edits: []planted.Edit{
		sources(`case l.Name != "" && len(l.Records) > 0:`, "case false:"),
	}},
	{Name: "finalized-early", What: "features reported as finalized", Edits: []planted.Edit{
		upgrading("\t\treturn nil, -1\n", "\t\treturn []wire.Feature{{Name: metadata.VersionFeature, Finalized: int16(metadata.LatestProduction)}}, 0\n"),
	}},

	{Name: "all-need-format", What: "brokers and observers may start", Edits: []planted.Edit{startup("return controller && hasZero", "return true")}},
	{Name: "none-needs-format", What: "bootstrap controllers may not", Edits: []planted.Edit{startup("return controller && hasZero", "return false")}},
	{Name: "no-directory-id", What: "an unformatted node writes", Edits: []planted.Edit{startup("NodeID: node, Directory: newID()}", "NodeID: node}")}},
	{Name: "snapshot-not-scanned", What: "it learns the id from", Edits: []planted.Edit{scanning("case m.SnapshotID.End > s.next:", "case false:")}},
	{Name: "used-before-stored", What: "the id is persisted before use", Edits: []planted.Edit{
		joining("\tif d.o.file != nil {\n\t\tif err := d.o.storeID", "\td.node.LearnClusterID(id)\n\tif d.o.file != nil {\n\t\tif err := d.o.storeID"),
	}},
	{Name: "uncommitted-adopted", What: "only a committed id", Edits: []planted.Edit{scanning(" && batches.Batch().End <= int64(m.HighWatermark)", "")}},
	{Name: "id-changes", What: "the id never changes", Edits: editsOf("id-of-others")},
	{Name: "foreign-registration", What: "the id never changes", Edits: []planted.Edit{edit("impl/brokers/register.go", "if q.ClusterID != e.ClusterID {", "if false {")}},
	{Name: "no-timeout", What: "a node restarted against another", Edits: []planted.Edit{
		joining("(!d.o.waitsForPeers() || n.Inconsistent())", "!d.o.waitsForPeers() && !n.Inconsistent()"),
	}},
	{Name: "null-refused", What: "an unformatted node joins whichever", Edits: []planted.Edit{
		edit("impl/wire/codec.go", "\tif !c.inconsistent(id) {\n\t\treturn false", "\tif id == nil {\nid = new(\"null\")\n}\nif !c.inconsistent(id) {\n\t\treturn false"),
	}},
	{Name: "no-wait-for-id", What: "without an id, requests carry null", Edits: []planted.Edit{
		edit("impl/kraftd/discover.go", "\tid, err := p.supervisor.Discover(", "\tif p.file.Broker {\nreturn nil\n}\nid, err := p.supervisor.Discover("),
	}},
	{Name: "upgrade-without-id", What: "the log has the id once", Edits: []planted.Edit{
		upgrading("records = append(records, metadata.AppendClusterID(nil, c.knownID()))", ""),
	}},
	{Name: "upgrade-draws-id", What: "a cluster keeps one id", Edits: []planted.Edit{
		upgrading("AppendClusterID(nil, c.knownID())", `AppendClusterID(nil, "3Db5QLSqSZieL3rJBUUegA")`),
	}},
	{Name: "leader-without-id", What: "a leader knows the id", Edits: []planted.Edit{startup(`case o.Bootstrap && id == "":`, "case false:")}},
	{Name: "drawn-id-used", What: "the first leader may generate", Edits: []planted.Edit{
		activation("\t\tat := len(b.features)\n", "\t\tc.cfg.Learn(b.cluster)\n\t\tat := len(b.features)\n"),
	}},
	{Name: "voters-need-format", What: "static voters need no formatting", Edits: []planted.Edit{startup("return !unformattedVoters", "return true")}},
}

// rowOfOldSoftware is the only guarantee that does not constrain this code.
const rowOfOldSoftware = "old software cannot use"

func TestEveryRowIsNegated(t *testing.T) {
	for _, page := range []string{"bootstrap.md", "cluster-id.md"} {
		text, err := os.ReadFile(filepath.Join(root(t), "docs", "protocol", page))
		require.NoError(t, err)
		_, table, found := strings.Cut(string(text), "| rule | whose |")
		require.True(t, found, page)
		table, _, _ = strings.Cut(table, "\n\n")
		for _, row := range strings.Split(table, "\n| ")[1:] {
			isNegated := slices.ContainsFunc(negatedRows, func(d planted.Fault) bool { return strings.HasPrefix(row, d.What) })
			assert.True(t, isNegated || strings.HasPrefix(row, rowOfOldSoftware), "%s: %s", page, row)
		}
	}
}

func TestNegatedRows(t *testing.T) { requireCheckFails(t, negatedRows) }
