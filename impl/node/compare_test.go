package node

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/internal/copies"
)

// During a rolling upgrade, digests of different versions are not compared.
func TestDigestVersions(t *testing.T) {
	var c comparer
	c.add(copies.Digest{Offset: 7 | 1<<versionShift, Hash: 1})
	c.compare(2, []copies.Digest{{Offset: 7, Hash: 2}})
	require.Empty(t, c.trouble(time.Minute))
	c.compare(2, []copies.Digest{{Offset: 7 | 1<<versionShift, Hash: 2}})
	require.Contains(t, c.trouble(time.Minute), "at offset 7:")
}
