package setup

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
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
	d := json.NewDecoder(bytes.NewReader(line))
	d.DisallowUnknownFields()
	if err := d.Decode(e); err != nil {
		if errors.Is(err, io.ErrUnexpectedEOF) || err == io.EOF {
			return ErrTorn
		}
		return err
	}
	if _, err := d.Token(); err != io.EOF {
		return errors.New("unexpected data after the object")
	}
	if err := e.Check(); err != nil {
		return err
	}
	// encoding/json would accept names in any case, duplicate and missing fields, and null.
	given, err := flatten(line)
	if err != nil {
		return err
	}
	want, err := flatten(AppendJSON(nil, e))
	if err != nil {
		return err
	}
	if field := difference(given, want); field != "" {
		return fmt.Errorf("the field %q is missing, duplicated, or does not match the schema", field)
	}
	return nil
}

// Check returns an error for a value that the schema does not allow.
func (e *Event) Check() error { return check(reflect.ValueOf(e).Elem()) }

// flatten lists the fields of a line as path=value.
func flatten(line []byte) (list []string, err error) {
	d := json.NewDecoder(bytes.NewReader(line))
	d.UseNumber()
	var walk func(at string) error
	walk = func(at string) error {
		t, err := d.Token()
		if err != nil {
			return err
		}
		open, isOpen := t.(json.Delim)
		if !isOpen {
			list = append(list, fmt.Sprintf("%s=%v", at, t))
			return nil
		}
		list = append(list, at+"="+open.String())
		for i := 0; d.More(); i++ {
			below := fmt.Sprintf("%s[%d]", at, i)
			if open == '{' {
				name, err := d.Token()
				if err != nil {
					return err
				}
				below = fmt.Sprintf("%s.%v", at, name)
			}
			if err := walk(below); err != nil {
				return err
			}
		}
		_, err = d.Token()
		return err
	}
	err = walk("")
	slices.Sort(list)
	return list, err
}

// difference returns the first path that differs, or "".
func difference(a, b []string) string {
	for len(a) > 0 && len(b) > 0 && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	if len(a)+len(b) == 0 {
		return ""
	}
	path, _, _ := strings.Cut(slices.Min(slices.Concat(a, b)), "=")
	return strings.TrimPrefix(path, ".")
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
