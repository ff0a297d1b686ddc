package main

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/kafka/records"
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

func TestMetadataLogOfNewerKafka(t *testing.T) {
	known := records.AppendBatch(nil, records.Batch{Epoch: 1}, records.Append(nil, &records.NoOpRecord{}, 0))
	newer := records.AppendBatch(slices.Clone(known), records.Batch{Base: 1, Epoch: 1}, []byte{1, 77, 0})
	for want, log := range map[int][]byte{exitHolds: known, exitLimit: newer} {
		segment := filepath.Join(t.TempDir(), "00000000000000000000.log")
		require.NoError(t, os.WriteFile(segment, log, 0o644))
		code, stdout, stderr := quorate("metadata", "check", segment)
		assert.Equal(t, want, code, stdout+stderr)
		assert.Equal(t, want == exitHolds, strings.Contains(stdout, "accepted"), stdout)
	}
}
