package report

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/big"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/checker/contract"
)

// Apalache's Informal Trace Format (its ADR 015) is JSON. It lists the variables of each state by name, and the
// state to which a lasso returns. A field's path up to the first dot names its variable, and the rest of the path
// names a field of that record. Messages in flight are a map from their text to the number of copies.

// itfMeta is the key of metadata in ITF.
const itfMeta = "#meta"

// NetworkPart is the first element of the field paths of messages in flight.
const NetworkPart = "network"

// WriteITF writes the behaviour in the Informal Trace Format. The metadata of each state names the step that led to
// it.
func (d *Behaviour) WriteITF(w io.Writer) error {
	trace := d.Trace
	if d.Loop != nil && *d.Loop < len(trace)-1 && slices.Equal(trace[len(trace)-1].Fields, trace[*d.Loop].Fields) {
		trace = trace[:len(trace)-1] // the last state repeats the first state of the loop
	}
	shapes := map[string]bool{} // whether a variable is a record
	var vars []string
	for _, s := range trace {
		for _, f := range s.Fields {
			part, _, record := strings.Cut(f.Path, ".")
			if _, known := shapes[part]; !known {
				vars = append(vars, part)
			}
			shapes[part] = shapes[part] || record
		}
	}
	if _, known := shapes[NetworkPart]; !known && hasMessages(trace) {
		vars, shapes[NetworkPart] = append(vars, NetworkPart), true
	}
	var states []any
	for i, s := range trace {
		state := map[string]any{itfMeta: itfStep(i, s)}
		for _, v := range vars {
			state[v] = itfVariable(v, s.Fields, shapes[v])
		}
		states = append(states, state)
	}
	meta := map[string]any{
		"format": "ITF", "format-description": "https://apalache-mc.org/docs/adr/015adr-trace.html",
		"source": "quorate", "description": d.Title,
	}
	if len(d.Verdict) > 0 {
		meta["verdict"] = d.Verdict
	}
	out := map[string]any{itfMeta: meta, "params": []string{}, "vars": vars, "states": states}
	if d.Loop != nil {
		out["loop"] = *d.Loop
	}
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false)
	e.SetIndent("", " ")
	return e.Encode(out)
}

func hasMessages(trace []TraceStep) bool {
	return slices.ContainsFunc(trace, func(s TraceStep) bool { return s.Message != "" || len(s.Sends) > 0 })
}

func itfStep(i int, s TraceStep) map[string]any {
	meta := map[string]any{"index": i, "step": s.Step}
	if s.Actor != "" {
		meta["actor"] = s.Actor
	}
	if s.Message != "" {
		meta["message"] = s.Message
	}
	return meta
}

// itfVariable returns the ITF value of one variable of a state.
func itfVariable(name string, fields []contract.Field, record bool) any {
	if bag, ok := MessagesOf(name, fields); ok {
		entries := [][]any{}
		for _, f := range bag {
			entries = append(entries, []any{f.Path, itfScalar(f.Value)})
		}
		return map[string]any{"#map": entries}
	}
	values := map[string]any{}
	for _, f := range fields {
		part, rest, _ := strings.Cut(f.Path, ".")
		switch {
		case part != name:
		case !record:
			return itfScalar(f.Value)
		default:
			values[rest] = itfScalar(f.Value)
		}
	}
	if !record {
		return map[string]any{"#unserializable": "absent"}
	}
	return values
}

// MessagesOf returns the messages in flight in a System's state, each as its text and number of copies. ok is false
// if the variable does not hold messages.
func MessagesOf(name string, fields []contract.Field) (bag []contract.Field, ok bool) {
	if name != NetworkPart {
		return nil, false
	}
	for _, f := range fields {
		part, text, _ := strings.Cut(f.Path, ".")
		if part != NetworkPart {
			continue
		}
		n := "1"
		if rest, many := strings.CutPrefix(f.Value, "in flight, "); many {
			n = strings.TrimSuffix(rest, " copies")
		} else if f.Value != "in flight" {
			return nil, false
		}
		bag = append(bag, contract.Field{Path: text, Value: n})
	}
	return bag, true
}

// itfScalar converts a value for ITF: numbers and booleans keep their type, and everything else is a string.
func itfScalar(text string) any {
	switch text {
	case "true", "false":
		return text == "true"
	}
	if n, ok := new(big.Int).SetString(text, 10); ok && n.String() == text {
		return map[string]any{"#bigint": text}
	}
	return text
}

// itfVariableName returns the name of a variable in the model, or "" for a tool's own variable: Quint's mbt::
// choices, and Apalache's loop variables with the prefix __. It removes the module prefix that Quint adds.
func itfVariableName(name string) string {
	if name == itfMeta || strings.HasPrefix(name, "mbt::") || strings.HasPrefix(name, "__") {
		return ""
	}
	return name[strings.LastIndexByte(name, ':')+1:]
}

// Limits of a trace.
const (
	maxITFStates = 100_000
	maxITFFields = 10_000
	maxITFDepth  = 10
	maxITFNumber = 10_000 // the maximum length in bytes of a number, or of a variant without a value
)

// ITF is a parsed behaviour: the recorded values of each state.
type ITF struct {
	// States holds the recorded values of each state, sorted by path.
	States [][]contract.Field
	// Network has, for each state that records all messages in flight, the messages and their copy counts. It is
	// nil for the other states.
	Network [][]contract.Field
	// Loop is the state that follows the last one, if any.
	Loop *int
	// Steps holds, for each state, the trace's label for the step that led to it. It is nil if the trace names no
	// step.
	Steps []ITFStep

	values []itfValue // each state, as a record
}

// ITFStep is a step as a trace names it. Either part may be empty.
type ITFStep struct {
	// Step is the name of an action, optionally with arguments, such as "Take(2)".
	Step  string
	Actor string
}

// itfStepOf reads a state's step from its metadata, or from Quint's own variable.
func itfStepOf(state map[string]json.RawMessage) ITFStep {
	var meta map[string]json.RawMessage
	_ = json.Unmarshal(state[itfMeta], &meta) // the format allows any metadata
	text := func(candidates ...json.RawMessage) (s string) {
		for _, raw := range candidates {
			if json.Unmarshal(raw, &s) == nil && s != "" {
				break
			}
		}
		return s
	}
	return ITFStep{text(state[itfAction], meta["step"], meta["action"]), text(meta["actor"])}
}

const itfAction = "mbt::actionTaken"

// ReadITF reads a behaviour in the Informal Trace Format of Apalache and Quint, or in TLC's JSON format. If only is
// not empty, it keeps only the named variables.
func ReadITF(r io.Reader, only ...string) (*ITF, error) {
	var file struct {
		Params []string          `json:"params"` // constants, in the first state
		Vars   []string          `json:"vars"`
		States []json.RawMessage `json:"states"`
		Loop   *int              `json:"loop"`
		tlcTrace
		Counterexample tlcTrace `json:"counterexample"` // newer versions of TLC
	}
	d := json.NewDecoder(r)
	if err := d.Decode(&file); err != nil {
		return nil, fmt.Errorf("ITF: %w", jsonError(err))
	}
	if _, err := d.Token(); err != io.EOF {
		return nil, errors.New("ITF: unexpected data after the end of the trace")
	}
	if len(file.State) > 0 {
		file.Counterexample = file.tlcTrace
	}
	array, actions := itfSequence, map[int]string{}
	if tlc := &file.Counterexample; len(tlc.State) > 0 {
		array = itfArray
		if err := tlc.read(&file.States, &file.Loop, actions); err != nil {
			return nil, fmt.Errorf("TLC: %w", err)
		}
	}
	if n := len(file.States); n == 0 || n > maxITFStates {
		return nil, fmt.Errorf("ITF: %d states, want 1 to %d", n, maxITFStates)
	}
	if l := file.Loop; l != nil && (*l < 0 || *l >= len(file.States)) {
		return nil, fmt.Errorf("ITF: the loop returns to state %d, but the states are 0 to %d", *l, len(file.States)-1)
	}
	constants := map[string]bool{}
	for _, name := range file.Params {
		constants[name] = true
	}
	for _, name := range file.Vars {
		delete(constants, name)
	}
	out := &ITF{Loop: file.Loop}
	for i, raw := range file.States {
		s, err := itfRecord(raw)
		if err != nil {
			return nil, fmt.Errorf("ITF: state %d: %w", i, err)
		}
		full := map[string]string{} // the variable names as spelled in the file
		for name := range s {
			plain := itfVariableName(name)
			if plain == "" || constants[name] {
				continue
			}
			if other, ok := full[plain]; ok {
				return nil, fmt.Errorf("ITF: state %d has two variables %s: %q and %q", i, plain, min(name, other), max(name, other))
			}
			full[plain] = name
		}
		for _, name := range file.Vars {
			if _, ok := s[name]; !ok {
				return nil, fmt.Errorf("ITF: state %d has no value for variable %q", i, name)
			}
		}
		for _, name := range only {
			if _, ok := full[itfVariableName(name)]; !ok && i == 0 && s[name] == nil {
				return nil, fmt.Errorf("ITF: state %d has no value for variable %q", i, name)
			}
		}
		var fields, network []contract.Field
		state := itfValue{kind: itfRecordOf}
		for _, name := range slices.Sorted(maps.Keys(full)) {
			if len(only) > 0 && !slices.Contains(only, name) && !slices.Contains(only, full[name]) {
				continue
			}
			v, err := readITFVariable(name, s[full[name]], array, &network)
			if err != nil {
				return nil, fmt.Errorf("ITF: state %d: %w", i, err)
			}
			fields = v.flatten(name, fields)
			state.keys, state.items = append(state.keys, itfValue{kind: itfAtom, text: name}), append(state.items, v)
		}
		step := itfStepOf(s)
		step.Step = cmp.Or(step.Step, actions[i])
		if step != (ITFStep{}) {
			out.Steps = append(out.Steps, make([]ITFStep, len(file.States)-len(out.Steps))...)
			out.Steps[i] = step
		}
		out.values = append(out.values, state)
		out.States, out.Network = append(out.States, fields), append(out.Network, network)
	}
	return out, nil
}

// jsonError adds the position to a JSON error.
func jsonError(err error) error {
	var syntax *json.SyntaxError
	var typed *json.UnmarshalTypeError
	switch {
	case errors.As(err, &syntax):
		return fmt.Errorf("%w, at byte %d", err, syntax.Offset)
	case errors.As(err, &typed):
		return fmt.Errorf("%s has the unexpected JSON type %s, at byte %d", typed.Field, typed.Value, typed.Offset)
	case errors.Is(err, io.EOF):
		return errors.New("the file is empty")
	}
	return err
}

// readITFVariable returns the value of a variable, or stores it in network if it is the messages in flight.
func readITFVariable(path string, raw json.RawMessage, array itfKind, network *[]contract.Field) (none itfValue, _ error) {
	var bag struct {
		Map json.RawMessage `json:"#map"`
	}
	if path != NetworkPart || json.Unmarshal(raw, &bag) != nil || bag.Map == nil {
		return parseITFValue(path, raw, array, 0)
	}
	pairs := []contract.Field{}
	err := eachITFPair(path, bag.Map, func(key string, value json.RawMessage) error {
		copies, _, err := itfText(value)
		pairs = append(pairs, contract.Field{Path: key, Value: copies})
		return err
	})
	if err != nil {
		return none, err
	}
	slices.SortFunc(pairs, func(a, b contract.Field) int { return strings.Compare(a.Path, b.Path) })
	for i, p := range pairs {
		if n, err := strconv.Atoi(p.Value); err != nil || n < 1 {
			return none, fmt.Errorf("%s: %s copies of %q", path, p.Value, p.Path)
		}
		if i > 0 && pairs[i-1].Path == p.Path {
			return none, fmt.Errorf("%s: %q twice", path, p.Path)
		}
	}
	*network = pairs
	return none, nil
}

// eachITFPair calls take for each entry of a map whose keys are scalars.
func eachITFPair(path string, entries json.RawMessage, take func(key string, value json.RawMessage) error) error {
	if entries[0] != '[' {
		return fmt.Errorf("%s: #map is not a list", path)
	}
	return eachITF(entries, func(_ string, entry json.RawMessage) error {
		var pair []json.RawMessage
		if json.Unmarshal(entry, &pair) != nil || len(pair) != 2 {
			return fmt.Errorf("%s: an entry of #map is not a pair", path)
		}
		key, ok, err := itfText(pair[0])
		if err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		if !ok {
			return fmt.Errorf("%s: a key of #map is not a number, boolean or string", path)
		}
		return take(key, pair[1])
	})
}

// eachITF calls take for each field of an object, or each element of an array.
func eachITF(raw json.RawMessage, take func(name string, value json.RawMessage) error) error {
	d := json.NewDecoder(bytes.NewReader(raw))
	d.Token() // skip the opening bracket; raw is part of a value that was already parsed
	for n := 0; d.More(); n++ {
		if n == maxITFFields {
			return fmt.Errorf("an object or array has more than %d elements", maxITFFields)
		}
		var name string
		if raw[0] == '{' {
			key, err := d.Token()
			if err != nil {
				return err
			}
			name = key.(string)
		}
		var value json.RawMessage
		if err := d.Decode(&value); err != nil {
			return err
		}
		if err := take(name, value); err != nil {
			return err
		}
	}
	return nil
}

func itfRecord(raw json.RawMessage) (map[string]json.RawMessage, error) {
	if raw[0] != '{' {
		return nil, fmt.Errorf("want an object, found %.20s", raw)
	}
	record := map[string]json.RawMessage{}
	return record, eachITF(raw, func(name string, value json.RawMessage) error {
		record[name] = value
		return nil
	})
}

// itfSort matches the suffix that Apalache adds to a value of an uninterpreted type, as in A_OF_NODE.
var itfSort = regexp.MustCompile(`^(.+)_OF_[A-Z_][A-Z0-9_]*$`)

// itfText formats a scalar as a state description would. ok is false if raw is not a scalar.
func itfText(raw json.RawMessage) (text string, ok bool, err error) {
	switch raw[0] {
	case '"':
		err = json.Unmarshal(raw, &text)
		return itfSort.ReplaceAllString(text, "$1"), err == nil, err
	case 't', 'f':
		return string(raw), true, nil
	case 'n':
		return "", false, errors.New("null is not a valid value")
	case '[':
		return "", false, nil
	case '{':
		if len(raw) > maxITFNumber {
			return "", false, nil
		}
	default:
		n, ok := new(big.Int).SetString(string(raw[:min(len(raw), maxITFNumber)]), 10)
		if !ok || len(raw) > maxITFNumber {
			return "", false, fmt.Errorf("%.100s is not an integer, or has more than %d digits", raw, maxITFNumber)
		}
		return n.String(), true, nil
	}
	var special struct {
		Big        json.RawMessage `json:"#bigint"`
		Tag, Value json.RawMessage
	}
	if err := json.Unmarshal(raw, &special); err != nil {
		return "", false, err
	}
	if special.Tag != nil && special.Tag[0] == '"' && isITFUnit(special.Value) {
		var fields map[string]json.RawMessage
		json.Unmarshal(raw, &fields)
		if len(fields) == 2 {
			return itfText(special.Tag)
		}
	}
	if special.Big == nil {
		return "", false, nil
	}
	digits := strings.Trim(string(special.Big), `"`)
	n, isNumber := new(big.Int).SetString(digits, 10)
	if !isNumber {
		return "", false, fmt.Errorf("#bigint is %s, which is not an integer", digits)
	}
	return n.String(), true, nil
}

// isITFUnit reports whether the value of a variant is the unit value. Quint writes an empty tuple (an empty record
// in earlier versions), and Apalache a string or a variant of its own.
func isITFUnit(raw json.RawMessage) bool {
	if len(raw) > 100 {
		return false
	}
	var value any
	json.Unmarshal(raw, &value) // already parsed once, so valid
	switch v := value.(type) {
	case string:
		return v == "U_OF_UNIT"
	case map[string]any:
		elements, tuple := v["#tup"].([]any)
		return len(v) == 0 || tuple && len(elements) == 0 || v["tag"] == "UNIT"
	}
	return false
}
