package elect

// Permutations returns all permutations of n servers.
func Permutations(n int) [][MaxServers]uint8 { return permutations[n] }
