// Command leases provides all checker commands for the lock of package lease.
package main

import (
	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/checker/examples/lease"
)

func main() { command.Main("leases", lease.Module()) }
