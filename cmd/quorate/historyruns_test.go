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
	lacksA := `{"internal":true}` + "\n"
	const stale = "{:process 0 :type :invoke :f :write :value 1}\n{:process 0 :type :ok :f :write :value 1}\n" +
		"{:process 0 :type :invoke :f :read}\n{:process 0 :type :ok :f :read :value 2}\n"
	const staleText = "0\t:invoke\t:read\tnil\n0\t:ok\t:read\t2\n"
	const asks = "pass -together if they are one run, or -each"
	healthy := put + finds[len(storeHeader):]
	for name, c := range map[string]struct {
		files          files
		code, together int
		says           string
	}{
		"a lost write":   {files{"history-1.ndjson": put, "history-2.ndjson": misses(2)}, 1, 1, "history-2.ndjson:2  client 2"},
		"no false alarm": {files{"history-1.ndjson": put, "history-2.ndjson": finds}, 0, 0, "history-1.ndjson and 1 more"},
		"a log": {
			files{"history-1.ndjson": appends, "history-2.ndjson": logHeader + answered("read", 2, 5, 6, `"value":"","offset":0`)}, 1, 1, "a stale read",
		},
		"a value in two logs": {
			files{"history-1.ndjson": appends, "history-2.ndjson": strings.Replace(appends, `"client":1`, `"client":2`, 1)},
			2, 2, "history-1.ndjson:2 and history-2.ndjson:2: the same value is appended twice",
		},
		"a value in two tests": {
			files{"a/history.ndjson": appends, "b/history.ndjson": strings.Replace(appends, `"return":2`, `"return":3`, 1)}, 3, 2, asks,
		},
		"two committed logs": {
			files{"a/history.ndjson": appends, "a/committed.ndjson": lacksA, "b/history.ndjson": logHeader, "b/committed.ndjson": ""}, 3, 2, "logs differ",
		},
		"a compressed log":             {files{"history.ndjson": appends, "committed.ndjson.gz": zipped(t, lacksA)}, 1, 1, "not linearizable"},
		"rotated":                      {files{"history.ndjson.1": put, "history.ndjson": misses(1)}, 1, 1, "history.ndjson.1:2"},
		"rotated and compressed":       {files{"history.ndjson-20260102.gz": zipped(t, put), "history.ndjson": misses(1)}, 1, 1, "a lost write"},
		"rotated before the extension": {files{"history.1.ndjson": put, "history.ndjson": misses(1)}, 1, 1, "a lost write"},
		"a copy":                       {files{"history.ndjson.gz": zipped(t, healthy), "history.ndjson": healthy}, 0, 0, "2 operations"},
		"a copy of a part": {
			files{"history-1.ndjson": put, "history-1-copy.ndjson": put, "history-2.ndjson": misses(2)}, 1, 1, "a lost write",
		},
		"numbered tests":              {files{"history.1.ndjson": put, "history.2.ndjson": misses(1)}, 3, 1, asks},
		"a restarted client":          {files{"history-1.ndjson": put, "history-2.ndjson": finds, "history-3.ndjson": missesLater(2)}, 3, 1, asks},
		"a directory for each client": {files{"a/history.ndjson": put, "b/history.ndjson": misses(2)}, 3, 1, "as one run: not linearizable: a lost write"},
		"correct in two directories":  {files{"a/history.ndjson": put, "b/history.ndjson": finds}, 0, 0, "linearizable"},
		"one client twice at once":    {files{"history-1.ndjson": healthy, "history-2.ndjson": finds}, 3, 0, "at the same time"},
		"another label": {
			files{"history-1.ndjson": healthy, "history-2.ndjson": strings.Replace(misses(2), `"r"`, `"s"`, 1)}, 0, 0, "history-2.ndjson: key-value",
		},
		"another name":               {files{"history.ndjson": put, "client2.log": misses(2)}, 1, 1, "client2.log:2"},
		"a malformed part":           {files{"history-1.ndjson": put, "history-2.ndjson": finds + "{"}, 2, 2, "history-2.ndjson:3"},
		"a part without a header":    {files{"history.ndjson": healthy, "history.ndjson.1": "x"}, 2, 2, "history.ndjson.1"},
		"a rotated client's file":    {files{"c1.ndjson": healthy, "c1.ndjson.1": misses(2)[len(storeHeader):]}, 2, 2, "c1.ndjson.1"},
		"a wrong header":             {files{"c1.ndjson": healthy, "c2.log": strings.Replace(misses(2), "}", `,"host":"b"}`, 1)}, 2, 2, "c2.log:1"},
		"an unsupported compression": {files{"history.ndjson": healthy, "client2.jsonl.xz": "\xfd7zXZ\x00...."}, 2, 2, "client2.jsonl.xz"},
		"compressed Jepsen":          {files{"history.ndjson": healthy, "a/history.edn.gz": zipped(t, stale)}, 1, 1, "not linearizable"},
		"only Jepsen's text":         {files{"history.ndjson": healthy, "a/history.txt": staleText}, 1, 1, "not linearizable"},
		"unrelated files":            {files{"history.ndjson": healthy, "history.md": "# Notes", ".bash_history": "ls"}, 0, 0, "linearizable"},
	} {
		t.Run(name, func(t *testing.T) {
			code, output := checkFiles(t, c.files, ".")
			assert.Equal(t, c.code, code, output)
			assert.Contains(t, output, c.says)
			code, output = checkFiles(t, c.files, "-together", ".")
			assert.Equal(t, c.together, code, output)
		})
	}
	code, output := checkFiles(t, files{"a/history.ndjson": healthy, "b/history.ndjson": missesLater(2)}, "-each", "a", "b")
	assert.Equal(t, exitHolds, code, output)
	_, output = checkFiles(t, files{"history-1.ndjson": put, "history-2.ndjson": finds}, "-json", ".")
	assert.Contains(t, output, `"files":["history-1.ndjson","history-2.ndjson"]`)
}

func TestHistoriesBehindLinks(t *testing.T) {
	files := map[string]string{
		"run/host1/history.ndjson": storeHeader + answered("put", 1, 1, 2, `"key":"k","value":"a"`) + answered("get", 1, 3, 4, `"key":"k","value":"a"`),
		"mounted/history.ndjson":   storeHeader + answered("get", 2, 5, 6, `"key":"k"`),
		"unrelated/history.ndjson": "{",
	}
	code, output := checkFiles(t, files, "run")
	require.Equal(t, exitHolds, code, output)
	for link, target := range map[string]string{"host2": "../mounted", "again": "host1", "up": "..", "dangling": "nowhere"} {
		require.NoError(t, os.Symlink(target, "run/"+link))
	}
	code, stdout, stderr := quorate("history", "check", "-together", "-json", "run")
	assert.Equal(t, exitViolated, code, stdout+stderr)
	assert.Contains(t, stdout, `"files":["run/host1/history.ndjson","run/host2/history.ndjson"]`)

	require.NoError(t, os.Symlink("unmounted", "run/host1/client-2.ndjson"))
	code, _, stderr = quorate("history", "check", "run/host1")
	assert.Equal(t, exitUsage, code)
	assert.Contains(t, stderr, "client-2.ndjson")
}

// Jepsen repeats each key's operations in a folder. A key that is never read has no verdict by itself.
func TestCopiesOfKeysAreLeftOut(t *testing.T) {
	op := func(f, argument, result string) string {
		return fmt.Sprintf("{:process 0 :type :invoke :f %s :value %s}\n{:process 0 :type :ok :f %[1]s :value %[3]s}\n", f, argument, result)
	}
	files := map[string]string{
		"test/history.edn":                 op(":write", "[1 5]", "[1 5]") + op(":write", "[2 6]", "[2 6]") + op(":read", "[2 nil]", "[2 6]"),
		"test/independent/1/history.edn":   op(":write", "5", "5"),
		"test/independent/a/b/history.edn": op(":write", "5", "5"),
		// Maelstrom's further files, and our picture.
		"test/history.txt":        "0\t:invoke\t:write\t[1 5]\n",
		"test/results.edn":        "{:valid? true}\n",
		"test/node-logs/n0.log":   `{"src":"c1","dest":"n0","body":{"type":"read","key":1}}` + "\n",
		"test/1-history.edn.html": "<!DOCTYPE html>\n",
		// A test of which only the text is left.
		"text/history.txt":               "0\t:invoke\t:read\t[2 nil]\n0\t:ok\t:read\t[2 nil]\n0\t:invoke\t:write\t[1 5]\n0\t:ok\t:write\t[1 5]\n",
		"text/independent/1/history.edn": op(":write", "5", "5"),
	}
	for folder, want := range map[string]int{"test": exitHolds, "text": exitHolds, "test/independent": exitLimit} {
		code, output := checkFiles(t, files, folder)
		assert.Equal(t, want, code, output)
	}
}

// A history of Jepsen does not say how its registers begin, and its values are equal as Clojure's are.
func TestValuesOfJepsen(t *testing.T) {
	op := func(f, argument, result string) string {
		return fmt.Sprintf("{:process 0 :type :invoke :f %s :value %s}\n{:process 0 :type :ok :f %[1]s :value %[3]s}\n", f, argument, result)
	}
	fromZero := map[string]string{"history.edn": op(":read", "nil", "0")}
	for args, want := range map[string]int{".": exitLimit, "-initial 0 .": exitHolds, "-initial nil .": exitViolated} {
		code, output := checkFiles(t, fromZero, strings.Fields(args)...)
		assert.Equal(t, want, code, output)
	}
	for pair, want := range map[[2]string]int{
		{"{:a 1 :b #{2 3}}", "{:b #{3 2}, :a 1}"}: exitHolds, {"[1 2 3]", "(1 2 3N)"}: exitHolds, {"1.50", "15e-1"}: exitHolds,
		{"{:a 1 :b 2}", "{:a 2 :b 1}"}: exitViolated, {"[1 2 3]", "[3 2 1]"}: exitViolated, {"1", "1.0"}: exitViolated,
	} {
		code, output := checkFiles(t, map[string]string{"history.edn": op(":write", pair[0], pair[0]) + op(":read", "nil", pair[1])}, ".")
		assert.Equal(t, want, code, "%v: %s", pair, output)
	}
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
			exitLimit, "give each thread its own number"},
		"correct threads": {
			storeHeader + answered("put", 1, 0, 5, `"key":"k","value":"a"`) + answered("get", 1, 5, 9, `"key":"k","value":"a"`) + answered("get", 1, 8, 9, `"key":"x"`),
			exitHolds, "based on 3 answered"},
		"no answered read": {storeHeader + answered("put", 1, 0, 5, `"key":"k","value":"a"`), exitLimit, "no read or compare-and-set succeeded"},
		"only the lines suggest an order": {
			storeHeader + answered("put", 1, 5, 5, `"key":"k","value":"a"`) + answered("get", 1, 5, 5, `"key":"k"`), exitLimit, "the clock is too coarse"},
		"a value from nowhere":            {storeHeader + answered("get", 1, 0, 5, `"key":"k","value":"a"`), exitViolated, "a value that no client had written"},
		"a missing key as an empty value": {storeHeader + answered("get", 1, 0, 5, `"key":"k","value":""`), exitViolated, "record the read without a value"},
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
