// Package exchange describes what the clients of a simulated controller have asked and been told, beside its log.
package exchange

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// History has the requests and the log of one run. Times count from its start.
type History struct {
	// Log is the committed log, by offset.
	Log []Record
	// Exchanges are in the order of their calls.
	Exchanges []*Exchange
	// SessionTimeout is broker.session.timeout.ms.
	SessionTimeout time.Duration
	// Grace is how much longer a new leader may wait for a broker that it has not heard from.
	Grace time.Duration
	// Calm is when the faults that can hold a request back have ended.
	Calm time.Duration
	// Shortages are the times for which a fault has limited a node's file descriptors.
	Shortages []Shortage
}

// Shortage is a time in which a node may be unable to accept a broker's connection, so that its sessions may pause.
type Shortage struct {
	Node        int
	From, Until time.Duration
}

// Record is a committed record.
type Record struct {
	// Value is nil for a control record.
	Value []byte
	Epoch int32
	// Applied is when the first node began to apply it.
	Applied time.Duration
}

// Exchange is a request to one node.
type Exchange struct {
	Node    int
	Request kmsg.Request
	// Response is nil if none arrived. The request may then have an effect at any later time, unless NotSent is set.
	Response     kmsg.Response
	NotSent      bool
	Call, Return time.Duration
	// From and To are the lengths of the log at the call and at the return. NodeFrom is a length that the node itself had
	// applied at the call.
	From, To, NodeFrom int64
	// Epoch is that of the node's last applied record, if that was the same at the call and at the return, or else -1.
	Epoch int32
}
