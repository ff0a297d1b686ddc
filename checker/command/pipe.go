package command

// This file ends a run quietly when the reader of its output exits.

import (
	"context"
	"errors"
	"io"
	"os"
	"os/signal"
	"sync/atomic"
	"syscall"
)

// pipe is standard output whose reader may exit, as in "quorate check | head". Later writes are dropped, and the
// run ends as if interrupted, unless it also writes a file.
type pipe struct {
	io.Writer
	cancel context.CancelFunc
	// writesFile is set while an output file remains to be written.
	writesFile, broken atomic.Bool
}

// Write implements io.Writer.
func (p *pipe) Write(b []byte) (int, error) {
	if p.broken.Load() {
		return len(b), nil
	}
	n, err := p.Writer.Write(b)
	if errors.Is(err, syscall.EPIPE) {
		p.broken.Store(true)
		if !p.writesFile.Load() {
			p.cancel()
		}
		return len(b), nil
	}
	return n, err
}

// Unwrap returns the writer below p.
func (p *pipe) Unwrap() io.Writer { return p.Writer }

// survivePipes makes writes to a closed pipe fail instead of ending the process.
func survivePipes() { signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) }
