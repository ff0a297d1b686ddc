package diagnosis

// This file explains the errors whose words point to a wrong cause.

import (
	"encoding/binary"
	"regexp"
	"strconv"
	"strings"
)

var (
	// frameSize matches the first four bytes of a connection, which a listener has read as a size.
	frameSize = regexp.MustCompile(`Invalid receive \(size = (\d+)`)
	// refusedAPI matches the refusal of a request that only brokers, or only controllers, accept.
	refusedAPI    = regexp.MustCompile(`(?:api key|(?:node|broker) does not support|disabled api with key) (?:(METADATA|3)|VOTE|BEGIN_QUORUM_EPOCH|BROKER_REGISTRATION)\b`)
	openOnWindows = regexp.MustCompile(`AccessDeniedException: \S*\\.* -> `)
)

// Interpret returns the meaning of an error whose words mislead, or "". Most come from a listener of the wrong kind.
// receiving is set if it was thrown while a message was read from a connection.
func Interpret(message string, receiving bool) string {
	if openOnWindows.MatchString(message) {
		return "Windows refuses to rename a file, as it does while Kafka or another program has the file open"
	}
	if strings.Contains(message, "jdk.internal.platform.") {
		return "this JVM cannot read the control groups of this kernel"
	}
	if m := refusedAPI.FindStringSubmatch(message); m != nil && m[1] != "" {
		return "a client uses a controller listener as if it were a broker's"
	} else if m != nil && !strings.Contains(message, "version") {
		return "the address of a controller leads to a broker's listener, or to another server that takes no part in the quorum"
	}
	if receiving && strings.Contains(message, "OutOfMemoryError") {
		return "a message that is being received does not fit in memory, as when only one side of a connection uses TLS"
	}
	if m := frameSize.FindStringSubmatch(message); m != nil {
		size, _ := strconv.ParseUint(m[1], 10, 32)
		switch first := string(binary.BigEndian.AppendUint32(nil, uint32(size))); {
		case strings.HasPrefix(first, "\x16\x03"):
			return "a client speaks TLS to a listener without TLS"
		case strings.HasPrefix(first, "\x15\x03"):
			return "a client without TLS connects to a listener with TLS"
		case first == "GET " || first == "POST" || first == "HEAD":
			return "a client speaks HTTP to a Kafka listener"
		}
	}
	return ""
}

// RefusesAPI reports whether a message refuses a request that only the other kind of listener accepts.
func RefusesAPI(message string) bool { return refusedAPI.MatchString(message) }
