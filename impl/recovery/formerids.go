package recovery

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/properties"
)

// formerIDsKey is an entry of meta.properties. It is written together with the new id, and shares that file's second copy, so
// a node cannot lose it without losing its identity.
const formerIDsKey = "former.directory.ids"

func isFormerIDs(e properties.Entry) bool { return e.Key == formerIDsKey }

// FormerIDs returns the ids that a directory had before [Heal] replaced them, if [HealOptions].KeepsFormerIDs was set.
func FormerIDs(meta metaprops.Properties) []string {
	if i := slices.IndexFunc(meta.Other, isFormerIDs); i >= 0 {
		return strings.Split(meta.Other[i].Value, ",")
	}
	return nil
}

// withFormerID returns the other entries of a file, with its present directory id among the former ones.
func withFormerID(meta metaprops.Properties) []properties.Entry {
	ids := append(FormerIDs(meta), meta.Directory.String())
	others := slices.DeleteFunc(slices.Clone(meta.Other), isFormerIDs)
	return append(others, properties.Entry{Key: formerIDsKey, Value: strings.Join(ids, ",")})
}
