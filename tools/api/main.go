// Api compares the exported Go API with those of the releases. It reads them from files, so it
// needs neither the repository's history nor a network.
//
//	api RELEASE.txt.gz...      report what the checkout in the current directory breaks
//	api -write RELEASE.txt.gz  record the API of that checkout
//
// A type may move or be renamed if an alias stays. The values of constants and the lengths of
// arrays are not compared.
package main

import (
	"bytes"
	"compress/gzip"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// modules are the directories of the modules that users import.
var modules = []string{".", "impl/registry"}

func main() {
	log.SetFlags(0)
	log.SetPrefix("api: ")
	write := flag.String("write", "", "record the API in this `file`")
	flag.Parse()
	if (*write == "") == (flag.NArg() == 0) {
		log.Fatal("want either -write FILE, or the API files of the releases to compare with")
	}
	current, err := load(modules...)
	if err != nil {
		log.Fatal(err)
	}
	if *write != "" {
		if err := save(*write, current.features); err != nil {
			log.Fatal(err)
		}
		return
	}
	failed := false
	for _, name := range flag.Args() {
		released, err := read(name)
		if err != nil {
			log.Fatal(err)
		}
		release := strings.TrimSuffix(filepath.Base(name), ".txt.gz")
		broken := current.breaks(released)
		for _, line := range broken {
			fmt.Printf("%s: %s\n", release, line)
		}
		fmt.Printf("api: %d of the %d features of release %s are broken\n", len(broken), len(released), release)
		failed = failed || len(broken) > 0
	}
	if failed {
		log.Fatal("released names must keep working: restore them, as deprecated aliases or forwarders if need be")
	}
}

var qualifiedName = regexp.MustCompile(`[\w./-]+\.\w+`)

// breaks returns the released features that are missing or have another type.
func (a *api) breaks(released map[string]string) (broken []string) {
	for _, key := range slices.Sorted(maps.Keys(released)) {
		was := qualifiedName.ReplaceAllStringFunc(released[key], func(name string) string {
			if now, ok := a.resolved[name]; ok {
				return now
			}
			return name
		})
		switch is, ok := a.features[key]; {
		case !ok:
			broken = append(broken, key+" is gone")
		case is != was:
			broken = append(broken, fmt.Sprintf("%s changed from %s to %s", key, was, is))
		}
	}
	return broken
}

func save(name string, features map[string]string) error {
	var b bytes.Buffer
	w, _ := gzip.NewWriterLevel(&b, gzip.BestCompression) // the level is valid
	for _, key := range slices.Sorted(maps.Keys(features)) {
		fmt.Fprintf(w, "%s\t%s\n", key, features[key])
	}
	return errors.Join(w.Close(), os.WriteFile(name, b.Bytes(), 0o644))
}

func read(name string) (map[string]string, error) {
	b, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	r, err := gzip.NewReader(bytes.NewReader(b))
	if err == nil {
		b, err = io.ReadAll(r)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	features := map[string]string{}
	for line := range strings.Lines(string(b)) {
		key, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		features[key] = value
	}
	return features, nil
}
