package linear

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"html"
	"io"
	"math"
	"os"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"
)

// A picture should fit one screen. maxDrawn is the most operations around a violation, and maxLabel the most characters in
// the label of one. Up to maxDrawnBlindly are drawn if the state before them is unknown.
const maxDrawn, maxDrawnBlindly, maxLabel = 8, 60, 22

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
	start.Time = opt.Time
	label := func(input any) string { return opt.label(input.(*Op)) }
	model, drawn := withLabels(LogModel(around, start), LogOperations(around), label)
	return draw(path, model, drawn, v, opt.Notes)
}

// WriteRegisterHTML draws the neighbourhood of a violation that CheckRegister
// found.
func WriteRegisterHTML(path string, ops []RegisterOp, v *Violation, name func(uint64) string) error {
	if v.Later < 0 {
		return draw(path, RegisterModel(name), latest(RegisterOperations(ops, never)), v, nil)
	}
	last := ops[v.Later]
	ofKey := slices.DeleteFunc(slices.Clone(ops), func(op RegisterOp) bool { return op.Key != last.Key })
	model, drawn := lastOperations(RegisterModel(name), RegisterOperations(ofKey, last.Return))
	return draw(path, model, drawn, v, []Note{violationNote(last.Call, last.Return, v)})
}

// violationRow is the name of the row that marks a violation. The page scrolls to it.
const violationRow, violationLabel = "violation", "not linearizable"

func violationNote(call, returned int64, v *Violation) Note {
	return Note{Who: violationRow, From: call, To: returned, What: violationLabel, Details: v.Text}
}

// lastOperations returns the end of one object's history, which stops being linearizable there. Its model starts in the
// state that the longest linearization has reached by then.
func lastOperations(model porcupine.Model, all []porcupine.Operation) (porcupine.Model, []porcupine.Operation) {
	if len(all) <= maxDrawn {
		return model, all
	}
	order, found := longestOrder(model, all)
	if !found {
		return model, latest(all)
	}
	// A pending operation without an effect adds nothing to the picture.
	var drawn []porcupine.Operation
	states := []any{model.Init()}
	for _, op := range order {
		before := states[len(states)-1]
		if _, after := model.Step(before, op.Input, op.Output); op.Return != never || !reflect.DeepEqual(before, after) {
			drawn, states = append(drawn, op), append(states, after)
		}
	}
	ordered := map[any]bool{}
	for _, op := range order {
		ordered[op.Input] = true
	}
	first := max(0, len(drawn)-maxDrawn+1)
	for _, op := range all {
		if op.Return != never && !ordered[op.Input] {
			drawn = append(drawn, op)
		}
	}
	model.Init = func() any { return states[first] }
	return model, drawn[first:]
}

// longestOrder returns the order that explains the most responses, unless the search ends far from the violation.
func longestOrder(model porcupine.Model, all []porcupine.Operation) (order []porcupine.Operation, found bool) {
	verdict, info := porcupine.CheckOperationsVerbose(model, all, 2*time.Second)
	most := -1
	for _, partial := range info.PartialLinearizationsOperations()[0] {
		if n := countReturned(partial); n > most {
			order, most = partial, n
		}
	}
	return order, verdict == porcupine.Illegal || countReturned(all)-most <= maxDrawn
}

func countReturned(ops []porcupine.Operation) (n int) {
	for _, op := range ops {
		if op.Return != never {
			n++
		}
	}
	return n
}

// latest returns the most recently called operations, as many as fit in a picture.
func latest(ops []porcupine.Operation) []porcupine.Operation {
	slices.SortStableFunc(ops, func(a, b porcupine.Operation) int { return cmp.Compare(a.Call, b.Call) })
	return ops[max(0, len(ops)-maxDrawnBlindly):]
}

// withLabels gives each operation a short label. Its description then shows on hovering.
func withLabels(model porcupine.Model, ops []porcupine.Operation, label func(input any) string) (porcupine.Model, []porcupine.Operation) {
	for i := range ops {
		ops[i].Metadata = model.DescribeOperation(ops[i].Input, nil)
	}
	model.DescribeOperation = func(input, _ any) string {
		text := []rune(label(input))
		if len(text) > maxLabel {
			text = append(text[:maxLabel-1], '…')
		}
		return string(text)
	}
	return model, ops
}

// anyValue is the state of a register before the first operation in a picture.
type anyValue struct{}

// aroundRegister returns the last operations of a register, and their model, if a few suffice to show a violation.
func (o *Object) aroundRegister(all []porcupine.Operation) (model porcupine.Model, drawn []porcupine.Operation, found bool) {
	for count := maxDrawn; o.value != nil && count <= 2*maxDrawn && !found; count += 2 {
		model, drawn = o.lastOfRegister(all, count)
		found = len(drawn) <= 3*maxDrawn && porcupine.CheckOperationsTimeout(model, drawn, time.Second) == porcupine.Illegal
	}
	return model, drawn, found
}

// lastOfRegister returns the last operations that have returned, and the overlapping ones whose values those have seen. Its
// model starts with whatever the first operation needs, unless the operations are all.
func (o *Object) lastOfRegister(all []porcupine.Operation, count int) (porcupine.Model, []porcupine.Operation) {
	model := o.model()
	slices.SortStableFunc(all, func(a, b porcupine.Operation) int { return cmp.Compare(a.Return, b.Return) })
	returned := slices.DeleteFunc(slices.Clone(all), func(op porcupine.Operation) bool { return op.Return == never })
	first := max(0, len(returned)-count)
	drawn, seen := returned[first:], map[any]bool{}
	begin := slices.MinFunc(drawn, func(a, b porcupine.Operation) int { return cmp.Compare(a.Call, b.Call) }).Call
	for _, op := range drawn {
		sees, _, _ := o.value(op.Input.(*ObjectOp))
		seen[sees] = true
	}
	for i, op := range all {
		_, leaves, _ := o.value(op.Input.(*ObjectOp))
		if isLeftOut := i < first || op.Return == never; isLeftOut && op.Return >= begin && leaves != nil && seen[leaves] {
			drawn = append(drawn, op)
		}
	}
	if first == 0 {
		return model, drawn
	}
	model.Init, model.Hash, model.Equal = func() any { return anyValue{} }, nil, nil
	model.Step = func(state, input, _ any) (bool, any) {
		op := input.(*ObjectOp)
		if state != (anyValue{}) {
			return o.Step(state, op)
		}
		sees, leaves, _ := o.value(op)
		return true, cmp.Or(leaves, sees, state)
	}
	model.DescribeState = func(state any) string {
		if state == (anyValue{}) {
			return "any"
		}
		return o.Show(state)
	}
	return model, drawn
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
		near[i] = distance(i)
		if slices.Contains(must, i) {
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
	ops = slices.Clone(ops)
	var clients []int
	for _, op := range ops {
		clients = append(clients, op.ClientId)
	}
	slices.Sort(clients)
	clients = slices.Compact(clients)
	for i := range ops { // the page's times count from its first call, and it has no empty rows
		ops[i].Call, ops[i].Return = ops[i].Call-at, min(ops[i].Return, until+1)-at
		ops[i].ClientId, _ = slices.BinarySearch(clients, ops[i].ClientId)
	}
	_, info := porcupine.CheckOperationsVerbose(model, ops, 2*time.Second)
	for _, n := range notes {
		if n.To >= at && n.From <= until {
			from, to := max(n.From, at)-at, min(n.To, until)-at
			color := "#d6e4ff"
			if n.Who == violationRow {
				color = "#ffc9c9"
			}
			info.AddAnnotations([]porcupine.Annotation{{Tag: n.Who, Start: from, End: to, Description: n.What, Details: n.Details, BackgroundColor: color}})
		}
	}
	var page strings.Builder
	if err := porcupine.Visualize(model, info, &page); err != nil {
		return err
	}
	const canvas = `<div id="canvas">`
	reason := `<p style="margin: 50px 10px -30px; max-width: 70em"><b>Not linearizable:</b> ` + html.EscapeString(why) + "</p>"
	numbers, _ := json.Marshal(clients) // cannot fail
	nameRows := fmt.Sprintf(`<script>const rows = document.querySelectorAll('#canvas text[text-anchor="end"]');`+
		`%s.forEach((client, row) => rows[row].textContent = client);`+
		`([...document.querySelectorAll('#canvas text')].find(t => t.textContent === %q) ?? document.querySelector('.linearization-invalid'))`+
		`?.scrollIntoView({block: 'nearest', inline: 'nearest'})</script>`, numbers, violationLabel)
	_, err = io.WriteString(w, strings.NewReplacer(canvas, reason+canvas, "</body>", nameRows+"</body>").Replace(page.String()))
	return err
}
