package dial

import (
	"errors"
	"io"
	"syscall"
)

// IsRefusal reports whether an error of [Dialer.Dial] suggests that no process listens at the address. A proxy cannot
// refuse on behalf of its destination: it accepts the connection, and closes it before the first response.
func IsRefusal(err error) bool {
	return errors.Is(err, syscall.ECONNREFUSED) || errors.As(err, new(closedEarly))
}

// closedEarly marks the error of a connection that the other side has closed before it answered ApiVersions.
type closedEarly struct{ error }

func (e closedEarly) Unwrap() error { return e.error }

// markIfClosed wraps an error of the handshake in closedEarly, if it means that the other side has closed the connection.
func markIfClosed(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE) {
		return closedEarly{err}
	}
	return err
}
