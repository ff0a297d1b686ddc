package dial

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/traces/event"
)

// Both ends of a connection must use the same name for it in their traces. The accepting end reads the name from
// the client id in the request header: quorate-<id>-<incarnation>-<counter>.

// ClientPrefix starts the client ids of this project's nodes.
const ClientPrefix = "quorate-"

// ClientID returns the client id that names a connection.
func ClientID(c event.Conn) string {
	return fmt.Sprintf("%s%d-%d-%d", ClientPrefix, c.From, c.Inc, c.N)
}

// ParseClientID returns the name of a connection that self accepted. It returns false if the other end is not a
// Quorate replica.
func ParseClientID(s string, self core.ReplicaID) (event.Conn, bool) {
	rest, ok := strings.CutPrefix(s, ClientPrefix)
	parts := strings.Split(rest, "-")
	if !ok || len(parts) != 3 {
		return event.Conn{}, false
	}
	id, err1 := strconv.ParseUint(parts[0], 10, 31)
	inc, err2 := strconv.ParseUint(parts[1], 10, 31)
	n, err3 := strconv.ParseUint(parts[2], 10, 63)
	if err1 != nil || err2 != nil || err3 != nil || inc == 0 || id == uint64(self) {
		return event.Conn{}, false
	}
	return event.Conn{From: int32(id), To: int32(self), Inc: int32(inc), N: int64(n)}, true
}
