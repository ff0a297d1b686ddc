package differential

// This file counts the compared requests for the report, and stores Kafka's outcomes for runs without Kafka.

import (
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
)

// Table counts the compared requests by API.
type Table map[string]*Row

// Row counts the compared requests of one API.
type Row struct {
	Requests, Unexplained int
	Codes                 map[int16]bool // error codes in Kafka's responses
	Intended              map[string]int // differences, by reason
}

func (t Table) add(kafka, kraftd Outcome, differs bool) {
	if t == nil {
		return
	}
	for _, name := range []string{kraftd.API, total} {
		if t[name] == nil {
			t[name] = &Row{Codes: map[int16]bool{}, Intended: map[string]int{}}
		}
		row := t[name]
		row.Requests++
		for _, code := range kafka.Codes {
			row.Codes[code] = true
		}
		if differs && kraftd.Intended != "" {
			row.Intended[kraftd.Intended]++
		} else if differs {
			row.Unexplained++
		}
	}
}

// total names the row of all APIs. It sorts last.
const total = "total"

// String formats the table as Markdown, followed by the reasons of the intended differences.
func (t Table) String() string {
	var b strings.Builder
	b.WriteString("| API | requests | error codes | intended differences | unexplained |\n|---|---:|---:|---:|---:|\n")
	for _, api := range slices.Sorted(maps.Keys(t)) {
		row, intended := t[api], 0
		for _, n := range row.Intended {
			intended += n
		}
		codes := slices.DeleteFunc(slices.Collect(maps.Keys(row.Codes)), func(code int16) bool { return code == 0 })
		fmt.Fprintf(&b, "| %s | %d | %d | %d | %d |\n", api, row.Requests, len(codes), intended, row.Unexplained)
	}
	if all := t[total]; all != nil {
		for _, reason := range slices.Sorted(maps.Keys(all.Intended)) {
			fmt.Fprintf(&b, "%7d %s\n", all.Intended[reason], reason)
		}
	}
	return b.String()
}

// Save writes Kafka's outcomes of the episodes with the seeds 0, 1, and so on.
func Save(name string, episodes [][]Outcome) error {
	f, err := os.Create(name)
	if err != nil {
		return err
	}
	w, _ := gzip.NewWriterLevel(f, gzip.BestCompression) // the level is valid
	return errors.Join(json.NewEncoder(w).Encode(episodes), w.Close(), f.Close())
}

// Load reads a file written by [Save].
func Load(name string) (episodes [][]Outcome, err error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	r, err := gzip.NewReader(f)
	if err != nil {
		return nil, err
	}
	return episodes, json.NewDecoder(r).Decode(&episodes)
}
