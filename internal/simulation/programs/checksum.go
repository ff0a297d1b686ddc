package programs

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"math/rand/v2"
	"strconv"

	"github.com/anishathalye/porcupine"

	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/internal/simulation/simcluster/embedded"
)

// checksum is the machine of the embedded programs. Its state depends on every command, and on their order.
type checksum struct {
	Sum uint32
	// Only diskChecksum uses these.
	Last    int64
	Results map[int64]uint32
}

func text(sum uint32) []byte { return strconv.AppendUint(nil, uint64(sum), 16) }

func (c *checksum) Apply(command []byte) []byte {
	c.Sum = crc32.Update(c.Sum, crc32.IEEETable, command)
	return text(c.Sum)
}

func (c *checksum) Query([]byte) []byte { return text(c.Sum) }

func (c *checksum) StateDigest() (hash uint64, size int64) { return uint64(c.Sum), 4 }

func (c *checksum) Snapshot() (func(io.Writer) error, error) {
	state := checksum{c.Sum, c.Last, maps.Clone(c.Results)}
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
	c.Last, c.Results[index] = index, c.Sum
	return result, nil
}

func (c *diskChecksum) Index() (int64, error) { return c.Last, nil }

func (c *diskChecksum) Result(index int64) ([]byte, error) {
	sum, ok := c.Results[index]
	if !ok {
		return nil, fmt.Errorf("no result is stored for index %d", index)
	}
	return text(sum), nil
}

func (c *diskChecksum) Sync(keep int64) error {
	maps.DeleteFunc(c.Results, func(index int64, _ uint32) bool { return index < keep })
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
func checksumProgram(job Job) *embedded.Program {
	return &embedded.Program{Workload: embedded.Workload{
		Clients: 3, Flood: 100, MayPad: true, Pause: fetchTimeout / 2,
		New: func() replicated.StateMachine {
			onDisk := diskChecksum{checksum{Results: map[int64]uint32{}}}
			switch {
			case job.Program == "memory":
				return new(checksum)
			case job.Seed%2 == 0:
				return &batchChecksum{onDisk}
			}
			return &onDisk
		},
		Next:  func(r *rand.Rand) embedded.Op { return embedded.Op{Query: r.IntN(4) == 0, Input: text(r.Uint32())} },
		State: func(m replicated.StateMachine) []byte { return m.Query(nil) },
	}}
}

var checksumModel = porcupine.Model{
	Init: func() any { return uint32(0) },
	Step: func(state, input, output any) (bool, any) {
		sum := state.(uint32)
		if op := input.(embedded.Op); !op.Query {
			sum = crc32.Update(sum, crc32.IEEETable, op.Input)
		}
		return string(output.([]byte)) == string(text(sum)), sum
	},
}
