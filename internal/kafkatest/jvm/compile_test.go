package jvm

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func emptyFiles(t *testing.T, names ...string) string {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	for _, name := range names {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), nil, 0o644))
	}
	return dir
}

func TestClassPathOfASourceTree(t *testing.T) {
	dir := emptyFiles(t, "raft/build/classes/java/main/org/apache/kafka/raft/KafkaRaftClient.class",
		"raft/build/classes/java/test/org/apache/kafka/raft/MockLog.class", "raft/build/libs/kafka-raft-4.4.0-test.jar")
	var b build
	require.NoError(t, b.add(dir))
	assert.Equal(t, []string{filepath.Join(dir, "raft/build/classes/java/main")}, b.classPath)
	_, err := b.adaptedSources()
	require.ErrorIs(t, err, ErrUnknownBuild)
	assert.Regexp(t, `the class org\.apache\.kafka\.\S+ is missing`, err)
}

func TestUnusableBuilds(t *testing.T) {
	for file, want := range map[string]string{
		"kafka_2.13-4.1.0.tgz":                 "unpack an archive",
		"libs/kafka-raft.jar":                  "kafka-raft.jar: zip: not a valid zip file",
		"org/apache/kafka/clients/Admin.class": "no jar or class directory has org.apache.kafka.raft.KafkaRaftClient",
	} {
		_, err := Compile(t.Context(), t.TempDir(), emptyFiles(t, file))
		assert.ErrorContains(t, err, want)
	}
}

func TestMovedClassIsFound(t *testing.T) {
	b := build{classes: map[string]bool{"org.apache.kafka.raft.ReplicatedLog": true, "org.apache.kafka.other.Time": true}}
	for class, want := range map[string]string{
		"org.apache.kafka.raft.RaftLog": "org.apache.kafka.raft.ReplicatedLog", "org.apache.kafka.common.utils.Time": "org.apache.kafka.other.Time",
	} {
		found, err := b.locate(class)
		require.NoError(t, err)
		assert.Equal(t, want, found)
	}
}
