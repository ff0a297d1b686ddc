package diagnosis

// This file decides whether absent nodes leave the voters without a majority.

import (
	"fmt"
	"slices"
)

// MajorityLost reports whether the voters cannot elect a leader without the absent nodes, and if so states that.
func MajorityLost(voters, absent []int32) (summary string, lost bool) {
	missing := slices.DeleteFunc(slices.Clone(voters), func(id int32) bool { return !slices.Contains(absent, id) })
	switch present := len(voters) - len(missing); {
	case len(missing) == 0, 2*present > len(voters):
		return "", false
	case len(voters) == 1:
		return fmt.Sprintf("there is no leader because %s cannot be reached, and is the only voter", Nodes(missing...)), true
	}
	return fmt.Sprintf("there is no leader because %s cannot be reached, which leaves no majority of the %d voters",
		Nodes(missing...), len(voters)), true
}
