package starts

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/quorumstate"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simcluster/controllers"
	"github.com/quorate/quorate/spec/clusterid"
)

// This file writes and reads the files of a stopped node.

// dirs are the log directories of every node, the metadata log's first.
var dirs = [clusterid.MaxDirs]string{"/metadata", "/data"}

var (
	logDir     = path.Join(dirs[0], metadata.LogDir)
	zeroFile   = path.Join(logDir, metadata.ZeroID.FileName())
	legacyFile = path.Join(dirs[0], metadata.LegacyFile)
)

// idPrefix begins the text of each cluster id of the specification.
const idPrefix = "SimulatedClusterName"

func idText(id clusterid.ID) string {
	if id == clusterid.NoID {
		return ""
	}
	return fmt.Sprintf("%s%dA", idPrefix, id)
}

// records are the values of metadata records.
type records [][]byte

var (
	beginRecord = records{metadata.AppendBeginTransaction(nil, "Bootstrap records")}
	endRecord   = records{metadata.AppendEndTransaction(nil)}
	abortRecord = records{metadata.AppendAbortTransaction(nil, "Controller failover")}
)

func versionRecord(v metadata.Version) records {
	return records{metadata.AppendFeatureLevel(nil, metadata.VersionFeature, int16(v))}
}

// String describes the records that both specifications know, and so leaves out registrations.
func (r records) String() string {
	var list []string
	for _, value := range r {
		decoded, err := metadata.Decode(value)
		if err != nil {
			list = append(list, err.Error())
		} else if decoded.Type != metadata.TypeRegisterController {
			list = append(list, decoded.String())
		}
	}
	return strings.Join(list, " ")
}

// batch is one record of a specification's log. It is a LeaderChange if it has no values.
type batch struct {
	epoch  uint8
	values records
}

// storedLog is the log of a specification's node.
type storedLog struct {
	batches []batch
	// snapshotEnd counts the batches that a snapshot with the given contents covers. If trimmed, the log lacks them.
	snapshotEnd uint8
	contents    records
	trimmed     bool
}

func (n *node) writeFile(name string, content []byte) {
	n.ExpectDamage()
	n.t.must(fs.MkdirAll(n.Disk(), path.Dir(name)))
	n.t.must(fs.WriteFile(n.Disk(), name, content))
}

func (n *node) readFile(name string) []byte {
	content, err := fs.ReadFile(n.Disk(), name)
	n.t.must(err)
	return content
}

func (n *node) has(name string) bool { return fs.Exists(n.Disk(), name) }

func (n *node) directoryID(dir int) metaprops.DirectoryID {
	return metaprops.DirectoryID{1, byte(n.id), byte(dir)}
}

// writeMeta writes the meta.properties of each directory.
func (n *node) writeMeta(files [clusterid.MaxDirs]clusterid.Meta) {
	versions := [...]string{
		clusterid.Broken: "\x00", clusterid.VersionZero: "0", clusterid.WithoutID: "1", clusterid.ByFormat: "1", clusterid.ByNode: "2",
	}
	for dir, m := range files {
		if m.Form == clusterid.Missing {
			continue
		}
		text := fmt.Appendf(nil, "directory.id=%s\nnode.id=%d\nversion=%s\n", n.directoryID(dir), n.id, versions[m.Form])
		if m.ID != clusterid.NoID {
			text = fmt.Appendf(text, "cluster.id=%s\n", idText(m.ID))
		}
		n.writeFile(path.Join(dirs[dir], metaprops.FileName), text)
	}
}

func formattedWith(id clusterid.ID) [clusterid.MaxDirs]clusterid.Meta {
	return [...]clusterid.Meta{{Form: clusterid.ByFormat, ID: id}, {Form: clusterid.ByFormat, ID: id}}
}

// storedIDs returns the cluster id of each directory. It is empty for an unusable file.
func storedIDs(disk fs.FS) (ids [clusterid.MaxDirs]string) {
	for i, dir := range dirs {
		if p, err := metaprops.Read(disk, dir); err == nil {
			ids[i] = p.ClusterID
		}
	}
	return ids
}

// voterRecords returns the control records of a dynamic quorum of the node alone, if it is configured as one.
func (n *node) voterRecords() []log.ControlRecord {
	if n.settings[controllers.ServersKey] != n.Addr() {
		return nil
	}
	endpoints := []log.VoterEndpoint{{Name: controllers.ListenerName, Host: n.Name, Port: simcluster.Port}}
	voters := []log.Voter{{ID: n.id, Directory: n.directoryID(0), MaxVersion: 1, Endpoints: endpoints}}
	return []log.ControlRecord{log.KRaftVersionControl(1), log.KRaftVotersControl(voters)}
}

const timestamp = 1

func (n *node) writeCheckpoint(dir string, id snapshot.ID, contents records, voters []log.ControlRecord) {
	n.t.must(fs.MkdirAll(n.Disk(), dir))
	w, err := snapshot.Create(n.Disk(), dir, id, timestamp, voters...)
	n.t.must(err)
	n.t.must(w.Append(contents))
	n.t.must(w.Freeze())
}

func (n *node) writeZero(contents records) {
	n.writeCheckpoint(logDir, metadata.ZeroID, contents, n.voterRecords())
}

func (n *node) writeLegacy(contents records) {
	n.writeCheckpoint(dirs[0], metadata.ZeroID, contents, nil)
	n.t.must(n.Disk().Rename(path.Join(dirs[0], metadata.ZeroID.FileName()), legacyFile))
	n.t.must(n.Disk().SyncDir(dirs[0]))
}

// writeLog writes a log that one leader has written, with the files of a node that has run. It returns its end offset.
func (n *node) writeLog(stored storedLog, leader int32) int64 {
	if stored.batches == nil {
		return 0
	}
	n.t.must(fs.MkdirAll(n.Disk(), logDir))
	l, _, err := log.Open(n.Disk(), logDir, log.Config{})
	n.t.must(err)
	defer l.Close()
	election := quorumstate.Election{Leader: quorumstate.None, Voted: quorumstate.None}
	unwritten := n.voterRecords()
	for i, b := range stored.batches {
		election.Epoch = int32(b.epoch)
		if b.values == nil {
			_, err = l.AppendLeaderChange(election.Epoch, leader, []int32{leader}, []int32{leader}, timestamp, unwritten...)
			unwritten = nil
		} else {
			_, err = l.AppendData(election.Epoch, b.values, timestamp)
		}
		n.t.must(err)
		if i+1 != int(stored.snapshotEnd) {
			continue
		}
		n.writeCheckpoint(logDir, snapshot.ID{End: l.EndOffset(), Epoch: election.Epoch}, stored.contents, n.voterRecords())
		if stored.trimmed {
			n.t.must(l.AdvanceStart(l.EndOffset(), election.Epoch))
		}
	}
	n.t.must(l.Flush())
	state, err := quorumstate.Encode(election, 0, nil)
	n.t.must(err)
	n.writeFile(path.Join(logDir, quorumstate.FileName), state)
	n.writeFile(path.Join(dirs[0], "incarnation"), []byte("1\n")) // its recording does not begin with its first start
	return l.EndOffset()
}

// files returns the names of the files in the log's directory that have an extension, in order.
func (n *node) files(extension string) []string {
	names, _ := n.Disk().List(logDir) // a node that has never run has no such directory
	slices.Sort(names)
	return slices.DeleteFunc(names, func(name string) bool { return path.Ext(name) != extension })
}

// readBatches returns the batches of metadata records in the log, from an offset on.
func (n *node) readBatches(from int64) (batches []records) {
	for _, name := range n.files(".log") {
		for all := log.NewBatches(n.readFile(path.Join(logDir, name))); all.Next(); {
			b := all.Batch()
			if b.Control || b.Base < from {
				continue
			}
			var values records
			n.t.must(b.Records(func(r log.Record) error {
				values = append(values, r.Value)
				return nil
			}))
			batches = append(batches, values)
		}
	}
	return batches
}
