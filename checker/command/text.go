package command

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"unicode/utf8"
)

// The largest files that are read as a whole, in bytes.
const (
	maxModels = 1 << 20 // of models
	maxITF    = 8 << 20 // a trace of Apalache and its like
)

// readText reads a file of UTF-8, without the byte order mark that some editors put before it. One that
// is larger is refused before it is read.
func readText(path string, most int) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return readAllText(f, path, most)
}

// readAllText is readText for a file that is open.
func readAllText(f io.Reader, path string, most int) ([]byte, error) {
	text, err := io.ReadAll(io.LimitReader(f, int64(most)+1))
	switch {
	case err != nil:
		return nil, err
	case len(text) > most:
		return nil, fmt.Errorf("%s: more than %d bytes, the most for such a file: is it the right one?", path, most)
	case !utf8.Valid(text):
		return nil, fmt.Errorf("%s: no text in UTF-8: save it as that", path)
	}
	if !bytes.Contains(text, []byte("\n")) { // as old programs for the Mac end lines
		text = bytes.ReplaceAll(text, []byte("\r"), []byte("\n"))
	}
	return bytes.TrimPrefix(text, []byte("\ufeff")), nil
}
