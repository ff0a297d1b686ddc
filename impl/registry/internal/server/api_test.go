package server_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/quorate/quorate/impl/registry/internal/server"
	"github.com/quorate/quorate/impl/registry/internal/state"
	"github.com/stretchr/testify/require"
)

// ask sends a request, and checks that the response is JSON and that an error has an error code.
func ask(t *testing.T, base, method, path, body string) (status int, answer any) {
	t.Helper()
	r, err := http.NewRequest(method, base+path, strings.NewReader(body))
	require.NoError(t, err)
	a, err := http.DefaultClient.Do(r)
	require.NoError(t, err)
	defer a.Body.Close()
	b, err := io.ReadAll(a.Body)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(b, &answer), "%s %s: %s", method, path, b)
	require.Equal(t, "application/vnd.schemaregistry.v1+json", a.Header.Get("Content-Type"), "%s %s", method, path)
	return a.StatusCode, answer
}

// has reports whether a response contains the wanted value. Objects may have more fields.
func has(answer, want any) bool {
	switch want := want.(type) {
	case map[string]any:
		answer, ok := answer.(map[string]any)
		for name, v := range want {
			ok = ok && has(answer[name], v)
		}
		return ok
	case []any:
		answer, ok := answer.([]any)
		return ok && slices.EqualFunc(answer, want, has)
	}
	return answer == want
}

// Every route responds as testdata/api.txt shows, and that file covers all routes.
func TestAPI(t *testing.T) {
	base := quorum(t, 1, nil)[0].http.URL
	b, err := os.ReadFile("testdata/api.txt")
	require.NoError(t, err)
	peerClient := map[string]bool{}
	mux := http.NewServeMux()
	for _, r := range server.Routes {
		mux.HandleFunc(r.Method+" "+r.Path, func(http.ResponseWriter, *http.Request) {})
	}
	var request string
	for i, line := range strings.Split(string(b), "\n") {
		if line == "" || line[0] == '#' {
			continue
		}
		if request == "" {
			request = line
			continue
		}
		method, rest, _ := strings.Cut(request, " ")
		path, body, _ := strings.Cut(rest, " ")
		r, err := http.NewRequest(method, path, nil)
		require.NoError(t, err)
		_, pattern := mux.Handler(r)
		peerClient[pattern] = true

		status, answer := ask(t, base, method, path, body)
		code, text, _ := strings.Cut(line, " ")
		require.Equal(t, code, strconv.Itoa(status), "line %d: %s: %v", i, request, answer)
		var want any
		require.NoError(t, json.Unmarshal([]byte(text), &want), "line %d", i+1)
		if status != 200 {
			e, _ := answer.(map[string]any)
			require.NotEmpty(t, e["message"])
			answer = e["error_code"]
		}
		require.True(t, has(answer, want), "line %d: %s: got %v, want %s", i, request, answer, text)
		request = ""
	}
	status, _ := ask(t, base+"/", "GET", "/config", "") // a base that ends with a slash
	require.Equal(t, 200, status)
	for _, r := range server.Routes {
		require.True(t, peerClient[r.Method+" "+r.Path], "%s %s is asked for nowhere", r.Method, r.Path)
	}
}

// A schema that an older version stored verbatim is still the same schema, with the same id.
func TestOldRows(t *testing.T) {
	m := quorum(t, 1, nil)[0]
	for _, op := range []state.Op{
		{SchemaType: "AVRO", Subject: "a", Schema: `{"name":"A","type":"record","fields":[{"type":"int","name":"x"}]}`},
		{SchemaType: "PROTOBUF", Subject: "p", Schema: `CgdhLnByb3RvIg4KAUESCQoBeBgBIAEoBWIGcHJvdG8z`}, // as the client for Python sends it
		{SchemaType: "PROTOBUF", Subject: "bad", Schema: `message X {`},
		{SchemaType: "JSON", Subject: "j", Schema: `{"type":12}`},
	} {
		op.Type = state.OpRegister
		r, _, err := m.registry.Write(t.Context(), op)
		require.NoError(t, err)
		require.Nil(t, r.Refused)
	}
	for _, c := range []struct{ method, path, body, want string }{
		{"POST", "/subjects/a/versions", `{"schema":"{\"type\":\"record\",\"name\":\"A\",\"fields\":[{\"name\":\"x\",\"type\":\"int\"}]}"}`, `{"id":1,"version":1}`},
		{"POST", "/subjects/other/versions", `{"schema":"{\"name\":\"A\",\"type\":\"record\",\"fields\":[{\"type\":\"int\",\"name\":\"x\"}]}"}`, `{"id":1,"version":1}`},
		{"GET", "/subjects/p/versions/1", ``, `{"id":2,"schema":"syntax = \"proto3\";\nmessage A {\n  int32 x = 1;\n}\n"}`},
		{"POST", "/subjects/p/versions", `{"schemaType":"PROTOBUF","schema":"syntax = \"proto3\"; message A { int32 x = 1; }"}`, `{"id":2,"version":1}`},
		{"GET", "/schemas/ids/3", ``, `{"schema":"message X {"}`},
		{"GET", "/schemas/ids/4", ``, `{"schema":"{\"type\":12}"}`},
	} {
		status, answer := ask(t, m.http.URL, c.method, c.path, c.body)
		var want any
		require.NoError(t, json.Unmarshal([]byte(c.want), &want))
		require.True(t, status == 200 && has(answer, want), "%s %s: %v", c.method, c.path, answer)
	}
	// Nothing is compatible with a schema that cannot be compared, unless checks are off.
	status, _ := ask(t, m.http.URL, "POST", "/subjects/j/versions", `{"schemaType":"JSON","schema":"{}"}`)
	require.Equal(t, 409, status)
	status, _ = ask(t, m.http.URL, "PUT", "/config/j", `{"compatibility":"NONE"}`)
	require.Equal(t, 200, status)
	status, _ = ask(t, m.http.URL, "POST", "/subjects/j/versions", `{"schemaType":"JSON","schema":"{}"}`)
	require.Equal(t, 200, status)
}

// A parsed schema's references count towards its size in the cache.
func TestParsedReferences(t *testing.T) {
	base := quorum(t, 1, nil)[0].http.URL
	status, _ := ask(t, base, "POST", "/subjects/large/versions", `{"schemaType":"JSON","schema":"{\"description\":\"`+strings.Repeat("x", 1<<20)+`\"}"}`)
	require.Equal(t, 200, status)
	heap := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	before := heap()
	for i := range 60 {
		body := fmt.Sprintf(`{"schemaType":"JSON","schema":"{\"$ref\":\"large\",\"title\":\"%d\"}","references":[{"name":"large","subject":"large","version":1}]}`, i)
		status, _ := ask(t, base, "POST", "/compatibility/subjects/none/versions", body)
		require.Equal(t, 200, status)
	}
	require.Less(t, heap()-before, int64(30<<20))
}
