package traces

// This file reports which nodes share a key, since only their digests can be compared.

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/traces/internal/stream"
)

// Key is a key of the digests in a recording, and the nodes that have used it.
type Key = stream.Key

// keysText lists the nodes between which no digests were compared.
func keysText(keys []Key) string {
	var users []string
	for _, k := range keys {
		text := fmt.Sprint(k.Nodes)
		if k.ID == "" {
			text += " in an earlier version"
		}
		users = append(users, text)
	}
	slices.Sort(users)
	return fmt.Sprintf("the contents of logs, batches and states were not compared between %d keys, used by nodes %s "+
		"(give all nodes the same quorate.trace.key.file or TraceKey)", len(keys), strings.Join(slices.Compact(users), ", "))
}

// linksAllNodes reports whether the latest key of each node has another user, and whether those keys connect all nodes. A key that
// the nodes shared only earlier says nothing about their later data.
func linksAllNodes(keys []Key) bool {
	all, linked := map[int32]bool{}, map[int32]bool{}
	keys = slices.DeleteFunc(slices.Clone(keys), func(k Key) bool { return len(k.Latest) == 0 })
	for _, k := range keys {
		for _, id := range k.Latest {
			all[id] = true
		}
	}
	if len(all) <= 1 {
		return true
	}
	if slices.ContainsFunc(keys, func(k Key) bool { return len(k.Nodes) == 1 }) {
		return false
	}
	linked[keys[0].Nodes[0]] = true
	for range keys { // each round links at least one more key, unless none can be
		for _, k := range keys {
			if slices.ContainsFunc(k.Nodes, func(id int32) bool { return linked[id] }) {
				for _, id := range k.Nodes {
					linked[id] = true
				}
			}
		}
	}
	return len(linked) == len(all)
}
