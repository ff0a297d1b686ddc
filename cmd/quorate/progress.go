package main

// This file shows the doctor's progress through large inputs.

import (
	"fmt"
	"io"
	"os"
)

// isDevice reports whether w is a terminal or another character device.
func isDevice(w io.Writer) bool {
	f, ok := w.(*os.File)
	if !ok {
		return false
	}
	info, err := f.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
}

// progressLine shows how much of a large input has been processed. A terminal gets one line that is
// rewritten, and a file gets a line now and then.
type progressLine struct {
	w            io.Writer
	doing        string // the current activity
	bytes, shown int64  // processed in it, and at the last output
	open         bool   // the line has no newline yet
}

func (p *progressLine) add(doing string, bytes int64) {
	if doing != p.doing {
		p.doing, p.bytes, p.shown = doing, 0, 0
	}
	p.bytes += bytes
	switch {
	case p.bytes-p.shown < 16<<20:
	case isDevice(p.w):
		p.shown, p.open = p.bytes, true
		fmt.Fprintf(p.w, "\r%s: %d MiB    ", doing, p.bytes>>20)
	case p.bytes-p.shown >= 256<<20:
		p.shown = p.bytes
		fmt.Fprintf(p.w, "%s: %d MiB\n", doing, p.bytes>>20)
	}
}

func (p *progressLine) end() {
	if p.open {
		fmt.Fprintf(p.w, "\r%40s\r", "")
	}
}
