package smallfile

import "strings"

// MarkFile holds the mark of the last process that has run a replica in a node's directory. It is no dot file, since
// "cp -a DIR/* COPY" must copy it.
const MarkFile = "process-mark"

// CopyMarkFile keeps a node from starting on the copy of a voter that was still running. It holds that voter's address.
const CopyMarkFile = "refused-copy"

// IsIncidental reports whether an entry of a node's directory holds no state, so that the directory still counts as empty.
func IsIncidental(name string) bool {
	return name == MarkFile || name == "lost+found" || strings.HasPrefix(name, ".")
}
