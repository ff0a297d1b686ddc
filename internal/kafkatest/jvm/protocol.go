package jvm

// This file encodes the calls to the JVM, and decodes its answers.

import (
	"cmp"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kbin"

	"github.com/quorate/quorate/internal/kafkatest/peer"
)

// This file has the format of the pipe. Numbers are big-endian, and byte strings follow their length, which is -1
// for null. A batch is a count and that many calls. A call is its kind, a slot that identifies the process, the time,
// and its arguments as a byte string. The answer to a batch is a byte string that holds a byte string for each call.
// That consists of items, each of which begins with its kind. The first five kinds are effects.
// At the end of its input, the host sends the number of classes that each entry of its class path has supplied.
const (
	itemStep = iota + int8(peer.Persisted) + 1
	itemIdle
	itemStopped
	itemException
	itemLogLine
	itemBreach
	itemRecovery
)

func appendCall(b []byte, slot int32, c *peer.Call, config *peer.Config) []byte {
	b = kbin.AppendInt64(kbin.AppendInt32(append(b, byte(c.Op)), slot), c.Now)
	b = kbin.AppendInt32(b, 0)
	start := len(b)
	switch c.Op {
	case peer.Start:
		b = appendSettings(b, config)
	case peer.Request:
		b = append(kbin.AppendInt16(kbin.AppendInt16(kbin.AppendInt32(b, c.ID), c.API), c.Version), c.Body...)
	case peer.Response:
		b = append(kbin.AppendInt32(b, c.ID), c.Body...)
	case peer.Failure:
		b = kbin.AppendInt16(kbin.AppendInt32(b, c.ID), c.Error)
	case peer.Append, peer.TrySnapshot:
		b = kbin.AppendInt32(kbin.AppendInt64(b, c.Value), c.Count)
	case peer.Snapshot, peer.BeginSnapshot, peer.Stall, peer.Kill:
		b = kbin.AppendInt32(b, c.Count)
	}
	binary.BigEndian.PutUint32(b[start-4:], uint32(len(b)-start))
	return b
}

// appendSettings appends a configuration as Java properties.
func appendSettings(b []byte, c *peer.Config) []byte {
	set := func(key string, value any) { b = fmt.Appendf(b, "%s=%v\n", key, value) }
	ports := func(nodes []int32) string {
		var list []string
		for _, node := range nodes {
			list = append(list, fmt.Sprint(peer.Port(node, 0)))
		}
		return strings.Join(list, ",")
	}
	directory := func(k peer.Key) string {
		id := k.Directory()
		return base64.RawURLEncoding.EncodeToString(id[:])
	}
	var initial []string
	for _, k := range c.InitialVoters {
		initial = append(initial, fmt.Sprintf("%d@%s:%d:%s", k.Node, peer.Host, peer.Port(k.Node, 0), directory(k)))
	}
	set("id", c.Node)
	set("port", c.Port)
	set("directory", strings.NewReplacer(`\`, `\\`, "\n", `\n`, "\r", `\r`).Replace(c.Directory))
	set("directory.id", directory(c.Key))
	set("initial.voters", strings.Join(initial, ","))
	set("static.voters", ports(c.StaticVoters))
	set("bootstrap", ports(c.Bootstrap))
	set("zero.checkpoint", c.ZeroCheckpoint)
	set("broker", c.Broker)
	set("auto.join", c.AutoJoin)
	set("segment.ms", c.SegmentMillis)
	set("chunk.bytes", c.ChunkBytes)
	set("crash.points", c.CrashPercent)
	set("seed", c.Seed)
	set("logs", c.Logs)
	if k := c.Controller; k != nil {
		set("controller", true)
		set("legacy.content", k.Legacy)
		set("zero.content", k.Zero)
		set("batch.records", k.BatchRecords)
		set("snapshot.bytes", k.SnapshotBytes)
	}
	for node := int32(1); node <= c.Nodes; node++ {
		for _, api := range peer.APIs {
			b = fmt.Appendf(b, "version.%d.%d=%d\n", node, api, c.Version(node, api))
		}
	}
	return b
}

// decoder decodes answers. It reuses its memory, except for the bytes that it is given.
type decoder struct {
	result  peer.Result
	effects []peer.Effect
}

func (d *decoder) decode(answer []byte) (*peer.Result, error) {
	in := kbin.Reader{Src: answer}
	res := &d.result
	*res = peer.Result{Steps: res.Steps[:0], Log: res.Log[:0]}
	d.effects = d.effects[:0]
	first := 0 // the first effect of the current step
	for len(in.Src) > 0 {
		switch kind := in.Int8(); kind {
		case itemStep:
			step := peer.Step{Cause: peer.Cause(in.Int8()), ID: in.Int32(), Interrupted: in.Bool(), Effects: d.effects[first:]}
			if state := in.NullableBytes(); state != nil {
				step.State = readState(state)
			}
			res.Steps, first = append(res.Steps, step), len(d.effects)
		case itemIdle:
			res.Wait, res.Busy, res.Overdue = in.Int64(), in.Bool(), in.Bool()
		case itemStopped:
			res.Stopped = true
		case itemException:
			res.Exception = string(in.Bytes())
		case itemBreach:
			res.Breach = cmp.Or(res.Breach, &peer.Breach{Kind: string(in.Bytes()), Text: string(in.Bytes())})
		case itemRecovery:
			res.Recoveries = append(res.Recoveries, peer.Breach{Kind: string(in.Bytes()), Text: string(in.Bytes())})
		case itemLogLine:
			res.Log = append(res.Log, in.Bytes()...)
		default:
			d.effects = append(d.effects, readEffect(&in, peer.EffectKind(kind)))
		}
	}
	return res, in.Complete()
}

func readEffect(in *kbin.Reader, kind peer.EffectKind) peer.Effect {
	e := peer.Effect{Kind: kind}
	switch kind {
	case peer.Sent:
		e.ID, e.Connection, e.To, e.Port = in.Int32(), in.Int32(), in.Int32(), in.Int32()
		e.API, e.Version, e.Body = in.Int16(), in.Int16(), in.NullableBytes()
	case peer.Replied:
		e.ID, e.Body = in.Int32(), in.NullableBytes()
	case peer.Appended:
		e.Body = in.Bytes()
	case peer.Persisted:
		e.Election = readElection(in)
	}
	return e
}

func readElection(in *kbin.Reader) peer.Election {
	return peer.Election{Epoch: in.Int32(), Leader: in.Int32(), Voted: in.Int32()}
}

func readState(b []byte) *peer.State {
	in := &kbin.Reader{Src: b}
	s := &peer.State{
		Role: uint8(in.Int8()), Election: readElection(in),
		HighWatermark: in.Int64(), LogStart: in.Int64(), LogEnd: in.Int64(), LastEpoch: in.Int32(),
		Snapshot: peer.SnapshotID{End: in.Int64(), Epoch: in.Int32()}, ZeroCheckpoint: in.Bool(),
		Outdated: peer.SnapshotID{End: in.Int64(), Epoch: in.Int32()},
		Fetching: peer.SnapshotID{End: in.Int64(), Epoch: in.Int32()},
		Applied:  in.Int64(), Hash: uint64(in.Int64()), LedEpoch: in.Int32(), Level: in.Int16(), Rests: in.Int16(),
		LeaderPort: in.Int32(), VotersAt: in.Int64(),
	}
	const voterSize = 24
	voters := len(in.Src) / voterSize
	s.Voters, s.Ports = make([]peer.Key, 0, voters), make([]int32, 0, voters)
	for len(in.Src) > 0 {
		s.Voters = append(s.Voters, peer.KeyOf(in.Int32(), in.Uuid()))
		s.Ports = append(s.Ports, in.Int32())
	}
	return s
}
