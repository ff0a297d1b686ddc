package volumes

// This file tracks which writes each volume holds, wherever it is mounted.

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/quorumstate"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// A write is a name, which appears unchanged in records and snapshots.
func writeName(number int) string { return fmt.Sprintf("write-%05d", number) }

var writePattern = regexp.MustCompile(`write-\d{5}`)

// volume is a formatted directory, wherever it is mounted.
type volume struct {
	node *simcluster.Node
	dir  string
	held content // at the last check
}

// content is what a start would find in a directory.
type content struct {
	ids    string
	epoch  int32
	writes map[string]bool
}

// readContent leaves out whatever it cannot read, which then counts as lost.
func readContent(disk fs.FS, dir string) content {
	c := content{writes: map[string]bool{}}
	if p, err := metaprops.Read(disk, dir); err == nil {
		c.ids = fmt.Sprintf("cluster %s, node %d, directory %s", p.ClusterID, p.NodeID, p.Directory)
	}
	dir = path.Join(dir, metadata.LogDir)
	read := func(name string) []byte {
		data, _ := fs.ReadFile(disk, path.Join(dir, name))
		return data
	}
	if election, _, err := quorumstate.Decode(read(quorumstate.FileName)); err == nil {
		c.epoch = election.Epoch
	}
	latest, _, _ := snapshot.Latest(disk, dir)
	c.addWrites(read(latest.FileName()))
	names, _ := disk.List(dir)
	for _, name := range names {
		if !strings.HasSuffix(name, ".log") {
			continue
		}
		for it := log.NewBatches(read(name)); it.Next(); {
			if it.Batch().End > latest.End { // a start skips the others
				c.addWrites(it.Batch().Bytes)
			}
		}
	}
	return c
}

func (c content) addWrites(data []byte) {
	for _, name := range writePattern.FindAll(data, -1) {
		c.writes[string(name)] = true
	}
}

func (c content) hasAny(writes []string) bool {
	return slices.ContainsFunc(writes, func(name string) bool { return c.writes[name] })
}

// lostSince returns an error if the directory has lost a part of its former content.
func (c content) lostSince(former content, acknowledged []string) error {
	for _, name := range acknowledged {
		if former.writes[name] && !c.writes[name] {
			return fmt.Errorf("it no longer has %s", name)
		}
	}
	if c.epoch < former.epoch {
		return fmt.Errorf("its epoch was %d, and is %d", former.epoch, c.epoch)
	}
	if c.ids != former.ids {
		return fmt.Errorf("its ids were %q, and are %q", former.ids, c.ids)
	}
	return nil
}
