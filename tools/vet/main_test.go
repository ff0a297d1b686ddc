package main

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"golang.org/x/tools/go/packages"
)

func TestMistakesOnAnotherSystem(t *testing.T) {
	for _, c := range []struct{ file, code, want string }{
		{"p_darwin.go", `import "log"; func F() { log.Printf("%d", 1) }`, ""},
		{"p_darwin.go", `import "log"; func F(l *log.Logger) { l.Printf("%d", "") }`, "wrong type string"},
		{"p_darwin_test.go", `import "sync"; func F(sync.Mutex) {}`, "passes lock by value"},
		{"q.go", `import "syscall"; func F() { syscall.Gettid() }`, "undefined: syscall.Gettid"},
		{"q.go", `import _ "missing"`, "missing"},
	} {
		dir := t.TempDir()
		if err := os.CopyFS(dir, fstest.MapFS{
			"go.mod": {Data: []byte("module p\ngo 1.27\n")},
			"p.go":   {Data: []byte("package p")},
			c.file:   {Data: []byte("package p; " + c.code)},
		}); err != nil {
			t.Fatal(err)
		}
		got, err := run(packages.Config{Dir: dir, Env: append(os.Environ(), "GOOS=darwin", "GOARCH=arm64")}, []string{"."})
		if err != nil {
			got = fmt.Sprint(err)
		}
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: %s: got %q, want %q", c.file, c.code, got, c.want)
		}
	}
}
