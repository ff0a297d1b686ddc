package defects

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

// A call is a flush because of the type that it is made on, and not because of its name.
func TestSitesAreFoundByType(t *testing.T) {
	const source = `package log

type Log struct{}
type file struct{}
type buffer struct{}

func (*Log) Flush()         {}
func (file) Sync()          {}
func (file) SyncDir(string) {}
func (buffer) Flush()       {}
func (buffer) Save()        {}
func (buffer) Sync(int)     {}
func WriteFile()            {}

func use(l *Log, embeds struct{ *Log }, f file, b buffer) {
	l.Flush()
	embeds.Flush()
	f.Sync()
	f.SyncDir("d")
	b.Flush()
	b.Save()
	b.Sync(1)
	WriteFile()
}
`
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, fstest.MapFS{
		"go.mod":          {Data: []byte("module " + module + "\n")},
		"impl/log/log.go": {Data: []byte(source)},
	}))
	sites, err := Sites(dir)
	require.NoError(t, err)
	var calls []string
	for _, s := range sites {
		calls = append(calls, s.Call)
	}
	require.Equal(t, []string{"l.Flush()", "embeds.Flush()", "f.Sync()", `f.SyncDir("d")`}, calls)
	require.Equal(t, "impl/log/log.go:16", sites[0].name())
}

func TestMatchNamesWhatDiffers(t *testing.T) {
	var sites []Site
	for _, f := range Flushes {
		file, call, _ := strings.Cut(f.Site, ": ")
		sites = append(sites, Site{File: file, Call: call})
	}
	pairs, err := Match(sites)
	require.NoError(t, err)
	require.NotEmpty(t, pairs)

	_, err = Match(sites[1:])
	require.ErrorContains(t, err, "not in the source: "+sites[0].Key())
	_, err = Match(append(sites, sites[0]))
	require.ErrorContains(t, err, "twice")
}
