package event

import "github.com/quorate/quorate/traces/event/ndjson"

// AppendJSON appends an event as one JSON object, without a newline. It does not allocate if dst has room. It omits
// optional fields that are zero, and the fields of State that are not in Has. It does not validate: [Decode]
// reports numbers out of range.
func AppendJSON(dst []byte, e *Event) []byte {
	dst = appendNode(append(dst, `{"v":1,"node":`...), &e.Node)
	dst = ndjson.AppendInt(dst, `,"inc":`, int64(e.Inc))
	dst = ndjson.AppendInt(dst, `,"seq":`, e.Seq)
	dst = ndjson.AppendInt(dst, `,"step":`, e.Step)
	if e.Action != "" {
		dst = ndjson.AppendText(append(dst, `,"action":`...), e.Action)
	}
	if e.Args != (Args{}) {
		dst = appendArgs(append(dst, `,"args":`...), &e.Args)
	}
	if e.Recv != nil {
		dst = appendMessage(append(dst, `,"recv":`...), e.Recv)
	}
	if len(e.Send) > 0 {
		dst = appendList(append(dst, `,"send":`...), e.Send, appendMessage)
	}
	if !e.State.IsEmpty() {
		dst = appendState(append(dst, `,"state":`...), &e.State)
	}
	if e.Log != nil {
		dst = appendLog(append(dst, `,"log":`...), e.Log)
	}
	if e.Durable != nil {
		dst = appendDurable(append(dst, `,"durable":`...), e.Durable)
	}
	if e.Attach != nil {
		dst = appendAttach(append(dst, `,"attach":`...), e.Attach)
	}
	if e.Detach != nil {
		dst = append(ndjson.AppendInt(dst, `,"detach":{"corr":`, int64(e.Detach.Correlation)), '}')
	}
	return append(dst, '}')
}

// closeObject ends an object that starts at position at, and replaces the comma before its first field by a brace.
func closeObject(dst []byte, at int) []byte {
	if len(dst) == at {
		return append(dst, '{', '}')
	}
	dst[at] = '{'
	return append(dst, '}')
}

// appendIf appends a name and a number, if present.
func appendIf(there bool, dst []byte, name string, v int64) []byte {
	if there {
		return ndjson.AppendInt(dst, name, v)
	}
	return dst
}

// appendFlag appends a boolean field if it is true.
func appendFlag(is bool, dst []byte, text string) []byte {
	if is {
		return append(dst, text...)
	}
	return dst
}

func appendList[V any](dst []byte, list []V, one func([]byte, *V) []byte) []byte {
	dst = append(dst, '[')
	for i := range list {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = one(dst, &list[i])
	}
	return append(dst, ']')
}

func appendArgs(dst []byte, a *Args) []byte {
	at := len(dst)
	dst = appendIf(a.Count != 0, dst, `,"count":`, a.Count)
	dst = appendFlag(a.Park, dst, `,"park":true`)
	dst = appendIf(a.Read != 0, dst, `,"read":`, a.Read)
	dst = appendIf(a.Offset != 0, dst, `,"offset":`, a.Offset)
	dst = appendSnapshot(dst, a.Snapshot)
	if a.Voter != nil {
		dst = appendNode(append(dst, `,"voter":`...), a.Voter)
	}
	return closeObject(dst, at)
}

// appendNode writes a replica key.
func appendNode(dst []byte, n *Node) []byte {
	dst = ndjson.AppendInt(dst, `{"id":`, int64(n.ID))
	if n.Dir != "" {
		dst = ndjson.AppendText(append(dst, `,"dir":`...), n.Dir)
	}
	return append(dst, '}')
}

func appendID(dst []byte, id *int32) []byte { return ndjson.AppendInt(dst, "", int64(*id)) }

// appendSnapshot appends a snapshot id unless it is zero.
func appendSnapshot(dst []byte, id SnapshotID) []byte {
	if id == (SnapshotID{}) {
		return dst
	}
	return appendSnapshotID(append(dst, `,"snapshot":`...), &id)
}

func appendSnapshotID(dst []byte, id *SnapshotID) []byte {
	return append(ndjson.AppendInt(ndjson.AppendInt(dst, `[`, id.End), `,`, int64(id.Epoch)), ']')
}

func appendMessage(dst []byte, m *Message) []byte {
	dst = ndjson.AppendInt(dst, `{"conn":{"from":`, int64(m.Conn.From))
	dst = ndjson.AppendInt(dst, `,"to":`, int64(m.Conn.To))
	dst = ndjson.AppendInt(dst, `,"inc":`, int64(m.Conn.Inc))
	dst = ndjson.AppendInt(dst, `,"n":`, m.Conn.N)
	dst = ndjson.AppendInt(dst, `},"corr":`, int64(m.Correlation))
	if m.Response {
		dst = append(dst, `,"dir":"response","kind":`...)
	} else {
		dst = append(dst, `,"dir":"request","kind":`...)
	}
	dst = ndjson.AppendText(dst, m.Kind)
	dst = appendFlag(m.External, dst, `,"external":true`)
	dst = ndjson.AppendInt(dst, `,"epoch":`, int64(m.Epoch))
	dst = appendIf(m.Response || m.Leader != 0, dst, `,"leader":`, int64(m.Leader))
	dst = appendIf(m.Error != 0, dst, `,"error":`, int64(m.Error))
	dst = appendFlag(m.PreVote, dst, `,"preVote":true`)
	dst = appendFlag(m.Granted, dst, `,"granted":true`)
	dst = appendIf(m.Offset != 0, dst, `,"offset":`, m.Offset)
	dst = appendIf(m.LastEpoch != 0, dst, `,"lastEpoch":`, int64(m.LastEpoch))
	dst = appendIf(m.HighWatermark != 0 || hasHighWatermark(m), dst, `,"hw":`, m.HighWatermark)
	if d := m.Diverging; d != nil {
		dst = ndjson.AppendInt(dst, `,"diverging":{"epoch":`, int64(d.Epoch))
		dst = append(ndjson.AppendInt(dst, `,"endOffset":`, d.EndOffset), '}')
	}
	if len(m.Records) > 0 {
		dst = appendList(append(dst, `,"records":`...), m.Records, appendRun)
	}
	dst = appendIf(m.Read != 0, dst, `,"read":`, m.Read)
	dst = appendSnapshot(dst, m.Snapshot)
	dst = appendIf(m.Position != 0, dst, `,"position":`, m.Position)
	dst = appendIf(m.Bytes != 0, dst, `,"bytes":`, m.Bytes)
	dst = appendIf(m.Size != 0, dst, `,"size":`, m.Size)
	return append(appendMore(dst, m.More), '}')
}

func appendMore(dst []byte, more []Field) []byte {
	if len(more) == 0 {
		return dst
	}
	return appendList(append(dst, `,"more":`...), more, appendField)
}

func appendField(dst []byte, f *Field) []byte {
	dst = ndjson.AppendText(append(dst, `{"name":`...), f.Name)
	dst = appendIf(f.Number != 0, dst, `,"number":`, f.Number)
	if len(f.Replicas) > 0 {
		dst = appendList(append(dst, `,"replicas":`...), f.Replicas, appendID)
	}
	return append(dst, '}')
}

func appendRun(dst []byte, r *Run) []byte {
	dst = ndjson.AppendInt(dst, `[`, int64(r.Epoch))
	dst = ndjson.AppendText(append(dst, ','), r.Kind)
	dst = ndjson.AppendInt(dst, `,`, r.Count)
	if r.Kind == KRaftVoters {
		dst = appendList(append(dst, ','), r.Voters, appendNode)
	}
	return append(dst, ']')
}

func appendState(dst []byte, s *State) []byte {
	at := len(dst)
	if s.Has&HasRole != 0 {
		dst = ndjson.AppendText(append(dst, `,"role":`...), s.Role)
	}
	dst = appendIf(s.Has&HasEpoch != 0, dst, `,"epoch":`, int64(s.Epoch))
	dst = appendIf(s.Has&HasLeader != 0, dst, `,"leader":`, int64(s.Leader))
	dst = appendIf(s.Has&HasVoted != 0, dst, `,"voted":`, int64(s.Voted))
	dst = appendIf(s.Has&HasHighWatermark != 0, dst, `,"hw":`, s.HighWatermark)
	dst = appendIf(s.Has&HasLogStart != 0, dst, `,"logStart":`, s.LogStart)
	dst = appendIf(s.Has&HasLogEnd != 0, dst, `,"logEnd":`, s.LogEnd)
	dst = appendIf(s.Has&HasLastEpoch != 0, dst, `,"lastEpoch":`, int64(s.LastEpoch))
	dst = appendIf(s.Has&HasFlushed != 0, dst, `,"flushed":`, s.Flushed)
	if s.Has&HasDigest != 0 {
		dst = ndjson.AppendHex(append(dst, `,"digest":`...), s.Digest)
	}
	if s.Has&HasSnapshot != 0 {
		dst = appendSnapshot(dst, s.Snapshot)
	}
	if s.Has&HasFetching != 0 {
		dst = ndjson.AppendInt(dst, `,"fetching":[`, s.Fetching.Snapshot.End)
		dst = ndjson.AppendInt(dst, `,`, int64(s.Fetching.Snapshot.Epoch))
		dst = append(ndjson.AppendInt(dst, `,`, s.Fetching.Position), ']')
	}
	if s.Has&HasVoters != 0 {
		dst = appendList(append(dst, `,"voters":`...), s.Voters, appendNode)
	}
	if s.Has&HasFloor != 0 {
		dst = ndjson.AppendInt(dst, `,"floor":[`, s.Floor.End)
		dst = append(ndjson.AppendInt(dst, `,`, int64(s.Floor.Epoch)), ']')
	}
	return closeObject(appendMore(dst, s.More), at)
}

func appendLog(dst []byte, l *LogChange) []byte {
	at := len(dst)
	dst = appendIf(l.Truncated != -1, dst, `,"truncated":`, l.Truncated)
	dst = appendIf(l.Reset != 0, dst, `,"reset":`, l.Reset)
	dst = ndjson.AppendInt(dst, `,"base":`, l.Base)
	if len(l.Appended) > 0 {
		dst = appendList(append(dst, `,"appended":`...), l.Appended, appendRun)
	}
	if !l.NoDigest {
		dst = ndjson.AppendHex(append(dst, `,"digest":`...), l.Digest)
	}
	return closeObject(dst, at)
}

func appendDurable(dst []byte, d *Durable) []byte {
	at := len(dst)
	dst = appendFlag(d.Election, dst, `,"election":true`)
	dst = appendIf(d.LogEnd != -1, dst, `,"logEnd":`, d.LogEnd)
	return closeObject(appendSnapshot(dst, d.Snapshot), at)
}

func appendAttach(dst []byte, a *Attach) []byte {
	at := len(dst)
	dst = ndjson.AppendInt(dst, `,"corr":`, int64(a.Correlation))
	dst = appendList(append(dst, `,"log":`...), a.Log, appendRun)
	if len(a.Snapshots) > 0 {
		dst = appendList(append(dst, `,"snapshots":`...), a.Snapshots, appendSnapshotID)
	}
	if len(a.Voters) > 0 {
		dst = appendList(append(dst, `,"voters":`...), a.Voters, appendNode)
	}
	dst = appendIf(a.FetchingSize != 0, dst, `,"fetchingSize":`, a.FetchingSize)
	if len(a.Granted) > 0 {
		dst = appendList(append(dst, `,"granted":`...), a.Granted, appendID)
	}
	dst = appendFlag(a.Fetched, dst, `,"fetched":true`)
	if a.Leading != nil {
		dst = appendLeading(append(dst, `,"leading":`...), a.Leading)
	}
	return closeObject(dst, at)
}

func appendLeading(dst []byte, l *Leading) []byte {
	at := len(dst)
	dst = ndjson.AppendInt(dst, `,"epochStart":`, l.EpochStart)
	dst = appendFlag(l.LeaderChange, dst, `,"leaderChange":true`)
	if len(l.Ends) > 0 {
		dst = appendList(append(dst, `,"ends":`...), l.Ends, func(dst []byte, e *ReplicaEnd) []byte {
			return append(ndjson.AppendInt(ndjson.AppendInt(dst, `[`, int64(e.ID)), `,`, e.Offset), ']')
		})
	}
	dst = appendIf(l.Read != 0, dst, `,"read":`, l.Read)
	dst = appendIf(l.ReadOffset != 0, dst, `,"readOffset":`, l.ReadOffset)
	if len(l.Confirmed) > 0 {
		dst = appendList(append(dst, `,"confirmed":`...), l.Confirmed, appendID)
	}
	return closeObject(dst, at)
}
