package kraftproof

import (
	"fmt"

	"github.com/quorate/quorate/internal/proof/logic"
)

// This file bounds and describes the part of an example that bootstrap.fol and cluster-ids.fol add.

func hasControllers(t *logic.Theory) bool { return t.Sort("Image") != nil }

// boundControllers allows two sources, two ids, two directories, and an image for each log.
func boundControllers(t *logic.Theory, bounds *logic.Structure, logs int) {
	for name, n := range map[string]int{"Source": 3, "Id": 3, "Dir": 2, "Image": logs, "IdImage": logs} {
		bounds.Sizes[t.Sort(name)] = n
	}
	for name, value := range map[string]int{"noSource": 0, "defaultSource": 1, "noId": 0, "metadataDir": 0, "Node.lastDir": 1} {
		bounds.Define(name, func(logic.Args) int { return value })
	}
	bounds.Define("Dir.<=", func(a logic.Args) int { return logic.Truth(a[0] <= a[1]) })
}

func (v view) formatMetadata(sort string, value int) string {
	switch sort {
	case "Source":
		return []string{"none", "default", "custom"}[value]
	case "Id":
		return []string{"none", "X", "Y"}[value]
	case "IdImage":
		return "(id " + v.field("IdImage.id", value) + v.fields(sort, value, "nextId") + ")"
	}
	text := "(version " + v.field("Image.version", value) + v.fields(sort, value, "rest")
	if v.is("Image.inTransaction", value) {
		text += ", in a transaction" + v.fields(sort, value, "nextVersion", "nextRest")
	}
	return text + ")"
}

// metadata describes the last record of a log.
func (v view) metadata(x int) string {
	text := ":" + v.field("Log.last", x)
	if v.is("Log.setsId", x) {
		text += "(id " + v.field("Log.setsId", x) + ")"
	}
	return text
}

func (v view) controller(n int) string {
	text := fmt.Sprintf("%s's controller\t%s, image %s", id(n), v.field("Node.phase", n), v.field("Node.image", n)) +
		v.fields("Node", n, "claimed", "loaded", "source")
	for file, name := range []string{"zero checkpoint", "bootstrap.checkpoint"} {
		if v.is("Node.deleted", n, file) {
			text += ", " + name + " deleted"
		} else if v.is("Node.formatted", n, file) {
			text += ", " + name + " " + v.field("Node.formatted", n, file)
		}
	}
	return text
}

func (v view) clusterID(n int) string {
	text := fmt.Sprintf("%s's id\t%s in memory", id(n), v.field("Node.id", n)) + v.fields("Node", n, "target", "replicatesWithoutId")
	for dir := range v.size("Dir") {
		text += fmt.Sprintf(", directory %d: %s written, %s stored", dir, v.field("Node.meta", n, dir), v.field("Node.stored", n, dir))
	}
	if v.is("Node.scanEnd", n) {
		text += fmt.Sprintf(", scanned %s from %s up to %s",
			v.field("Node.scanned", n), v.where("Node.scannedFrom", n), v.field("Node.scanEnd", n))
	}
	return text
}
