// Package driver executes the effects of a replica core. It turns the ordered Ops of a Step into writes to the log
// and the quorum state, completed trace events, and messages.
//
// Read [Open] (open.go), [Driver.Apply] (driver.go) and [Hooks]. A caller's loop is
//
//	d, err := driver.Open(fsys, dir, cfg)
//	replica, err := core.New(cfg.Core, d.Disk(), now, &out)
//	for err == nil {
//		err = d.Apply(in, link, out.Ops, hooks)   // in: nil at the start
//		in, link = next(out.Wake)
//		replica.Step(now(), in, &out)
//	}
//
// Events are filled in from actual results: runs and digests come from the log, and a response's records are the
// records that were read. An event is passed to the hooks after its writes are durable and before its message is
// sent.
//
// Snapshot writes are ordered (snapshots.go). A received snapshot is durably renamed before the log is emptied, and
// any snapshot is durable before the log start moves to its end. [Open] completes the work after a crash between
// the two steps.
//
// The package has no socket, timer or clock, and no goroutine outlives a call. It repeats only a failed read, once.
// Any other storage or hook error stops the replica.
package driver
