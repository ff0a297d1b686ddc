package controllers

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// A register is the interval of a client metrics subscription. Each write has a new value.
const (
	registerCount, registerClients = 8, 2
	registerKey                    = "interval.ms"
	lowestValue                    = 100
)

// access is a write, or a read with its result.
type access struct {
	register int
	write    bool
	value    string
}

type registers struct {
	writes     int
	operations []*porcupine.Operation
}

// These are the times of return of a write that may yet take effect, and of one that must not.
const unknown, refused = math.MaxInt64, -1

func registerName(register int) string { return fmt.Sprint("register-", register) }

func (k *Program) useRegisters(r simcluster.Random, client int) {
	for !k.c.Calm() {
		k.c.Sleep(r.UpTo(k.c.Unit))
		simcluster.Pick(r, k.read, k.write)(client, r.IntN(registerCount)) // the history has the outcome
	}
}

func setConfig(kind kmsg.ConfigResourceType, resource, key, value string) kmsg.Request {
	return &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kind, ResourceName: resource,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: key, Value: &value}},
	}}}
}

func (k *Program) write(client, register int) error {
	h := &k.registers
	h.writes++
	value := strconv.Itoa(lowestValue + h.writes)
	op := &porcupine.Operation{ClientId: client, Input: access{register, true, value}, Call: int64(k.c.Now()), Return: unknown}
	h.operations = append(h.operations, op)
	_, err := k.ask(setConfig(kmsg.ConfigResourceTypeClientMetrics, registerName(register), registerKey, value))
	switch {
	case err == nil:
		op.Return = int64(k.c.Now())
		k.c.Counts[simcluster.AcknowledgedWrites]++
		k.c.Committed(k.responseTime, k.writeBound())
	case notLeader(err) || errors.Is(err, errNotSent):
		op.Return = refused
	}
	return err
}

// writeBound allows for the client's round trip, the commit in progress and the write's own, and for delays of 1.5 times
// their average.
func (k *Program) writeBound() simcluster.Bound {
	linger := time.Duration(k.settings[lingerKey].(int)) * time.Millisecond
	return simcluster.Bound{Flushes: 4, Trips: 4, Linger: 2 * linger} // both commits linger
}

func describeRegister(register int) kmsg.Request {
	return &kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeClientMetrics, ResourceName: registerName(register), ConfigNames: []string{registerKey},
	}}}
}

func (k *Program) read(client, register int) error {
	called := k.c.Now()
	response, err := k.ask(describeRegister(register))
	if err != nil {
		return err
	}
	got := access{register: register}
	for _, c := range response.(*kmsg.DescribeConfigsResponse).Resources[0].Configs {
		if c.Source != kmsg.ConfigSourceDefaultConfig {
			got.value = *c.Value
		}
	}
	op := &porcupine.Operation{ClientId: client, Input: got, Call: int64(called), Return: int64(k.c.Now())}
	k.registers.operations = append(k.registers.operations, op)
	return nil
}

// History returns the operations on the registers, for [Model]. It leaves out a write with an unknown outcome that no
// read has returned. That could be ordered last, so the verdict is the same.
func (k *Program) History() (history []porcupine.Operation) {
	observed := map[string]bool{}
	for _, op := range k.registers.operations {
		if a := op.Input.(access); !a.write {
			observed[a.value] = true
		}
	}
	for _, op := range k.registers.operations {
		unobserved := op.Return == unknown && !observed[op.Input.(access).value]
		if op.Return != refused && !unobserved {
			history = append(history, *op)
		}
	}
	return history
}

// Model specifies the registers.
var Model = porcupine.Model{
	Init: func() any { return "" },
	Step: func(state, input, _ any) (bool, any) {
		a := input.(access)
		return a.write || a.value == state, a.value
	},
	Partition: func(history []porcupine.Operation) [][]porcupine.Operation {
		parts := make([][]porcupine.Operation, registerCount)
		for _, op := range history {
			register := op.Input.(access).register
			parts[register] = append(parts[register], op)
		}
		return parts
	},
}
