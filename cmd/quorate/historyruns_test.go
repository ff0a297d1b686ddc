package main

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// checkFiles runs history check in a directory with some files.
func checkFiles(t *testing.T, files map[string]string, args ...string) (code int, output string) {
	tree := fstest.MapFS{}
	for name, text := range files {
		tree[name] = &fstest.MapFile{Data: []byte(text)}
	}
	t.Chdir(t.TempDir())
	require.NoError(t, os.CopyFS(".", tree))
	code, stdout, stderr := quorate(append([]string{"history", "check"}, args...)...)
	return code, stdout + stderr
}

const (
	storeHeader = `{"v":1,"type":"history","object":"key-value","run":"r","clock":"ms"}` + "\n"
	logHeader   = `{"v":1,"type":"history","run":"r","clock":"ms"}` + "\n"
)

func answered(kind string, client, call, end int, fields string) string {
	return fmt.Sprintf(`{"type":%q,"client":%d,"call":%d,"return":%d,"outcome":"ok",%s}`+"\n", kind, client, call, end, fields)
}

func TestFilesOfOneRun(t *testing.T) {
	put := storeHeader + answered("put", 1, 1, 2, `"key":"k","value":"a"`)
	misses := func(client int) string { return storeHeader + answered("get", client, 5, 6, `"key":"k"`) }
	missesLater := func(client int) string { return storeHeader + answered("get", client, 20, 21, `"key":"k"`) }
	finds := storeHeader + answered("get", 2, 5, 6, `"key":"k","value":"a"`)
	appends := logHeader + answered("append", 1, 1, 2, `"value":"a","offset":0`)
	type files = map[string]string
	for name, c := range map[string]struct {
		files files
		code  int
		says  string
	}{
		"a lost write": {
			files{"history-1.ndjson": put, "history-2.ndjson": misses(2)},
			exitViolated, "history-2.ndjson:2  client 2",
		},
		"no false alarm": {
			files{"history-1.ndjson": put, "history-2.ndjson": finds},
			exitHolds, "checked together: history-1.ndjson, history-2.ndjson",
		},
		"a log": {
			files{"history-1.ndjson": appends, "history-2.ndjson": logHeader + answered("read", 2, 5, 6, `"value":"","offset":0`)},
			exitViolated, "a stale read",
		},
		"a value in two logs": {
			files{"history-1.ndjson": appends, "history-2.ndjson": strings.Replace(appends, `"client":1`, `"client":2`, 1)},
			exitUsage, "history-1.ndjson:2 and history-2.ndjson:2 append the same value",
		},
		"rotated": {
			files{"history.ndjson.1": put, "history.ndjson": misses(1)},
			exitViolated, "history.ndjson.1:2",
		},
		"rotated by date": {
			files{"history.ndjson-20260102": put, "history.ndjson": misses(1)},
			exitViolated, "a lost write",
		},
		"a rotated copy": {
			files{"history.ndjson.1": put, "history.ndjson": put},
			exitHolds, "history.ndjson.1: key-value",
		},
		"a copy of a part": {
			files{"history-1.ndjson": put, "history-1-copy.ndjson": put, "history-2.ndjson": misses(2)},
			exitViolated, "a lost write",
		},
		"rotated by the hour": {
			files{"history.ndjson.2026-01-02T10": put, "history.ndjson": misses(1)},
			exitViolated, "if these files are of separate runs",
		},
		"rotated before the extension": {
			files{"history.1.ndjson": put, "history.ndjson": misses(1)},
			exitViolated, "a lost write",
		},
		"numbered runs": {
			files{"history.1.ndjson": put, "history.2.ndjson": misses(1)},
			exitHolds, "count as 2 runs",
		},
		"a later run": {
			files{"history-1.ndjson": put, "history-2.ndjson": misses(2), "history-3.ndjson": missesLater(2)},
			exitViolated, "count as 2 runs",
		},
		"two runs of two clients": {
			files{"history-1.ndjson": put, "history-2.ndjson": finds, "history-3.ndjson": missesLater(1), "history-4.ndjson": missesLater(2)},
			exitHolds, "checked together: history-3.ndjson, history-4.ndjson",
		},
		"a restarted client": {
			files{"history-1.ndjson": put + answered("get", 1, 30, 31, `"key":"x"`), "history-2.ndjson": finds, "history-3.ndjson": missesLater(2)},
			exitViolated, "history-3.ndjson:2  client 2",
		},
		"one client twice at once": {
			files{"history-1.ndjson": finds + put[len(storeHeader):], "history-2.ndjson": misses(2)},
			exitHolds, "count as 2 runs",
		},
		"clients in common": {
			files{"history.ndjson": put, "history-1.ndjson": misses(1)},
			exitHolds, "have clients in common",
		},
		"another label": {
			files{"history-1.ndjson": put, "history-2.ndjson": strings.Replace(misses(2), `"r"`, `"s"`, 1)},
			exitHolds, "history-2.ndjson: key-value",
		},
		"another directory": {
			files{"a/history.ndjson": put, "b/history.ndjson": misses(2)},
			exitHolds, "checked separately: a/history.ndjson, b/history.ndjson",
		},
		"another clock": {
			files{"history-1.ndjson": put, "history-2.ndjson": strings.Replace(misses(2), `"ms"`, `"us"`, 1)},
			exitHolds, "checked separately",
		},
		"a malformed part": {
			files{"history-1.ndjson": put, "history-2.ndjson": finds + "{"},
			exitUsage, "history-2.ndjson:3",
		},
		"Jepsen's text": {
			files{"history.ndjson": put, "a/history.txt": ""},
			exitHolds, "left out: a/history.txt",
		},
		"another packing": {
			files{"history.ndjson": put, "history.edn.gz": ""},
			exitHolds, "left out: history.edn.gz",
		},
		"an unreadable part": {
			files{"history.ndjson": put, "history.ndjson.1": "x"},
			exitHolds, "left out: history.ndjson.1 has no header",
		},
		"another name": {
			files{"history.ndjson": put, "client2.jsonl": misses(2)},
			exitHolds, "left out: client2.jsonl",
		},
	} {
		t.Run(name, func(t *testing.T) {
			code, output := checkFiles(t, c.files, ".")
			assert.Equal(t, c.code, code, output)
			assert.Contains(t, output, c.says)
		})
	}
	code, output := checkFiles(t, files{"history.ndjson": put, "client2.jsonl": misses(2)}, ".", "client2.jsonl", "history.ndjson")
	assert.Equal(t, exitViolated, code, output)
	assert.NotContains(t, output, "left out")

	_, output = checkFiles(t, files{"history-1.ndjson": put, "history-2.ndjson": finds, "history-3.ndjson": missesLater(1), "history.md": "", ".bash_history": ""}, "-json", ".")
	assert.Contains(t, output, `"files":["history-1.ndjson","history-2.ndjson"],"sharedLabel":true`)
	assert.NotContains(t, output, "left out")
}

func TestExplanationsOfHistories(t *testing.T) {
	const jepsen = "{:process %d :type :invoke :f %s :value %s}\n{:process %[1]d :type :ok :f %[2]s :value %[4]s}\n"
	for name, c := range map[string]struct {
		history string
		code    int
		says    string
	}{
		"a client misses its own write": {
			storeHeader + answered("put", 1, 0, 5, `"key":"k","value":"a"`) + answered("put", 1, 5, 10, `"key":"k","value":"b"`) +
				answered("get", 1, 10, 15, `"key":"k","value":"a"`), exitViolated, `
  a stale read, for the key "k"
    line 2  client 1  0s to 5ms     put "a"  is acknowledged
    line 3  client 1  5ms to 10ms   put "b"  is acknowledged
    line 4  client 1  10ms to 15ms  get      returns "a", but the key could only hold "b"
  a client's operations keep their order, even where their times touch
`},
		"two clients miss each other's writes": {
			storeHeader + answered("put", 1, 0, 5, `"key":"x","value":"a"`) + answered("get", 1, 5, 9, `"key":"y"`) +
				answered("put", 2, 0, 5, `"key":"y","value":"b"`) + answered("get", 2, 5, 9, `"key":"x"`), exitViolated, `
  operations that contradict each other
    line 2  client 1  0s to 5ms   "x": put "a"  is acknowledged
    line 4  client 2  0s to 5ms   "y": put "b"  is acknowledged
    line 3  client 1  5ms to 9ms  "y": get      returns nothing
    line 5  client 2  5ms to 9ms  "x": get      returns nothing
`},
		"a client with several threads": {
			storeHeader + answered("put", 1, 0, 5, `"key":"k","value":"a"`) + answered("get", 1, 5, 9, `"key":"k"`) + answered("get", 1, 8, 9, `"key":"x"`),
			exitHolds, "only the times order the operations of the clients [1]"},
		"only the lines suggest an order": {
			storeHeader + answered("put", 1, 5, 5, `"key":"k","value":"a"`) + answered("get", 1, 5, 5, `"key":"k"`), exitLimit, "the clock is too coarse"},
		"a value from nowhere": {storeHeader + answered("get", 1, 0, 5, `"key":"k","value":"a"`), exitViolated, "a value that no client had written"},
		"a log": {logHeader + answered("append", 1, 0, 5, `"value":"a","offset":0`) + answered("read", 1, 5, 9, `"value":"","offset":0`), exitViolated, `
  a stale read
    line 2  client 1  0s to 5ms   append "a"  is acknowledged at offset 0
    line 3  client 1  5ms to 9ms  read        returns the end offset 0, and no record
`},
		"a register of Jepsen": {
			fmt.Sprintf(jepsen, 12, ":write", "846", "846") + fmt.Sprintf(jepsen, 13, ":write", "853", "853") + fmt.Sprintf(jepsen, 14, ":read", "nil", "846"),
			exitViolated, `
  a stale read
    lines 1, 2  client 12  index 0 to 1  write 846  is acknowledged
    lines 3, 4  client 13  index 2 to 3  write 853  is acknowledged
    lines 5, 6  client 14  index 4 to 5  read       returns 846, but the register could only hold 853
`},
		"a lock of Jepsen": {
			strings.Repeat(fmt.Sprintf(jepsen, 1, ":acquire", "nil", "nil")+fmt.Sprintf(jepsen, 1, ":release", "nil", "nil"), 20) +
				fmt.Sprintf(jepsen, 1, ":acquire", "nil", "nil") + fmt.Sprintf(jepsen, 2, ":acquire", "nil", "nil"), exitViolated, `
    lines 81, 82  client 1  index 80 to 81  acquire  is acknowledged
    lines 83, 84  client 2  index 82 to 83  acquire  is acknowledged
`},
	} {
		t.Run(name, func(t *testing.T) {
			code, output := checkFiles(t, map[string]string{"history.ndjson": c.history}, "-picture", "pictures", ".")
			assert.Equal(t, c.code, code, output)
			assert.Contains(t, output, c.says)
			assert.NotContains(t, output, "no picture")
			assert.NotContains(t, output, "not shown")
		})
	}
}
