package bundle

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"os"
	"path/filepath"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"
)

func zipOf(t *testing.T, name string, content []byte) []byte {
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	w, err := z.Create(name)
	require.NoError(t, err)
	_, err = w.Write(content)
	require.NoError(t, err)
	require.NoError(t, z.Close())
	return b.Bytes()
}

// tarOf returns an archive that contains a symbolic link to the path outside, followed by one file.
func tarOf(t *testing.T, outside, name string, content []byte) []byte {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	require.NoError(t, w.WriteHeader(&tar.Header{Typeflag: tar.TypeSymlink, Name: "link", Linkname: outside}))
	require.NoError(t, w.WriteHeader(&tar.Header{Name: name, Size: int64(len(content))}))
	_, err := w.Write(content)
	require.NoError(t, err)
	require.NoError(t, w.Close())
	return b.Bytes()
}

func TestArchives(t *testing.T) {
	outside, temp := t.TempDir(), t.TempDir()
	t.Chdir(t.TempDir())
	t.Setenv("TMPDIR", temp)
	text := []byte("text")
	plain := tarOf(t, outside, "a/b.log", text)
	var gz bytes.Buffer
	z := gzip.NewWriter(&gz)
	z.Write(plain)
	require.NoError(t, z.Close())
	zst, err := zstd.NewWriter(nil)
	require.NoError(t, err)
	for _, c := range []struct {
		content []byte
		want    string
	}{
		{plain, "in/a/b.log"}, {gz.Bytes(), "in/a/b.log"}, {zst.EncodeAll(plain, nil), "in/a/b.log"},
		{zipOf(t, `a\b.log`, text), "in/a/b.log"},
		{zipOf(t, "pod.tgz", gz.Bytes()), "in/pod.tgz/a/b.log"},
		{zipOf(t, "../../b.log", text), "in/b.log"},
		{tarOf(t, outside, "link/b.log", text), "in/link/b.log"},
		{text, "in"},
	} {
		require.NoError(t, os.WriteFile("in", c.content, 0o600))
		b, err := Open([]string{"in"}, nil)
		require.NoError(t, err)
		require.Empty(t, b.Unread)
		require.Len(t, b.Files, 1)
		require.Equal(t, filepath.FromSlash(c.want), b.Files[0].Name)
		got, err := os.ReadFile(b.Files[0].Path)
		require.NoError(t, err)
		require.Equal(t, text, got)
		require.NoError(t, b.Close())
		for _, dir := range []string{outside, temp} {
			left, err := os.ReadDir(dir)
			require.NoError(t, err)
			require.Empty(t, left, c.want)
		}
	}
}

func TestRefusals(t *testing.T) {
	t.Chdir(t.TempDir())
	big := make([]byte, 2<<20)
	small := tarOf(t, ".", "a", make([]byte, 2000))
	for want, content := range map[string][]byte{
		"unpacks to more than 1 MiB":          zipOf(t, "a", big),
		"more than 1 MiB: unpack":             tarOf(t, ".", "a", big),
		"nested more than 1 deep":             zipOf(t, "a.zip", zipOf(t, "a", nil)),
		"cannot fully unpack the tar archive": small[:2000],
		"cannot fully unpack the zip archive": zipOf(t, "a", nil)[:40],
		"7z archives are not supported":       []byte("7z\xbc\xaf\x27\x1c"),
		"xz compression is not supported: u":  []byte("\xfd7zXZ\x00"),
	} {
		require.NoError(t, os.WriteFile("in", content, 0o600))
		b, err := Limits{Files: 10, Bytes: 1 << 20, Depth: 1}.Open([]string{"in"}, nil)
		if err == nil {
			require.Empty(t, b.Files, want)
			require.Len(t, b.Unread, 1, want)
			err = b.Unread[0]
			require.NoError(t, b.Close())
		}
		require.ErrorContains(t, err, want)
	}
}

// TestRepeatedAndBadEntries checks that no entry replaces another, and that a bad entry costs only itself.
func TestRepeatedAndBadEntries(t *testing.T) {
	t.Chdir(t.TempDir())
	type entry struct{ name, text, link string }
	repeated := []entry{{name: "a/b.log", text: "one"}, {name: "./a/b.log", text: "two"}, {name: "a/b.log", text: "one"}, {name: "a/b.log/c", text: "below a file"}, {name: "z", text: "last"}}
	var asTar, asZip bytes.Buffer
	w, z := tar.NewWriter(&asTar), zip.NewWriter(&asZip)
	for _, e := range append(repeated, entry{name: "z", link: "./z"}, entry{name: "y", link: "missing"}) {
		h := &tar.Header{Name: e.name, Size: int64(len(e.text)), Linkname: e.link, Typeflag: tar.TypeLink}
		if e.link == "" {
			h.Typeflag = tar.TypeReg
			f, err := z.Create(e.name)
			require.NoError(t, err)
			f.Write([]byte(e.text))
		}
		require.NoError(t, w.WriteHeader(h))
		w.Write([]byte(e.text))
	}
	require.NoError(t, w.Close())
	require.NoError(t, z.Close())
	for _, content := range [][]byte{asTar.Bytes(), asZip.Bytes()} {
		require.NoError(t, os.WriteFile("in", content, 0o600))
		b, err := Open([]string{"in"}, nil)
		require.NoError(t, err)
		found := map[string]string{}
		for _, f := range b.Files {
			text, err := os.ReadFile(f.Path)
			require.NoError(t, err)
			found[filepath.ToSlash(f.Name)] = string(text)
		}
		require.Equal(t, map[string]string{"in/a/b.log": "one", "in/(copy 2)/a/b.log": "two", "in/z": "last"}, found)
		require.Len(t, b.Unread, 1)
		require.ErrorContains(t, b.Unread[0], "a/b.log/c")
		require.NoError(t, b.Close())
	}
}
