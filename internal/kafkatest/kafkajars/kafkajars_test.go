package kafkajars

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func writeRelease(t *testing.T, dir, jar string) string {
	list := fmt.Appendf(nil, "%x  %s\n", sha256.Sum256(nil), jar)
	require.NoError(t, os.CopyFS(dir, fstest.MapFS{jar: {}, sums: {Data: list}}))
	return dir
}

func TestLatestAsksMavenIfTheCacheIsOld(t *testing.T) {
	cache := t.TempDir()
	t.Setenv(cacheVar, cache)
	t.Setenv("PATH", "") // without Maven
	for _, version := range []string{"4.1.0", "4.10.0"} {
		writeRelease(t, filepath.Join(cache, version), "a.jar")
		asked := false
		r, err := Get(t.Context(), "", func(error) { asked = true })
		require.NoError(t, err)
		assert.Equal(t, version == "4.1.0", asked)
		assert.Equal(t, version, r.Version)
		assert.Contains(t, r.Note, "the cache")
	}
}

func TestSecondDownloadReplacesOnlyADamagedFirst(t *testing.T) {
	cache, r := t.TempDir(), &Release{Version: "4.1.0"}
	require.NoError(t, r.install(writeRelease(t, t.TempDir(), "first.jar"), cache))
	second := writeRelease(t, t.TempDir(), "second.jar")
	require.NoError(t, r.install(second, cache))
	require.NoError(t, os.Remove(filepath.Join(cache, r.Version, "first.jar")))
	require.NoError(t, r.install(second, cache))
	assert.FileExists(t, filepath.Join(cache, r.Version, "second.jar"))
}

func TestErrorsNameTheCause(t *testing.T) {
	assert.Equal(t, "[ERROR] no login", mavenReason("WARNING: a notice\n[ERROR] no login -> [Help 1]\n[ERROR] advice"))
	t.Setenv("JAVA_HOME", t.TempDir())
	_, err := Tool("javac")
	assert.ErrorContains(t, err, "which has no bin/javac")
}
