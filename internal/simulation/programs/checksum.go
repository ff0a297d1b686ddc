package programs

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"math/rand/v2"
	"strings"

	"github.com/quorate/quorate/checker/linear"
	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/internal/simulation/simcluster/embedded"
	"github.com/quorate/quorate/traces/history"
)

// checksum is the machine of the embedded programs. Its state depends on every command, and on their order.
//
// A command begins with a random name. Its result names the command before it, and that of a query the last one. So the clients
// see one register, whose value each command swaps for its own name.
type checksum struct {
	Sum  uint32
	Name string
	// Only diskChecksum uses these.
	Last    int64
	Results map[int64]string
}

const nameBytes = 8

func nameOf(command []byte) string { return string(command[:min(len(command), nameBytes)]) }

func (c *checksum) Apply(command []byte) []byte {
	c.Sum = crc32.Update(c.Sum, crc32.IEEETable, command)
	result := c.Query(nil)
	c.Name = nameOf(command)
	return result
}

func (c *checksum) Query([]byte) []byte { return fmt.Appendf(nil, "%s %x", c.Name, c.Sum) }

func (c *checksum) StateDigest() (hash uint64, size int64) { return uint64(c.Sum), 4 }

func (c *checksum) Snapshot() (func(io.Writer) error, error) {
	state := checksum{c.Sum, c.Name, c.Last, maps.Clone(c.Results)}
	return func(w io.Writer) error { return json.NewEncoder(w).Encode(state) }, nil
}

func (c *checksum) Restore(r io.Reader) error {
	*c = checksum{}
	return json.NewDecoder(r).Decode(c)
}

type diskChecksum struct{ checksum }

func (c *diskChecksum) ApplyAt(index int64, command []byte) ([]byte, error) {
	if index <= c.Last {
		return nil, fmt.Errorf("index %d follows index %d", index, c.Last)
	}
	result := c.Apply(command)
	c.Last, c.Results[index] = index, string(result)
	return result, nil
}

func (c *diskChecksum) Index() (int64, error) { return c.Last, nil }

func (c *diskChecksum) Result(index int64) ([]byte, error) {
	result, ok := c.Results[index]
	if !ok {
		return nil, fmt.Errorf("no result is stored for index %d", index)
	}
	return []byte(result), nil
}

func (c *diskChecksum) Sync(keep int64) error {
	maps.DeleteFunc(c.Results, func(index int64, _ string) bool { return index < keep })
	return nil
}

type batchChecksum struct{ diskChecksum }

func (c *batchChecksum) ApplyBatch(indexes []int64, commands [][]byte) (results [][]byte, err error) {
	results = make([][]byte, len(commands))
	for i := 0; i < len(commands) && err == nil; i++ {
		results[i], err = c.ApplyAt(indexes[i], commands[i])
	}
	return results, err
}

// checksumProgram returns the embedded program of a job. On disk, every other seed applies commands in batches.
func checksumProgram(job Job) swapProgram {
	return swapProgram{&embedded.Program{Workload: embedded.Workload{
		Clients: 3, Flood: 100, MayPad: true, Pause: fetchTimeout / 2,
		New: func() replicated.StateMachine {
			onDisk := diskChecksum{checksum{Results: map[int64]string{}}}
			switch {
			case job.Program == "memory":
				return new(checksum)
			case job.Seed%2 == 0:
				return &batchChecksum{onDisk}
			}
			return &onDisk
		},
		Next: func(r *rand.Rand) embedded.Op {
			return embedded.Op{Query: r.IntN(4) == 0, Input: fmt.Appendf(nil, "%0*x", nameBytes, r.Uint32())}
		},
		State: func(m replicated.StateMachine) []byte { return m.Query(nil) },
	}}}
}

// swapProgram is an embedded program with that machine.
type swapProgram struct{ *embedded.Program }

// History returns what the clients have seen in each era.
func (p swapProgram) History() []history.Objects {
	eras := []history.Objects{{Object: history.KeyValue}}
	for _, call := range p.Calls() {
		for len(eras) <= call.Era {
			eras = append(eras, history.Objects{Object: history.KeyValue, Initial: nameOf(p.LastRestored(len(eras)))})
		}
		outcome := linear.Unknown
		if call.Answered {
			outcome = linear.Known
		} else if call.Refused {
			outcome = linear.Failed
		}
		seen, _, _ := strings.Cut(string(call.Answer), " ")
		in := &linear.KeyValueOp{Kind: linear.Put, Value: nameOf(call.Input)}
		if call.Query {
			in = &linear.KeyValueOp{Kind: linear.Get, Value: seen, There: seen != ""}
		} else if call.Answered {
			in.Kind, in.Old, in.There = linear.CompareAndSet, seen, true
		}
		eras[call.Era].Ops = append(eras[call.Era].Ops, linear.ObjectOp{
			Client: int32(call.Client), Key: "last", Input: in, Reads: call.Query, Outcome: outcome,
			Call: call.Called.Microseconds(), Return: call.Returned.Microseconds(),
		})
	}
	return eras
}
