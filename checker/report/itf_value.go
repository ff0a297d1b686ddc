package report

// This file has the values of a trace from another checker.

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/checker/contract"
)

// itfKind is the type of such a value.
type itfKind uint8

const (
	itfUnknown itfKind = iota // #unserializable: it matches anything
	itfAtom
	itfSequence // or a tuple
	itfSet
	itfArray // TLC writes both sets and sequences as arrays
	itfRecordOf
	itfMap
)

// itfValue is a value of a trace.
type itfValue struct {
	kind  itfKind
	text  string     // set for an atom
	keys  []itfValue // set for a record or map
	items []itfValue
}

// parseITFValue reads a value. array is the kind that a JSON array stands for.
func parseITFValue(path string, raw json.RawMessage, array itfKind, depth int) (v itfValue, err error) {
	text, ok, err := itfText(raw)
	switch {
	case err != nil:
		return v, fmt.Errorf("%s: %w", path, err)
	case ok:
		return itfValue{kind: itfAtom, text: text}, nil
	case depth == maxITFDepth:
		return v, fmt.Errorf("%s: values are nested to a depth of more than %d", path, maxITFDepth)
	}
	add := func(list *[]itfValue, path string, raw json.RawMessage) error {
		item, err := parseITFValue(path, raw, array, depth+1)
		*list = append(*list, item)
		return err
	}
	elements := func(kind itfKind, what string, raw json.RawMessage, take func(json.RawMessage) error) error {
		v.kind = kind
		if raw[0] != '[' {
			return fmt.Errorf("%s: %s is not a list", path, what)
		}
		var inner error
		err := eachITF(raw, func(_ string, raw json.RawMessage) error { inner = take(raw); return inner })
		if err != nil && inner == nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		return err
	}
	item := func(raw json.RawMessage) error { return add(&v.items, path, raw) }
	if raw[0] == '[' {
		err := elements(array, "", raw, item)
		return v, err
	}
	record, err := itfRecord(raw)
	if err != nil {
		return v, fmt.Errorf("%s: %w", path, err)
	}
	switch {
	case record["#unserializable"] != nil:
	case record["#tup"] != nil:
		err = elements(itfSequence, "#tup", record["#tup"], item)
	case record["#set"] != nil:
		err = elements(itfSet, "#set", record["#set"], item)
	case record["#map"] != nil:
		err = elements(itfMap, "#map", record["#map"], func(entry json.RawMessage) error {
			var pair []json.RawMessage
			if json.Unmarshal(entry, &pair) != nil || len(pair) != 2 {
				return fmt.Errorf("%s: an entry of #map is not a pair", path)
			}
			if err := add(&v.keys, path, pair[0]); err != nil {
				return err
			}
			return add(&v.items, path+"."+v.keys[len(v.keys)-1].String(), pair[1])
		})
	default:
		v.kind = itfRecordOf
		for _, name := range slices.Sorted(maps.Keys(record)) {
			if strings.HasPrefix(name, "#") {
				return v, fmt.Errorf("%s: %s is not a valid ITF value; name the variables to compare with -vars", path, name)
			}
			v.keys = append(v.keys, itfValue{kind: itfAtom, text: name})
			if err := add(&v.items, path+"."+name, record[name]); err != nil {
				return v, err
			}
		}
	}
	return v, err
}

func (v itfValue) String() string {
	var parts []string
	for i, item := range v.items {
		parts = append(parts, item.String())
		if v.keys != nil {
			parts[i] = v.keys[i].String() + ": " + parts[i]
		}
	}
	switch v.kind {
	case itfUnknown:
		return "?"
	case itfAtom:
		return v.text
	case itfSequence, itfArray:
		return "[" + strings.Join(parts, ", ") + "]"
	}
	return "{" + strings.Join(parts, ", ") + "}"
}

// flatten appends the value to fields, with one field for each leaf of a record or map.
func (v itfValue) flatten(path string, fields []contract.Field) []contract.Field {
	switch {
	case v.kind == itfUnknown || v.kind == itfRecordOf && v.keys == nil:
	case v.keys == nil:
		fields = append(fields, contract.Field{Path: path, Value: v.String()})
	default:
		for i, key := range v.keys {
			fields = v.items[i].flatten(path+"."+key.String(), fields)
		}
	}
	return fields
}

// described is a part of a model's state: the text of one field, or the fields below a path.
type described struct {
	text   string
	isText bool
	fields []contract.Field // with paths that begin with . or [
}

// entry is an element of a collection in a model's state description. It may lack a key if it was parsed from text.
type entry struct {
	key string
	described
}

func describedText(text string) described {
	return described{text: strings.TrimSpace(text), isText: true}
}

// at returns the part with a name.
func (d described) at(name string) (part described) {
	for _, f := range d.fields {
		for _, prefix := range []string{"." + name, "[" + name + "]"} {
			switch rest, ok := strings.CutPrefix(f.Path, prefix); {
			case !ok:
			case rest == "":
				part.text, part.isText = f.Value, true
			case rest[0] == '.' || rest[0] == '[':
				part.fields = append(part.fields, contract.Field{Path: rest, Value: f.Value})
			}
		}
	}
	return part
}

func (d described) String() string {
	if d.isText || d.fields == nil {
		return d.text
	}
	var parts []string
	for _, f := range d.fields {
		parts = append(parts, strings.TrimPrefix(f.Path, ".")+": "+f.Value)
	}
	return "{" + strings.Join(parts, ", ") + "}"
}

// entries returns the elements of a collection, and the text before the first element, such as "Set(".
func (d described) entries(keyed bool) (list []entry, opening string) {
	if !d.isText {
		for _, f := range d.fields {
			key := f.Path[1:]
			if end := strings.IndexAny(key, map[byte]string{'.': ".[", '[': "]"}[f.Path[0]]); end >= 0 {
				key = key[:end]
			}
			if !slices.ContainsFunc(list, func(e entry) bool { return e.key == key }) {
				list = append(list, entry{key, d.at(key)})
			}
		}
		return list, ""
	}
	opening, inner := unwrap(d.text)
	items := splitOutside(inner, ",", ";", "@@")
	if words := splitOutside(inner, " "); len(items) == 1 && (!keyed || !slices.ContainsFunc(words, func(w string) bool { return len(splitOutside(w, keyMarks...)) != 2 })) {
		items = words // as package fmt prints them
	}
	for _, item := range items {
		e := entry{described: describedText(item)}
		if parts := splitOutside(item, keyMarks...); keyed && len(parts) == 2 {
			e = entry{parts[0], describedText(parts[1])}
		}
		list = append(list, e)
	}
	return list, opening
}

// keyMarks lists the separators between a key and its value.
var keyMarks = []string{"|->", "->", ":>", ":", "="}

// nesting calls visit for each position of a text that is outside quotes, with the number of
// brackets around it, until visit returns false.
func nesting(text string, visit func(i, depth int) bool) {
	for i, depth := 0, 0; i < len(text); i++ {
		if quoted, err := strconv.QuotedPrefix(text[i:]); err == nil && text[i] == '"' {
			i += len(quoted) - 1
			continue
		}
		if depth > 0 && strings.HasPrefix(text[i:], ">>") {
			depth, i = depth-1, i+1
		} else if depth > 0 && strings.IndexByte(")]}", text[i]) >= 0 {
			depth--
		}
		if !visit(i, depth) {
			return
		}
		if strings.HasPrefix(text[i:], "<<") {
			depth, i = depth+1, i+1
		} else if strings.IndexByte("([{", text[i]) >= 0 {
			depth++
		}
	}
}

// unwrap removes the brackets around a text, and a name before them.
func unwrap(text string) (opening, inner string) {
	from := strings.IndexAny(text, "([{<")
	if from < 0 || strings.ContainsAny(text[:from], ` ,;:="`) {
		return "", text
	}
	end := -1
	nesting(text, func(i, depth int) bool {
		if i > from && depth == 0 {
			end = i
		}
		return end < 0
	})
	width := 1
	if text[from] == '<' {
		width = 2
	}
	if end != len(text)-1 || !strings.ContainsAny(text[end:], ")]}>") || from+2*width > len(text) {
		return "", text
	}
	return text[:from+width], text[from+width : len(text)-width]
}

// splitOutside splits a text at the separators outside brackets and quotes, and drops empty parts.
func splitOutside(text string, separators ...string) (parts []string) {
	from := 0
	add := func(to int) {
		if part := strings.TrimSpace(text[from:to]); part != "" {
			parts = append(parts, part)
		}
	}
	nesting(text, func(i, depth int) bool {
		for _, s := range separators {
			if depth == 0 && i >= from && strings.HasPrefix(text[i:], s) {
				add(i)
				from = i + len(s)
			}
		}
		return true
	})
	add(len(text))
	return parts
}

// differences appends the differences between v and the model's value. Old is the value in the trace, and New the
// value in the model.
func (v itfValue) differences(path string, d described, list []Change) []Change {
	if v.kind == itfRecordOf && !d.isText || v.kind == itfMap && !d.isText && v.sameKeys(d) {
		for i, key := range v.keys {
			list = v.items[i].differences(path+"."+key.String(), d.at(key.String()), list)
		}
	} else if !v.matches(d) {
		list = append(list, Change{Path: path, Old: v.String(), New: d.String()})
	}
	return list
}

// sameKeys reports whether the model has no part below d that the map lacks.
func (v itfValue) sameKeys(d described) bool {
	n := 0
	for _, key := range v.keys {
		part := d.at(key.String())
		n += len(part.fields)
		if part.isText {
			n++
		}
	}
	return n == len(d.fields)
}

// matches reports whether the model describes this value.
func (v itfValue) matches(d described) bool {
	switch v.kind {
	case itfUnknown:
		return true
	case itfAtom:
		return d.isText && (d.text == v.text || d.text == strconv.Quote(v.text) || (v.text == "true" || v.text == "false") && d.text == strings.ToUpper(v.text))
	case itfRecordOf, itfMap:
		return v.matchesKeyed(d)
	}
	list, opening := d.entries(false)
	asSet := strings.HasSuffix(opening, "{") || strings.EqualFold(opening, "Set(")
	unordered := v.kind == itfSet || v.kind == itfArray && asSet
	equal := func(list []entry) bool {
		if unordered {
			return pairUp(len(v.items), list, func(i int, e entry) bool { return v.items[i].matches(e.described) })
		}
		return slices.EqualFunc(v.items, list, func(item itfValue, e entry) bool { return item.matches(e.described) })
	}
	if equal(list) {
		return true
	}
	// Try other spellings: a single element with spaces, letters as in {AB}, or a flag for each member.
	var other []entry
	_, inner := unwrap(d.text)
	switch {
	case d.isText && len(v.items) == 1 && len(splitOutside(inner, ",", ";")) == 1 && opening != "":
		other = []entry{{described: describedText(inner)}}
	case d.isText && asSet && strings.Trim(inner, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") == "":
		for _, letter := range inner {
			other = append(other, entry{described: describedText(string(letter))})
		}
	case v.kind != itfSequence:
		unordered = true
		flags, _ := d.entries(true)
		for _, e := range flags {
			if e.key == "" || e.text != "true" && e.text != "false" {
				return false
			} else if e.text == "true" {
				other = append(other, entry{described: describedText(e.key)})
			}
		}
	default:
		return false
	}
	return equal(other)
}

func (v itfValue) matchesKeyed(d described) bool {
	if v.kind == itfRecordOf && !d.isText {
		return v.differences("", d, nil) == nil
	}
	if len(v.keys) == 2 && v.kind == itfRecordOf && v.keys[0].text == "tag" && v.keys[1].text == "value" { // a variant, such as Some(3)
		if rest, ok := strings.CutPrefix(d.text, v.items[0].text); ok && strings.IndexAny(rest, " ([{") == 0 {
			_, inner := unwrap(strings.TrimSpace(rest))
			return v.items[1].matches(describedText(rest)) || v.items[1].matches(describedText(inner))
		}
	}
	list, _ := d.entries(true)
	if v.kind == itfRecordOf { // a record may omit fields of the model
		list = slices.DeleteFunc(list, func(e entry) bool {
			return !slices.ContainsFunc(v.keys, func(key itfValue) bool { return key.matches(describedText(e.key)) })
		})
	}
	return pairUp(len(v.keys), list, func(i int, e entry) bool {
		return v.keys[i].matches(describedText(e.key)) && v.items[i].matches(e.described)
	})
}

// pairUp reports whether list has exactly n entries, and each index below n matches a different entry.
func pairUp(n int, list []entry, match func(i int, e entry) bool) bool {
	if n != len(list) {
		return false
	}
	list = slices.Clone(list)
	for i := range n {
		at := slices.IndexFunc(list, func(e entry) bool { return match(i, e) })
		if at < 0 {
			return false
		}
		list = slices.Delete(list, at, at+1)
	}
	return true
}

// Differences returns the differences between the fields of a model's state and state i of the trace, ignoring
// messages in flight. Old is the value in the trace, and New the value in the model.
func (f *ITF) Differences(i int, fields []contract.Field) (list []Change) {
	var whole described
	for _, field := range fields {
		whole.fields = append(whole.fields, contract.Field{Path: "." + field.Path, Value: field.Value})
	}
	if i >= len(f.values) { // the trace was not read from a file
		for _, want := range f.States[i] {
			list = itfValue{kind: itfAtom, text: want.Value}.differences(want.Path, whole.at(want.Path), list)
		}
		return list
	}
	for k, name := range f.values[i].keys {
		list = f.values[i].items[k].differences(name.text, whole.at(name.text), list)
	}
	return list
}
