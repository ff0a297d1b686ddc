package main

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Without its first batch and without a snapshot, a log that breaks the rules shows no violation. That must not be a pass.
func TestMetadataLogWithoutItsStart(t *testing.T) {
	const faulty = "../../traces/metadatalog/testdata/KAFKA-13173.log"
	code, stdout, stderr := quorate("metadata", "check", faulty)
	require.Equal(t, exitViolated, code, stdout+stderr)

	whole, err := os.ReadFile(faulty)
	require.NoError(t, err)
	rest := whole[12+binary.BigEndian.Uint32(whole[8:]):] // a batch begins with its offset and its length
	segment := filepath.Join(t.TempDir(), fmt.Sprintf("%020d.log", binary.BigEndian.Uint64(rest)))
	require.NoError(t, os.WriteFile(segment, rest, 0o644))
	code, stdout, stderr = quorate("metadata", "check", segment)
	assert.Equal(t, exitLimit, code, stdout+stderr)
	assert.Contains(t, stderr, "add the missing segments, or a snapshot")
}
