package traces_test

import (
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/traces/event"
)

// Each value that an action of the specification computes is in a replica's state, or in a message. These tables say which
// field of an event carries it, or else, after "no: ", why none needs to.

var replicaCarriers = map[string]string{
	"ID": "Node", "Role": "State.Role", "Election": "State.Epoch", "Stored": "Durable.Election",
	"Log": "Log", "Disk": "State.Flushed", "HighWatermark": "State.HighWatermark", "ReadOffset": "Args.Offset",
	"LogStart": "State.LogStart", "Snapshots": "State.Snapshot", "Fetching": "State.Fetching",
	"Voters": "State.Voters", "Floor": "State.Floor", "NewDirectory": "Node", "ReadRound": "Args.Read",

	"EpochStart":          "no: it is the recorded log end at BecomeLeader",
	"End":                 "no: it follows from the recorded fetches, and decides only the high watermark",
	"Granted":             "no: it follows from the recorded votes, and decides only the role",
	"HasFetched":          "no: it decides only the recorded response to a pre-vote",
	"LeaderChangeWritten": "no: it follows from the recorded log",
	"Reading":             "no: it follows from the recorded StartRead and ServeRead",
	"Confirmed":           "no: it follows from the recorded responses, and decides only whether ServeRead may occur",
	"LaterConfirmations":  "no: as Confirmed",
	"SnapshotInProgress":  "no: a node records a snapshot when it is complete",
	"Version":             "no: it is configuration, which the recording has once for each start",
	"Life":                "no: a process that is down records nothing, and the next one begins with Restart",
	"Losses":              "no: it only tells old responses apart, and a real loss closes all connections",
	"FormerEnd":           "no: only models of Kafka's bugs set it",
}

var messageCarriers = map[string]string{
	"Kind": "Kind", "Src": "Conn", "Dst": "Conn", "Response": "Response", "Epoch": "Epoch", "Leader": "Leader", "Error": "Error",
	"PreVote": "PreVote", "Granted": "Granted", "Offset": "Offset", "LastEpoch": "LastEpoch", "HighWatermark": "HighWatermark",
	"Records": "Records", "Diverging": "Diverging", "DivergingEnd": "Diverging", "DivergingEpoch": "Diverging", "Read": "Read",
	"Snapshot": "Snapshot", "Position": "Position", "Bytes": "Bytes", "Size": "Size",

	"NewDirectory":   "no: the entry of a handled request has its directory ids",
	"ToNewDirectory": "no: as NewDirectory",
	"ToAnyDirectory": "no: as NewDirectory",
	"Late":           "no: it is a budget of the model's network",
	"Losses":         "no: as Losses of a replica",
}

func requireCarriers(t *testing.T, computed, recorded reflect.Type, carriers map[string]string) {
	listed := 0
	for field := range computed.Fields() {
		if !field.IsExported() {
			continue
		}
		carrier, ok := carriers[field.Name]
		require.True(t, ok, "record and compare %s.%s, or say why that is not needed", computed.Name(), field.Name)
		listed++
		if strings.HasPrefix(carrier, "no: ") {
			continue
		}
		in := recorded
		for name := range strings.SplitSeq(carrier, ".") {
			if in.Kind() == reflect.Pointer {
				in = in.Elem()
			}
			found, ok := in.FieldByName(name)
			require.True(t, ok, "%s has no field %s", recorded.Name(), carrier)
			in = found.Type
		}
	}
	require.Len(t, carriers, listed, "the table has fields that %s lacks", computed.Name())
}

func TestEventsCarryEveryAnswer(t *testing.T) {
	requireCarriers(t, reflect.TypeFor[kraft.Replica](), reflect.TypeFor[event.Event](), replicaCarriers)
	requireCarriers(t, reflect.TypeFor[kraft.Msg](), reflect.TypeFor[event.Message](), messageCarriers)
}
