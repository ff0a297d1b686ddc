package controllers

// This file uses settings of the metadata as registers, so that the clients' history can be checked for
// linearizability.

import (
	"fmt"
	"strconv"
	"time"

	"github.com/quorate/quorate/checker/linear"
	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// Each write of a register has a new value.
const registerCount, registerClients = 8, 2

func registerName(register int) string { return fmt.Sprint("register-", register) }

func (k *Program) useRegisters(r simcluster.Random, client int) {
	for !k.c.Calm() {
		k.c.Sleep(r.UpTo(k.c.Unit))
		simcluster.Pick(r, k.read, k.write)(client, r.IntN(registerCount)) // the history has the outcome
	}
}

// rush performs an operation in a rush. Its clients share two registers, so that their reads and writes meet.
func (k *Program) rush(r simcluster.Random, _ *simcluster.Node, number int) {
	if number%4 == 0 {
		k.readTopic(r)
	} else {
		simcluster.Pick(r, k.read, k.write)(registerClients+1+number, r.IntN(2)) // the history has the outcome
	}
}

func (k *Program) write(client, register int) error {
	k.writes++
	value := strconv.Itoa(lowestValue + k.writes)
	op := k.history.begin(client, registerName(register), linear.KeyValueOp{Kind: linear.Put, Value: value})
	_, err := k.ask(WriteRegister(registerName(register), value))
	k.history.end(op, err)
	if err == nil {
		k.c.Counts[simcluster.AcknowledgedWrites]++
		k.c.Committed(k.responseTime, k.writeBound())
	}
	return err
}

// writeBound allows for the client's round trip, the commit in progress and the write's own, and for delays of 1.5 times
// their average.
func (k *Program) writeBound() simcluster.Bound {
	linger := time.Duration(k.settings[lingerKey].(int)) * time.Millisecond
	return simcluster.Bound{Flushes: 4, Trips: 4, Linger: 2 * linger} // both commits linger
}

func (k *Program) read(client, register int) error {
	op := k.history.begin(client, registerName(register), linear.KeyValueOp{Kind: linear.Get})
	response, err := k.ask(ReadRegisters(registerName(register)))
	if err == nil {
		k.history.observe(op, RegisterValues(response)[registerName(register)])
	}
	return err
}
