package report

// This file has the writers for aligned tables, and for a choice of text or JSON.

import (
	"bytes"
	"encoding/json"
	"io"
	"strings"
	"text/tabwriter"
)

// NewColumns returns a writer that aligns tab-separated columns and trims trailing spaces. It buffers its output
// until Flush.
func NewColumns(w io.Writer) *tabwriter.Writer {
	return tabwriter.NewWriter(&trimmer{w: w}, 0, 0, 2, ' ', 0)
}

// TextOrJSON returns a text writer and a JSON lines encoder. Callers write to both; the output that was not
// selected is discarded.
func TextOrJSON(w io.Writer, asJSON bool) (text io.Writer, lines *json.Encoder) {
	if asJSON {
		return io.Discard, json.NewEncoder(w)
	}
	return w, json.NewEncoder(io.Discard)
}

// trimmer removes trailing spaces from each line.
type trimmer struct {
	w      io.Writer
	blanks int // pending spaces, written only if more text follows on the line
}

// Write implements io.Writer.
func (t *trimmer) Write(b []byte) (int, error) {
	var out bytes.Buffer
	for _, c := range b {
		if c == ' ' {
			t.blanks++
			continue
		}
		if c != '\n' {
			out.WriteString(strings.Repeat(" ", t.blanks))
		}
		t.blanks = 0
		out.WriteByte(c)
	}
	if _, err := t.w.Write(out.Bytes()); err != nil {
		return 0, err
	}
	return len(b), nil
}
