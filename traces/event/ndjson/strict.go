package ndjson

// This file decodes the small files and rare lines, for which encoding/json/v2 is fast enough.

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// Unmarshal decodes one JSON value, and refuses unknown and duplicate names, and by default wrongly cased ones. An error names the byte
// and the field in terms of JSON, not of Go types. It wraps io.ErrUnexpectedEOF if the value is incomplete.
func Unmarshal(text []byte, into any, options ...json.Options) error {
	err := json.Unmarshal(text, into, json.RejectUnknownMembers(true), jsontext.AllowInvalidUTF8(true), json.JoinOptions(options...))
	if syntax, ok := errors.AsType[*jsontext.SyntacticError](err); ok {
		return errorAt(syntax.ByteOffset, syntax.JSONPointer, syntax.Err)
	}
	wrong, ok := errors.AsType[*json.SemanticError](err)
	switch {
	case !ok:
		return err
	case wrong.Err == json.ErrUnknownName:
		return errorAt(wrong.ByteOffset, wrong.JSONPointer.Parent(), fmt.Errorf("unknown field %q", wrong.JSONPointer.LastToken()))
	case wrong.Err != nil && wrong.JSONValue == nil: // from a method or function that decodes the type
		return errorAt(wrong.ByteOffset, wrong.JSONPointer, wrong.Err)
	}
	found := strings.TrimSpace(kindNames[wrong.JSONKind] + " " + string(wrong.JSONValue))
	return errorAt(wrong.ByteOffset, wrong.JSONPointer, fmt.Errorf("want %s, found %s", describeType(wrong.GoType), found))
}

var kindNames = map[jsontext.Kind]string{'{': "object", '[': "array", '"': "string", '0': "number", 't': "true", 'f': "false"}

// errorAt adds the offset and the path of field names to an error.
func errorAt(offset int64, at jsontext.Pointer, err error) error {
	isIndex := func(token string) bool { return strings.Trim(token, "0123456789") == "" }
	if names := slices.DeleteFunc(slices.Collect(at.Tokens()), isIndex); len(names) > 0 {
		err = fmt.Errorf("%s: %w", strings.Join(names, "."), err)
	}
	return fmt.Errorf("byte %d: %w", offset, err)
}

func describeType(t reflect.Type) string {
	switch t.Kind() {
	case reflect.Struct, reflect.Map:
		return "an object"
	case reflect.Slice, reflect.Array:
		return "an array"
	case reflect.String:
		return "a string"
	case reflect.Bool:
		return "true or false"
	}
	return fmt.Sprintf("a whole number of %d bits", t.Size()*8)
}
