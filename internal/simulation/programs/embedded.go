package programs

// This file chooses the state machine of a job that runs embedded nodes, and turns their clients' calls into a history.

import (
	"strings"

	"github.com/quorate/quorate/checker/linear"
	"github.com/quorate/quorate/internal/simulation/simcluster/embedded"
	"github.com/quorate/quorate/traces/history"
)

// checksumProgram returns the embedded program of a job. On disk, every other seed applies commands in batches.
func checksumProgram(job Job) swapProgram {
	storage := embedded.OnDisk
	if job.Program == "memory" {
		storage = embedded.InMemory
	} else if job.Seed%2 == 0 {
		storage = embedded.InBatches
	}
	w := embedded.Checksums(storage)
	w.Clients, w.Flood, w.MayPad, w.Pause = 3, 100, true, fetchTimeout/2
	return swapProgram{&embedded.Program{Workload: w}}
}

// swapProgram is an embedded program with that machine.
type swapProgram struct{ *embedded.Program }

// History returns what the clients have seen in each era.
func (p swapProgram) History() []history.Objects {
	eras := []history.Objects{{Object: history.KeyValue}}
	for _, call := range p.Calls() {
		for len(eras) <= call.Era {
			eras = append(eras, history.Objects{Object: history.KeyValue, Initial: embedded.NameOf(p.LastRestored(len(eras)))})
		}
		outcome := linear.Unknown
		if call.Answered {
			outcome = linear.Known
		} else if call.Refused {
			outcome = linear.Failed
		}
		seen, _, _ := strings.Cut(string(call.Answer), " ")
		in := &linear.KeyValueOp{Kind: linear.Put, Value: embedded.NameOf(call.Input)}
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
