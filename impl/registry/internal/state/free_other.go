//go:build !linux && !darwin

package state

import "math"

// free cannot measure free space on this system, so a copy that does not fit fails when the disk is full.
func free(string) (int64, error) { return math.MaxInt64, nil }
