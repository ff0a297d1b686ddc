package history

// This file reads and writes the committed log beside a history.

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/klauspost/compress/zstd"

	"github.com/quorate/quorate/traces/event/ndjson"
)

// LogFile is the base name of the file, next to a history, that holds the committed log at the end of the run. The
// file has one line for each offset from 0: {"value":"1-7"} for a client's record, and {"internal":true} for any
// other record.
const LogFile = "committed"

// logLine is the JSON form of one record.
type logLine struct {
	Value    string `json:"value,omitempty"`
	Internal bool   `json:"internal,omitempty"`
}

// WriteLog writes a committed log, compressed if the name ends in .zst. It does not
// overwrite a file.
func WriteLog(path string, log []Record) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	w, err := writerOf(f, zstd.WithEncoderConcurrency(1))
	if err != nil {
		return err
	}
	enc := json.NewEncoder(w.buf)
	enc.SetEscapeHTML(false)
	for _, r := range log {
		w.fail(enc.Encode(logLine(r)))
	}
	return w.Close()
}

// ReadLog reads a file written by WriteLog. Errors name the file, line and byte. An empty log is returned as a
// non-nil slice.
func ReadLog(path string) ([]Record, error) {
	lines, err := ndjson.Open(path)
	if err != nil {
		return nil, err
	}
	defer lines.Close()
	log := []Record{}
	for {
		text, err := lines.Next()
		if err == io.EOF {
			return log, nil
		}
		if err != nil {
			return nil, err
		}
		if !bytes.HasPrefix(bytes.TrimSpace(text), []byte("{")) {
			return nil, lines.Wrap(fmt.Errorf("want one object in each line, found %.20q", text))
		}
		dec := json.NewDecoder(bytes.NewReader(text))
		dec.DisallowUnknownFields()
		var l logLine
		if err := dec.Decode(&l); err != nil {
			return nil, lines.Wrap(err)
		}
		if dec.More() {
			return nil, lines.Wrap(errors.New("more than one value in a line"))
		}
		if l.Internal == (l.Value != "") {
			return nil, lines.Wrap(errors.New("want either a value or internal"))
		}
		log = append(log, Record(l))
	}
}
