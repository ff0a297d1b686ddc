package dial

import (
	"time"

	"github.com/quorate/quorate/impl/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// KeepAliveCorrelation is the correlation id of an Envelope whose sender accepts empty frames before the response. The server
// sends them regularly while the request arrives or is served. Versions before 0.9 send none. Kafka uses no negative ids.
const KeepAliveCorrelation = -2

// bufferedBytes is a size of request that fits into a socket's buffer.
const bufferedBytes = 16 << 10

// AskWithKeepAlive is [Conn.Ask] for an Envelope that may take any time. It fails if nothing arrives for the time of silence.
// After an error, the caller must close the connection.
func (c *Conn) AskWithKeepAlive(q kmsg.Request, silence time.Duration) (kmsg.Response, error) {
	if err := c.chooseVersion(q); err != nil {
		return nil, err
	}
	h := wire.Header{ClientID: c.name, Correlation: KeepAliveCorrelation}
	request := c.codec.AppendBodyRequest(nil, h, q)
	responses := extendingReader{c, silence}
	responses.extend()
	if len(request) > bufferedBytes {
		go c.Write(request) // if this fails, no response arrives
	} else if _, err := c.Write(request); err != nil {
		return nil, err
	}
	for {
		frame, err := wire.ReadFrame(responses, wire.MaxResponse, nil)
		if err != nil {
			return nil, err
		}
		if len(frame) > 0 {
			return c.codec.ReadBody(frame, h, q)
		}
	}
}

// extendingReader postpones a connection's deadlines whenever it has to wait for more bytes.
type extendingReader struct {
	c       *Conn
	silence time.Duration
}

func (r extendingReader) extend() { r.c.SetDeadline(time.Now().Add(r.silence)) }

func (r extendingReader) Read(b []byte) (int, error) {
	if r.c.r.Buffered() == 0 {
		r.extend()
	}
	return r.c.r.Read(b)
}
