package kafkasqlc

import "github.com/quorate/quorate/checker/contract"

// Properties: invariants first, then reachability properties.
const (
	RestoredIsReplay contract.Props = 1 << iota
	NoHole
	ReadyCaughtUp
	MarkerAhead
	OwnMarkerAhead
	WaiterAnswered
	DumpNamed

	RestoredAndServed
	ReplayedAll
	RestoredOlder
	StartedWithoutFile
	OthersMarkerPassed
	OldBootPassed
)

// Properties lists the properties in the order of their bits. The labels S and L and their numbers match package
// kafkasql.
var Properties = []contract.Property{
	{Name: "RestoredIsReplay", Kind: contract.Always, Doc: "S1: a file has what a replay up to its marker gives", Subject: "Dump"},
	{Name: "NoHole", Subject: "Apply BecomeReady", Doc: "S2, S14: a ready instance has applied every operation before its position"},
	{Name: "ReadyCaughtUp", Kind: contract.Always, Doc: "S8: who becomes ready has applied what the journal had when it started", Subject: "BecomeReady"},
	{Name: "MarkerAhead", Subject: "RestoredAndServed Skip", Doc: "L2: the marker that an instance looks for, to stop throwing away, is still to come"},
	{Name: "OwnMarkerAhead", Subject: "Bootstrap", Doc: "L2: the marker that makes an instance ready is still to come"},
	{Name: "WaiterAnswered", Subject: "Trigger", Doc: "L4: no request waits for a marker that its instance has passed over"},
	{Name: "DumpNamed", Subject: "Dump", Doc: "L1: a file that is complete is made known, unless its process ends"},

	{Name: "RestoredAndServed", Kind: contract.Sometimes, Doc: "an instance restores a file, throws away what it has, and serves"},
	{Name: "ReplayedAll", Kind: contract.Sometimes, Doc: "an instance without a file replays the journal, and serves"},
	{Name: "RestoredOlder", Kind: contract.Sometimes, Doc: "an instance restores an older snapshot: the newest one is on another disk"},
	{Name: "StartedWithoutFile", Kind: contract.Sometimes, Doc: "an instance whose disk is new finds snapshots in the topic, and none of their files"},
	{Name: "OthersMarkerPassed", Kind: contract.Sometimes, Doc: "an instance passes over a marker of another one"},
	{Name: "OldBootPassed", Kind: contract.Sometimes, Doc: "an instance that starts passes over the marker of an earlier start"},
}

// Check implements checker.Spec.
func (m *machine) Check(s *State) (bad, reached contract.Props) {
	for i := range m.model.Instances {
		n := &s.I[i]
		bad |= NoHole.If(n.Phase == Ready && s.operations(n.Pos)&^n.Has != 0)
		bad |= MarkerAhead.If(n.Phase == Booted && n.Skip != 0 && !s.ahead(n.Pos, Record{Marker, n.Skip}))
		bad |= OwnMarkerAhead.If(n.Phase == Booted && !s.ahead(n.Pos, Record{Boot, author(i, n)}))
		for id := uint8(1); id <= s.Asked; id++ {
			waits, dumped := n.Waits>>id&1 == 1, n.Dumped>>id&1 == 1
			bad |= WaiterAnswered.If(waits && !dumped && !s.ahead(n.Pos, Record{Marker, id}))
			bad |= DumpNamed.If(dumped && !waits)
		}
	}
	return bad, 0
}

// checkStep returns the properties that a step violates and reaches.
func (m *machine) checkStep(a Action, p int, s, t *State) (bad, reached contract.Props) {
	if p < 0 || p >= m.model.Instances {
		return 0, 0
	}
	old, now := &s.I[p], &t.I[p]
	switch a {
	case Dump:
		bad |= RestoredIsReplay.If(now.Has != s.operations(now.Pos))
	case BecomeReady:
		bad |= ReadyCaughtUp.If(now.Pos < old.Must)
		reached |= RestoredAndServed.If(now.Files != 0 && s.NTopic > 0)
		reached |= ReplayedAll.If(s.NTopic == 0 && now.Has != 0)
	case ScanSnapshots:
		reached |= StartedWithoutFile.If(s.NTopic > 0 && now.Skip == 0)
		reached |= RestoredOlder.If(now.Skip != 0 && s.Topic[s.NTopic-1] != now.Skip)
	case Apply:
		reached |= OthersMarkerPassed.If(s.J[now.Pos-1].Kind == Marker && old.Phase == Ready)
		reached |= OldBootPassed.If(s.J[now.Pos-1].Kind == Boot && old.Phase == Booted)
	}
	return bad, reached
}
