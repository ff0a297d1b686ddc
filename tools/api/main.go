// Api checks that the Go names which the manual of the last release shows still have their types. It reads them from a
// file, so it needs neither the repository's history nor a network.
//
//	api FILE         report what the checkout in the current directory breaks
//	api -write FILE  record what the manual and the examples of that checkout show
//
// A type may move or be renamed if an alias stays. The values of constants and the lengths of
// arrays are not compared.
package main

import (
	"bytes"
	"flag"
	"fmt"
	"log"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
)

func main() {
	log.SetFlags(0)
	log.SetPrefix("api: ")
	write := flag.Bool("write", false, "record the documented API in the file")
	flag.Parse()
	if flag.NArg() != 1 {
		log.Fatal("usage: api [-write] FILE")
	}
	current, err := load(".")
	if err != nil {
		log.Fatal(err)
	}
	run := compare
	if *write {
		run = record
	}
	if err := run(flag.Arg(0), current); err != nil {
		log.Fatal(err)
	}
}

func record(file string, current *api) error {
	m, err := readManual(os.DirFS("."))
	if err != nil {
		return err
	}
	features := m.documented(current.features)
	var b bytes.Buffer
	for _, key := range slices.Sorted(maps.Keys(features)) {
		fmt.Fprintf(&b, "%s\t%s\n", key, features[key])
	}
	return os.WriteFile(file, b.Bytes(), 0o644)
}

func compare(file string, current *api) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	released := map[string]string{}
	for line := range strings.Lines(string(text)) {
		key, signature, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		released[key] = signature
	}
	broken := current.breaks(released)
	for _, line := range broken {
		fmt.Println(line)
	}
	fmt.Printf("api: %d of the %d documented features in %s are broken\n", len(broken), len(released), file)
	if len(broken) > 0 {
		return fmt.Errorf("restore them; or, if users gain, add the step to docs/upgrade.md and remove their lines from %s", file)
	}
	return nil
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
