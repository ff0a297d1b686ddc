package traces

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
