package command

import "testing"

// noSpace skips the test, since Windows has no file size limit.
func noSpace(t *testing.T, _ func()) { t.Skip("no limit for the size of files") }
