package sim

// This file starts and stops the recording of a node in the middle of a run, as an operator may.

import "github.com/quorate/quorate/impl/driver"

// attach starts recording the node as soon as an event can describe its state, or at its next start if it is down.
func (n *node) attach() error {
	switch {
	case !n.up:
		n.attachDue = true
		return nil
	case !n.raw.Attachable():
		n.c.after(millisecond, item{kind: attaches, node: n.index})
		return nil
	}
	n.c.stepNode = n.index
	n.silent = false
	err := n.driver.Attach(n.raw, driver.Records{}, n)
	if err != nil && storageFault(err) { // attaching reads the log, which can fail
		n.silent, n.attachDue = true, true
		return n.crash()
	}
	return err
}

// detach ends the recording once the node is up. The run's checker still receives events.
func (n *node) detach() error {
	switch {
	case !n.up || n.attachDue:
		n.c.after(millisecond, item{kind: detaches, node: n.index})
		return nil
	case n.silent:
		return nil
	}
	err := n.driver.Detach(n.raw, n)
	n.raw.Trace(true)
	n.silent = true
	return err
}
