package checkpoint

import (
	"bufio"
	"cmp"
	"io"
)

// pipeBytes is the size of the chunks that go from writer to reader.
const pipeBytes = 256 << 10

// pipe runs a writer and the reader of its bytes concurrently, and waits for both. An error in one stops the other.
func pipe(write func(io.Writer) error, read func(io.Reader) error) error {
	r, w := io.Pipe()
	written := make(chan error)
	go func() {
		buffered := bufio.NewWriterSize(w, pipeBytes)
		err := write(buffered)
		if err == nil {
			err = buffered.Flush()
		}
		w.CloseWithError(err)
		written <- err
	}()
	err := read(bufio.NewReaderSize(r, pipeBytes))
	r.CloseWithError(err)
	return cmp.Or(err, <-written)
}
