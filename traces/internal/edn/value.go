package edn

import "strings"

// Kind is what a value is.
type Kind uint8

// Kinds of values. Symbol is also of true and false.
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
	// Tagged has one item, the value, and the tag as its text.
	Tagged
)

// Value is a form.
type Value struct {
	Kind Kind
	// Text of what has no items: that of a string without quotes and escapes, that of a keyword
	// with its colon.
	Text string
	// Items of a collection; those of a map are keys and values by turns.
	Items []Value
}

// Get is the value of a keyword, written with its colon, in a map; nil if it has none. A tag on
// the map does not matter, so that a record is a map.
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

// String is the value as EDN, in one way of the several that there are. Values that differ have
// texts that do.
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
