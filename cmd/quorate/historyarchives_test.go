package main

import (
	"archive/tar"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

func TestArchivesBesideHistories(t *testing.T) {
	packed := func(name, text string) string {
		var archive strings.Builder
		w := tar.NewWriter(&archive)
		require.NoError(t, w.AddFS(fstest.MapFS{name: {Data: []byte(text), Mode: 0o600}}))
		require.NoError(t, w.Close())
		return archive.String()
	}
	recording, err := os.ReadFile("../../traces/recorded/real-20/node-1.events.zst")
	require.NoError(t, err)
	put, get := answered("put", 1, 1, 2, `"key":"k","value":"a"`), answered("get", 2, 5, 6, `"key":"k","value":"a"`)
	store, log := storeHeader+put+get, logHeader+answered("append", 1, 1, 2, `"value":"a","offset":0`)
	for name, c := range map[string]struct {
		history, archive string
		code             int
	}{
		"a stale read":          {store, packed("b.ndjson", storeHeader+answered("get", 3, 8, 9, `"key":"k"`)), exitLimit},
		"the write of a read":   {storeHeader + get, packed("b.ndjson", storeHeader+put), exitLimit},
		"another run":           {store, packed("b.ndjson", log), exitLimit},
		"beside a violation":    {storeHeader + get, packed("b.ndjson", log), exitViolated},
		"a committed log":       {log, packed("committed.ndjson", `{"internal":true}`+"\n"), exitLimit},
		"traces beside a log":   {log, packed("node-1.events.zst", string(recording)), exitLimit},
		"traces beside a store": {store, packed("node-1.events.zst", string(recording)), exitHolds},
		"unreadable":            {store, "half", exitLimit},
		"unrelated":             {log, packed("server.log", "started\n"), exitHolds},
	} {
		t.Run(name, func(t *testing.T) {
			code, out := checkFiles(t, map[string]string{"history.ndjson": c.history, "host2.tar": c.archive}, ".")
			require.Equal(t, c.code, code, out)
			if code == exitLimit {
				require.Regexp(t, "host2.tar: undecided: .*: "+unpackIt, out)
			}
		})
	}
}
