package kafkasql

import (
	"fmt"
	"strings"
)

// Model sets the bounds within which the protocol is explored exhaustively.
type Model struct {
	Name, Why string
	Variant   Variant
	// Instances is the number of instances. The first Up of them are initially ready.
	Instances, Up int
	// Script lists the client appends in order. The first Written of them are initially in the journal and applied.
	Script  []Kind
	Written int
	// Fine splits both the copy and the upload of an image into two steps.
	Fine bool
	// Attempts limits the checkpoint attempts. Keep is the number of images that are kept.
	Attempts, Keep int
	// Unread is the maximum number of records in A's coordination topic that an instance has not read, at most
	// MaxCoord.
	Unread int
	// Budgets.
	Crashes, Pauses, Trims, Damages, Rewinds, Lost, Moves, Jumps, Collections, Disks, Failures uint8
	// Recreates lets a rewind recreate the topic. KeepDisk makes databases survive crashes. Clients makes clients
	// wait for their writes. LosesUploads models damage as an upload that the store does not keep. With
	// BoundedClocks, a lease expires only if its holder has stopped or is paused. JudgesService and Scheduled
	// enable the properties that depend on them. With Readers, instances that are initially down make no
	// checkpoints.
	Readers                                                                             bool
	Recreates, KeepDisk, Clients, LosesUploads, BoundedClocks, JudgesService, Scheduled bool
	// Lives is the number of starts of an instance, if incarnations must be distinguished (A), and otherwise 0.
	Lives uint8
	// LockOnly models A's lock without images, journal or budgets. An append waits until every running instance has
	// fewer than Unread unread records.
	LockOnly bool
	// Endless makes clients write forever, as fast as the instances read.
	Endless bool
	// Versions gives each instance's program version. The default is 1.
	Versions []uint8
	// Decides overrides decisions that the variant leaves open.
	Decides func(r *Rules)
	Deep    bool
	Unsafe  string
}

func (m *Model) constants() string {
	plural := func(n int, what string) string {
		if n == 1 {
			return fmt.Sprintf("1 %s", what)
		}
		return fmt.Sprintf("%d %ss", n, what)
	}
	var ops []string
	for _, k := range m.Script {
		ops = append(ops, kindNames[k])
	}
	s := fmt.Sprintf("%s: %s, %d of them up, %s, %s, %d kept", m.Variant, plural(m.Instances, "instance"), m.Up, strings.Join(ops, " "), plural(m.Attempts, "attempt"), m.Keep)
	for _, b := range []struct {
		n    uint8
		name string
	}{
		{m.Crashes, "crashes"}, {m.Pauses, "pauses"}, {m.Trims, "trims"}, {m.Collections, "collections"}, {m.Damages, "damages"}, {m.Disks, "lost disks"}, {m.Rewinds, "rewinds"},
		{m.Lost, "lost acknowledgements"}, {m.Failures, "failed attempts"}, {m.Moves, "changes of version"}, {m.Jumps, "clock jumps"},
	} {
		if b.n > 0 {
			s += fmt.Sprintf(", %s %d", b.name, b.n)
		}
	}
	for _, b := range []struct {
		ok   bool
		name string
	}{{m.Fine, "fine steps"}, {m.Readers, "others only read"}, {m.Recreates, "topic re-created"}, {m.KeepDisk, "local disks"}, {m.Clients, "clients wait"}, {m.LosesUploads, "uploads not kept"}, {m.BoundedClocks, "bounded clocks"}, {m.Scheduled, "scheduled"}, {m.LockOnly, "the lock alone"}} {
		if b.ok {
			s += ", " + b.name
		}
	}
	return s
}
