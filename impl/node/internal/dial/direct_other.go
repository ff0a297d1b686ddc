//go:build !unix

package dial

import "errors"

// writeDescriptor writes nothing, so the caller falls back to a blocking write.
func writeDescriptor(uintptr, []byte) (int, error) { return 0, errors.ErrUnsupported }
