package linear

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

// maxDrawn is the maximum number of operations in a picture.
const maxDrawn = 60

// WriteHTML draws the operations around a violation that Check found. It writes a self-contained page to path, with
// the operations on a timeline, the longest partial linearizations, and a description of the violation.
func WriteHTML(path string, ops []Op, opt Options, v *Violation) error {
	around := neighbours(ops, v)
	start := Options{Gaps: true, Name: opt.Name, Start: State{End: math.MaxInt64}}
	for i := range around {
		// Operations outside the picture become gaps of unknown content.
		around[i].Saw = 0
		if around[i].Outcome == Known {
			start.Start.End = min(start.Start.End, around[i].Offset)
		}
	}
	if start.Start.End == math.MaxInt64 {
		start.Start.End = opt.Start.End
	}
	return draw(path, LogModel(around, start), LogOperations(around), v, opt.Notes)
}

// WriteRegisterHTML draws the neighbourhood of a violation that CheckRegister
// found.
func WriteRegisterHTML(path string, ops []RegisterOp, v *Violation, name func(uint64) string) error {
	var until int64 = never
	if v.Later >= 0 {
		until = ops[v.Later].Return
	}
	return draw(path, RegisterModel(name), latest(RegisterOperations(ops, until)), v, nil)
}

// latest returns the most recently called operations, as many as fit in a picture.
func latest(ops []porcupine.Operation) []porcupine.Operation {
	slices.SortStableFunc(ops, func(a, b porcupine.Operation) int { return cmp.Compare(a.Call, b.Call) })
	return ops[max(0, len(ops)-maxDrawn):]
}

// neighbours returns the two operations of a violation and the operations closest to them.
func neighbours(ops []Op, v *Violation) []Op {
	var must []int
	for _, i := range []int{v.Earlier, v.Later} {
		if i >= 0 {
			must = append(must, i)
		}
	}
	distance := func(i int) int64 {
		d := int64(math.MaxInt64)
		for _, m := range must {
			gap := max(ops[i].Call-min(ops[m].returned(), ops[m].Call), ops[m].Call-min(ops[i].returned(), ops[i].Return))
			d = min(d, max(gap, 0))
		}
		return d
	}
	index, near := make([]int, len(ops)), make([]int64, len(ops))
	for i := range ops {
		index[i] = i
		if near[i] = distance(i); slices.Contains(must, i) {
			near[i] = -1
		}
	}
	slices.SortStableFunc(index, func(a, b int) int { return cmp.Compare(near[a], near[b]) })
	index = index[:min(len(index), maxDrawn)]
	slices.Sort(index)
	out := make([]Op, len(index))
	for i, at := range index {
		out[i] = ops[at]
	}
	return out
}

// draw writes the page of WriteTimeline to a file.
func draw(path string, model porcupine.Model, ops []porcupine.Operation, v *Violation, notes []Note) error {
	var page bytes.Buffer
	if err := WriteTimeline(&page, model, ops, v.Text, notes...); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return os.WriteFile(path, page.Bytes(), 0o666)
}

// WriteTimeline writes porcupine's page for a history of any object, with the reason why it is not linearizable, and
// the notes that fall in its time range. It recovers from panics, because porcupine's visualization has panicked on
// non-linearizable histories (porcupine issue 42) and a picture must not abort a check.
func WriteTimeline(w io.Writer, model porcupine.Model, ops []porcupine.Operation, why string, notes ...Note) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("drawing the history: %v", r)
		}
	}()
	_, info := porcupine.CheckOperationsVerbose(model, ops, 2*time.Second)
	at, until := int64(0), int64(0)
	for i, op := range ops {
		if i == 0 || op.Call < at {
			at = op.Call
		}
		until = max(until, op.Call)
		if op.Return < never {
			until = max(until, op.Return)
		}
	}
	for _, n := range notes {
		if n.To >= at && n.From <= until {
			from, to := max(n.From, at), min(n.To, until)
			info.AddAnnotations([]porcupine.Annotation{{Tag: n.Who, Start: from, End: to, Description: n.What, Details: n.Details, BackgroundColor: "#d6e4ff"}})
		}
	}
	info.AddAnnotations([]porcupine.Annotation{{Tag: "violation", Start: at, Description: "why", Details: why, BackgroundColor: "#ffb3b3"}})
	return porcupine.Visualize(model, info, w)
}
