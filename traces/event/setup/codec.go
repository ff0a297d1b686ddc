package setup

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/traces/event/ndjson"
)

// ErrTorn is wrapped by the error for a truncated line, as when its writer was killed.
var ErrTorn = errors.New("unexpected end of line")

// AppendJSON appends an event as a line, without a newline.
func AppendJSON(dst []byte, e *Event) []byte {
	var b bytes.Buffer
	w := json.NewEncoder(&b)
	w.SetEscapeHTML(false)
	if err := w.Encode(e); err != nil {
		panic(err) // an event has only strings and numbers
	}
	return append(dst, bytes.TrimSuffix(b.Bytes(), []byte("\n"))...)
}

// Decode parses a line. It refuses unknown, duplicate and missing fields, wrong types, and numbers out of range.
func Decode(line []byte, e *Event) error {
	*e = Event{}
	switch err := ndjson.Unmarshal(line, e); {
	case errors.Is(err, io.ErrUnexpectedEOF):
		return ErrTorn
	case err != nil:
		return err
	}
	if err := e.Check(); err != nil {
		return err
	}
	// A missing field, a null, or a zero that should be omitted shows when the event is encoded again.
	var given, want any
	if err := errors.Join(json.Unmarshal(line, &given), json.Unmarshal(AppendJSON(nil, e), &want)); err != nil {
		return err
	}
	if path, differs := difference(given, want); differs {
		return fmt.Errorf("the field %q is missing, or does not match the schema", strings.TrimPrefix(path, "."))
	}
	return nil
}

// Check returns an error for a value that the schema does not allow.
func (e *Event) Check() error { return check(reflect.ValueOf(e).Elem()) }

// difference returns the first path at which two decoded JSON values differ.
func difference(a, b any) (path string, differs bool) {
	switch a := a.(type) {
	case map[string]any:
		b, _ := b.(map[string]any)
		for _, name := range slices.Sorted(slices.Values(slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b)))) {
			if path, differs := difference(a[name], b[name]); differs || a[name] == nil {
				return "." + name + path, true
			}
		}
	case []any:
		b, _ := b.([]any)
		for i := range min(len(a), len(b)) {
			if path, differs := difference(a[i], b[i]); differs {
				return fmt.Sprintf("[%d]%s", i, path), true
			}
		}
	}
	return "", !reflect.DeepEqual(a, b)
}

// check validates values against the struct tags min, max, enum and pattern.
func check(v reflect.Value) error {
	for i := range v.NumField() {
		f, tag := v.Field(i), v.Type().Field(i)
		name, _, _ := strings.Cut(tag.Tag.Get("json"), ",")
		if err := checkField(f, tag.Tag); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

func checkField(f reflect.Value, tag reflect.StructTag) error {
	switch f.Kind() {
	case reflect.Pointer:
		if !f.IsNil() {
			return checkField(f.Elem(), tag)
		}
	case reflect.Struct:
		return check(f)
	case reflect.Slice:
		for i := range f.Len() {
			if err := checkField(f.Index(i), ""); err != nil {
				return fmt.Errorf("[%d]: %w", i, err)
			}
		}
	case reflect.String:
		isOmitted := f.IsZero() && strings.HasSuffix(tag.Get("json"), ",omitempty")
		if list := tag.Get("enum"); list != "" && !isOmitted && !slices.Contains(strings.Fields(list), f.String()) {
			return fmt.Errorf("%q is not one of %s", f.String(), list)
		}
		if p := tag.Get("pattern"); p != "" && !regexp.MustCompile(p).MatchString(f.String()) {
			return fmt.Errorf("%q is not of the form %s", f.String(), p)
		}
	case reflect.Int, reflect.Int16, reflect.Int32, reflect.Int64:
		if least, err := strconv.ParseInt(tag.Get("min"), 10, 64); err == nil && f.Int() < least {
			return fmt.Errorf("%d is less than %d", f.Int(), least)
		}
		if most, err := strconv.ParseInt(tag.Get("max"), 10, 64); err == nil && f.Int() > most {
			return fmt.Errorf("%d is more than %d", f.Int(), most)
		}
	}
	return nil
}
