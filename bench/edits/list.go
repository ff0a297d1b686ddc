package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// lists is the directory of the unsettled edits, with one file for each module.
const lists = "bench/edits/unsettled"

const heading = "number\twhere\tfunction\toperator\twas\tis\tverdict\tmodel\n"

func listOf(s subject) string { return filepath.Join(lists, s.module+".tsv") }

func (e edit) row() string {
	return fmt.Sprintf("%d\t%s\t%s\t%s\t%s\t%s", e.number, e.Where, e.Func, e.Operator, oneLine(e.Old), oneLine(e.New))
}

// writeList writes the unsettled edits to file.
func writeList(file string, edits []edit, verdicts []verdict) error {
	return writeRows(file, edits, verdicts, verdict.unsettled)
}

func writeRows(file string, edits []edit, verdicts []verdict, wanted func(verdict) bool) error {
	text := []byte(heading)
	for i, v := range verdicts {
		if wanted(v) {
			text = fmt.Appendf(text, "%s\t%s\t%s\n", edits[i].row(), v.By, v.Model)
		}
	}
	return os.WriteFile(file, text, 0o644)
}

// lineNumber matches the line number in the second column of a row.
var lineNumber = regexp.MustCompile(`^(\d+\t[^\t]*):\d+\t`)

func withoutLine(row string) string { return lineNumber.ReplaceAllString(row, "$1\t") }

// listed returns the edits of the sample that appear in file. It identifies an edit by its number in the sample,
// and by its file, function, operator and source text. It ignores the line number, which changes whenever a comment
// is edited. It fails if the file was written for a different version of the code.
func listed(file string, sample []edit) (edits []edit, err error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("%w: run without -again", err)
	}
	for line := range strings.Lines(strings.TrimPrefix(string(text), heading)) {
		i := slices.IndexFunc(sample, func(e edit) bool { return strings.HasPrefix(withoutLine(line), withoutLine(e.row())+"\t") })
		if i < 0 {
			return nil, fmt.Errorf("%s is out of date: the current sample has no edit %q; run without -again", file, oneLine(line))
		}
		edits = append(edits, sample[i])
	}
	return edits, nil
}

// printRow adds a row to the table of modules.
func printRow(name string, verdicts []verdict, ways []string) {
	count, seconds := map[string]int{}, 0.0
	for _, v := range verdicts {
		count[v.By]++
		seconds += v.Seconds
	}
	fmt.Printf("| %s | %d |", name, len(verdicts))
	for _, by := range ways {
		fmt.Printf(" %d |", count[by])
	}
	fmt.Printf(" %.0f |\n", seconds)
}
