package outages

// This file reads and writes testdata/table.tsv, which has the figures and bounds of each row.

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const resultsFile = "testdata/table.tsv"

// figure summarizes a measure over the seeds of a row. The median must not exceed the bound.
type figure struct{ median, worst, bound int }

const figureFormat = "%d %d <=%d"

// row has the figures of a scenario.
type row map[Measure]figure

func (r row) String() (line string) {
	for _, m := range AllMeasures {
		line += "\t"
		if f, applies := r[m]; applies {
			line += fmt.Sprintf(figureFormat, f.median, f.worst, f.bound)
		}
	}
	return strings.TrimRight(line, "\t")
}

// results has the rows by name.
type results map[string]row

func readResults(t *testing.T) results {
	text, err := os.ReadFile(resultsFile)
	require.NoError(t, err)
	all := results{}
	for line := range strings.Lines(string(text)) {
		cells := strings.Split(strings.TrimSpace(line), "\t")
		if cells[0] == "" || strings.HasPrefix(cells[0], "#") {
			continue
		}
		all[cells[0]] = row{}
		for i, cell := range cells[1:] {
			if cell == "" {
				continue
			}
			var f figure
			_, err := fmt.Sscanf(cell, figureFormat, &f.median, &f.worst, &f.bound)
			require.NoError(t, err, "%s: %s", resultsFile, line)
			all[cells[0]][AllMeasures[i]] = f
		}
	}
	return all
}

func (all results) write(t *testing.T) {
	var text strings.Builder
	text.WriteString("# Each cell has the median, the worst run and the bound of the median. measures.go defines the columns.\n# scenario")
	for _, m := range AllMeasures {
		fmt.Fprint(&text, "\t", m)
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		fmt.Fprint(&text, "\n", name, all[name])
	}
	require.NoError(t, os.WriteFile(resultsFile, []byte(text.String()+"\n"), 0o644))
}
