package stages

import (
	"bytes"
	"os"
	"slices"
	"strings"

	"github.com/google/pprof/profile"
)

// entries has the functions, or the beginnings of their names, in which the work of each stage starts.
var entries = [Count][]string{
	Queue: {"replicated.", "node/internal/loop.(*stepper).append"},
	Write: {"log.(*Log).Append"},
	Fetch: {"node/internal/peers.", "node/internal/server.", "wire.", "driver.(*Driver).fill"},
	Flush: {"node/internal/loop.(*Loop).flushOnce", "log.(*Log).Flush"},
	Apply: {"node.(*applier).", "replicated.machine.", "replicated/internal/session.(*Machine)."},
}

// stageOf returns the stage of the innermost entry in a stack, which begins with its leaf, or "other".
func stageOf(stack []string) string {
	for _, function := range stack {
		name, isOurs := strings.CutPrefix(function, "github.com/quorate/quorate/impl/")
		matches := func(entry string) bool { return isOurs && strings.HasPrefix(name, entry) }
		for s, names := range slices.Backward(entries[:]) { // those of Apply are more specific than those of Queue
			if slices.ContainsFunc(names, matches) {
				return Stage(s).String()
			}
		}
	}
	return "other"
}

func stackOf(s *profile.Sample) (functions []string) {
	for _, location := range s.Location {
		for _, line := range location.Line {
			functions = append(functions, line.Function.Name)
		}
	}
	return functions
}

// LabelProfile gives each sample in the file of a CPU or wall-clock profile the label "stage", and "role" unless that
// is empty. It drops the samples of parked goroutines, which would be nearly all of a wall-clock profile.
func LabelProfile(file, role string) error {
	data, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	p, err := profile.ParseData(data)
	if err != nil {
		return err
	}
	p.Sample = slices.DeleteFunc(p.Sample, func(s *profile.Sample) bool { return slices.Contains(stackOf(s), "runtime.gopark") })
	for _, s := range p.Sample {
		if s.Label == nil {
			s.Label = map[string][]string{}
		}
		s.Label["stage"] = []string{stageOf(stackOf(s))}
		if role != "" {
			s.Label["role"] = []string{role}
		}
	}
	var out bytes.Buffer
	if err := p.Write(&out); err != nil {
		return err
	}
	return os.WriteFile(file, out.Bytes(), 0o644)
}
