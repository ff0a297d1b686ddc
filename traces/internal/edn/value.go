package edn

import "strings"

// Kind is the type of a value.
type Kind uint8

// Kinds of values. true and false are Symbols.
const (
	Nil Kind = iota
	Symbol
	Keyword
	Number
	Char
	String
	List
	Vector
	Set
	Map
	// Tagged is a tagged value. Text holds the tag, and the only item is the value.
	Tagged
)

// Value is a parsed EDN form.
type Value struct {
	Kind Kind
	// Text is the text of a value without items. A string has no quotes or escapes, and a keyword keeps its colon.
	Text string
	// Items are a collection's elements. In a map, keys and values alternate.
	Items []Value
}

// Get returns a map's value for a keyword, given with its colon, or nil. It ignores a tag on the map, so it also
// works for records.
func (v *Value) Get(keyword string) Value {
	for v.Kind == Tagged {
		v = &v.Items[0]
	}
	if v.Kind == Map {
		for i := 0; i < len(v.Items); i += 2 {
			if v.Items[i].Kind == Keyword && v.Items[i].Text == keyword {
				return v.Items[i+1]
			}
		}
	}
	return Value{}
}

// String returns the value as EDN. Different values have different texts.
func (v Value) String() string {
	var b strings.Builder
	v.write(&b)
	return b.String()
}

var brackets = map[Kind][2]string{List: {"(", ")"}, Vector: {"[", "]"}, Set: {"#{", "}"}, Map: {"{", "}"}}

var escapes = strings.NewReplacer(`"`, `\"`, `\`, `\\`)

func (v *Value) write(b *strings.Builder) {
	switch v.Kind {
	case Nil:
		b.WriteString("nil")
	case String:
		b.WriteString(`"` + escapes.Replace(v.Text) + `"`)
	case List, Vector, Set, Map:
		b.WriteString(brackets[v.Kind][0])
		for i := range v.Items {
			if i > 0 {
				b.WriteByte(' ')
			}
			v.Items[i].write(b)
		}
		b.WriteString(brackets[v.Kind][1])
	case Tagged:
		b.WriteString("#" + v.Text + " ")
		v.Items[0].write(b)
	default:
		b.WriteString(v.Text)
	}
}
