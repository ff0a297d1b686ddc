package history

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"

	"github.com/quorate/quorate/checker/linear"
	"github.com/quorate/quorate/traces/event/ndjson"
	"github.com/quorate/quorate/traces/internal/edn"
)

// isJepsen reports whether a file starts like Jepsen's history.edn (a map with keywords, a record, a comment, or a
// list or vector of these) or like its history.txt. JSON lines do not.
func isJepsen(lines *ndjson.Lines) bool {
	b, _ := lines.Peek(4096) // returns the whole file if it is shorter
	if beginsJepsenText(lines) {
		return true
	}
	b = bytes.TrimLeft(bytes.TrimPrefix(b, []byte("\ufeff")), " \t\r\n,([")
	within, isMap := bytes.CutPrefix(b, []byte("{"))
	return len(b) > 0 && (b[0] == '#' || b[0] == ';' || isMap && bytes.HasPrefix(bytes.TrimLeft(within, " \t\r\n,"), []byte(":")))
}

// The states of a lock, which is modelled as a register.
const free, held = "free", "held"

// jepsen reads a Jepsen history of a register or a lock, or of several with a key each ([k v] of
// jepsen.independent). Entries are in chronological order, so their index serves as the clock. Entries of other
// processes, such as the nemesis, become marks.
type jepsen struct {
	*Objects
	in     jepsenEntries
	open   map[int32]int  // the pending operation of each process
	faults map[string]int // open marks, by fault name

	// keyed is the number of a line that shows that operations have keys, and plain of a line that shows that they
	// do not. Each is 0 if there is no such line.
	keyed, plain int64
	pairs        []pair
}

// pair is a write of [a b], read before it is known whether a is a key.
type pair struct {
	op    int
	value edn.Value
}

func readJepsen(lines *ndjson.Lines) (*Objects, error) {
	j := &jepsen{
		Objects: &Objects{Header: Header{Run: lines.Name(), Clock: "index"}, Object: KeyValue},
		in:      jepsenLines{lines}, open: map[int32]int{}, faults: map[string]int{},
	}
	if !beginsJepsenText(lines) {
		j.in = edn.NewReader(lines, lines.Name())
	}
	for index := int64(0); ; index++ {
		entry, err := j.in.Next()
		if err == io.EOF && len(j.Ops) == 0 {
			return nil, errors.New("the history has no client operations")
		} else if err == io.EOF {
			for _, i := range j.open {
				j.Ops[i].Return = index
			}
			return j.Objects, nil
		}
		if err == nil {
			err = j.entry(index, &entry)
		}
		if at := (*ndjson.FileError)(nil); err != nil && !errors.As(err, &at) {
			err = j.in.Wrap(err)
		}
		if err != nil {
			return nil, err
		}
	}
}

func (j *jepsen) entry(index int64, entry *edn.Value) error {
	kind, f, process, value := entry.Get(":type"), entry.Get(":f"), entry.Get(":process"), entry.Get(":value")
	if kind.Kind != edn.Keyword {
		return fmt.Errorf("want a Jepsen operation (a map with :type, :f, :value and :process), found %.60s", entry)
	}
	if process.Kind != edn.Number {
		what := f.String()
		if i, ok := j.faults[what]; ok {
			j.Marks[i].To = index
			delete(j.faults, what)
			return nil
		}
		j.faults[what] = len(j.Marks)
		j.Marks = append(j.Marks, Mark{What: what, From: index, To: index, Note: value.String()})
		return nil
	}
	n, err := strconv.ParseInt(process.Text, 10, 32)
	if err != nil || n < 0 {
		return fmt.Errorf(":process %s: want a number from 0 to %d", process, math.MaxInt32)
	}
	client := int32(n)
	i, under := j.open[client]
	if kind.Text == ":invoke" {
		if under {
			return fmt.Errorf("process %d invokes an operation before its operation at index %d has completed", client, j.Ops[i].Call)
		}
		j.open[client] = len(j.Ops)
		switch f.Text {
		case ":read", ":write", ":cas":
		case ":acquire", ":release":
			j.Initial = free
		default:
			return fmt.Errorf(":f %s: want :read, :write or :cas of a register, or :acquire or :release of a lock; use Elle for transactions", f)
		}
		if isTransaction(value) {
			return fmt.Errorf("%s %.60s is a transaction: want operations on one register; use Elle for transactions", f, value)
		}
		op := linear.ObjectOp{Client: client, Outcome: linear.Unknown, Call: index, Return: index, Reads: f.Text == ":read"}
		if op.Key, value, err = j.split(f.Text, value); err != nil {
			return err
		}
		if op.Input, err = invoked(f.Text, value); err != nil {
			return err
		}
		j.Ops = append(j.Ops, op)
		return nil
	}
	if !under {
		return fmt.Errorf("process %d completes an operation that it has not invoked", client)
	}
	delete(j.open, client)
	op := &j.Ops[i]
	op.Return = index
	switch kind.Text {
	case ":ok":
		op.Outcome = linear.Known
		if j.keyed > 0 && len(value.Items) == 2 {
			value = value.Items[1]
		}
		in := op.Input.(*linear.KeyValueOp)
		if in.Kind == linear.Get && value.Kind != edn.Nil {
			in.Value = value.String()
		}
		in.There = in.Kind == linear.CompareAndSet || in.Value != "" && in.Kind == linear.Get
	case ":fail":
		op.Outcome = linear.Failed
	case ":info":
	default:
		return fmt.Errorf(":type %s: want :invoke, :ok, :fail or :info", kind)
	}
	return nil
}

// isTransaction reports whether a value lists operations, as [[:r k nil] [:w k 1]] does. It may follow a key.
func isTransaction(value edn.Value) bool {
	return slices.ContainsFunc(value.Items, func(item edn.Value) bool {
		isOperation := len(item.Items) == 3 && slices.Contains([]string{":r", ":w", ":read", ":write", ":append"}, item.Items[0].Text)
		return isOperation || isTransaction(item)
	})
}

// split separates the key from a value. A write of [a b] may be a pair or a keyed value; later entries decide.
func (j *jepsen) split(f string, value edn.Value) (string, edn.Value, error) {
	keyed := value.Kind == edn.Vector && len(value.Items) == 2 && (f != ":cas" || value.Items[1].Kind == edn.Vector)
	line := j.in.At().Line
	switch {
	case f == ":write" && keyed && j.keyed+j.plain == 0:
		j.pairs = append(j.pairs, pair{len(j.Ops), value})
		return "", value, nil
	case f == ":write" && keyed && j.plain > 0:
		return "", value, nil
	case keyed && j.plain > 0 || !keyed && j.keyed > 0:
		return "", value, fmt.Errorf("%s %s: some operations have a key, as in [k v], and others have none: see line %d", f, value, j.keyed+j.plain)
	case !keyed:
		j.plain, j.pairs = line, nil
		return "", value, nil
	}
	j.keyed = line
	for _, p := range j.pairs {
		in, err := invoked(":write", p.value.Items[1])
		if err != nil {
			return "", value, err
		}
		j.Ops[p.op].Key, j.Ops[p.op].Input = p.value.Items[0].String(), in
	}
	j.pairs = nil
	return value.Items[0].String(), value.Items[1], nil
}

// invoked converts an invocation to a key-value operation. A nil register is an absent key.
func invoked(f string, value edn.Value) (*linear.KeyValueOp, error) {
	switch {
	case f == ":read":
		return &linear.KeyValueOp{Kind: linear.Get}, nil
	case f == ":write" && value.Kind == edn.Nil:
		return &linear.KeyValueOp{Kind: linear.Delete}, nil
	case f == ":write":
		return &linear.KeyValueOp{Kind: linear.Put, Value: value.String()}, nil
	case f == ":cas":
		if value.Kind != edn.Vector || len(value.Items) != 2 || value.Items[1].Kind == edn.Nil {
			return nil, fmt.Errorf(":cas %s: want [old new], and a new value that is not nil", value)
		}
		in := &linear.KeyValueOp{Kind: linear.CompareAndSet, Value: value.Items[1].String()}
		if old := value.Items[0]; old.Kind != edn.Nil {
			in.Old = old.String()
		}
		return in, nil
	case f == ":acquire":
		return &linear.KeyValueOp{Kind: linear.CompareAndSet, Old: free, Value: held}, nil
	}
	return &linear.KeyValueOp{Kind: linear.CompareAndSet, Old: held, Value: free}, nil
}
