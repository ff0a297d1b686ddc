//go:build !unix

package server

import "math"

// descriptorLimit returns no limit, because this system reports none.
func descriptorLimit() int { return math.MaxInt32 }
