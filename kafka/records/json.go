package records

import (
	"fmt"
	"math"
	"reflect"
	"strconv"
	"strings"
)

// JSON returns the fields that a record has in the given version, as Kafka's tools print them: in
// the order of the schema, and without tagged fields that hold their default. Fields of type bytes
// are SCRAM salts and keys, and are printed as "(hidden)".
func JSON(r Record, version int16) string {
	var o object
	o.value(r, version)
	return string(o.b)
}

// structure is a record or a structure within one.
type structure interface {
	json(o *object, version int16)
}

// object builds JSON in the form that Jackson writes.
type object struct{ b []byte }

func (o *object) field(key string, value any, version int16) {
	o.separate()
	o.quote(key)
	o.b = append(o.b, ':')
	o.value(value, version)
}

func (o *object) separate() {
	if last := o.b[len(o.b)-1]; last != '{' && last != '[' {
		o.b = append(o.b, ',')
	}
}

func (o *object) value(value any, version int16) {
	switch x := value.(type) {
	case structure:
		o.b = append(o.b, '{')
		x.json(o, version)
		o.b = append(o.b, '}')
	case string:
		o.quote(x)
	case *string:
		if x == nil {
			o.b = append(o.b, "null"...)
		} else {
			o.quote(*x)
		}
	case UUID:
		o.quote(x.String())
	case []byte:
		o.quote("(hidden)")
	case float64:
		o.b = append(o.b, javaDouble(x)...)
	case bool, int8, int16, uint16, int32, int64:
		o.b = fmt.Append(o.b, x)
	default:
		list := reflect.ValueOf(x)
		o.b = append(o.b, '[')
		for i := range list.Len() {
			o.separate()
			o.value(list.Index(i).Interface(), version)
		}
		o.b = append(o.b, ']')
	}
}

func (o *object) quote(s string) {
	const special, escaped = "\"\\\b\f\n\r\t", `"\bfnrt`
	o.b = append(o.b, '"')
	for _, c := range s {
		switch i := strings.IndexRune(special, c); {
		case i >= 0:
			o.b = append(o.b, '\\', escaped[i])
		case c < ' ':
			o.b = fmt.Appendf(o.b, `\u%04X`, c)
		default:
			o.b = append(o.b, string(c)...)
		}
	}
	o.b = append(o.b, '"')
}

// javaDouble formats x as Java's Double.toString does. Values that JSON lacks become strings.
func javaDouble(x float64) string {
	switch {
	case math.IsNaN(x):
		return `"NaN"`
	case math.IsInf(x, 1):
		return `"Infinity"`
	case math.IsInf(x, -1):
		return `"-Infinity"`
	}
	digits, exponent := strconv.FormatFloat(x, 'f', -1, 64), ""
	if size := math.Abs(x); size != 0 && (size < 1e-3 || size >= 1e7) {
		digits, exponent, _ = strings.Cut(strconv.FormatFloat(x, 'E', -1, 64), "E")
		n, _ := strconv.Atoi(exponent)
		exponent = "E" + strconv.Itoa(n)
	}
	if !strings.Contains(digits, ".") {
		digits += ".0"
	}
	return digits + exponent
}
