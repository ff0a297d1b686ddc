package configdef

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// parsed is a value after ConfigDef.parseType.
type parsed struct {
	text   string // the value as Kafka prints it
	number float64
	list   []string
}

var bitsOf = map[Type]int{Short: 16, Int: 32, Long: 64}

// parse converts a value to the key's type. If it cannot, want describes the type.
func (d *definition) parse(value string) (v parsed, want string) {
	v.text = trim(value)
	switch d.kind {
	case Boolean:
		v.text = strings.ToLower(strings.ToUpper(v.text))
		if v.text != "true" && v.text != "false" {
			return v, "true or false"
		}
	case Short, Int, Long:
		n, ok := ParseInt(v.text, bitsOf[d.kind])
		if !ok {
			return v, fmt.Sprintf("an integer of %d bits", bitsOf[d.kind])
		}
		v.text, v.number = strconv.FormatInt(n, 10), float64(n)
	case Double:
		var ok bool
		if v.number, ok = parseDouble(v.text); !ok {
			return v, "a number"
		}
		v.text = formatDouble(v.number)
	case List:
		v.list = splitList(value)
		if d.validator == "List" || d.validator == "NonEmptyList" {
			v.list = distinct(v.list)
		}
		v.text = strings.Join(v.list, ",")
	}
	return v, ""
}

func distinct(list []string) []string {
	seen := map[string]bool{}
	return slices.DeleteFunc(list, func(e string) bool {
		repeated := seen[e]
		seen[e] = true
		return repeated
	})
}

// check returns a description of the valid values if value is invalid, and "" otherwise.
func (d *definition) check(value string) (want string) {
	v, want := d.parse(value)
	if validate := validators[d.validator]; want == "" && validate != nil && !validate(d.allowed, v) {
		want = d.allowed
		switch {
		case strings.HasSuffix(d.validator, "List") && want == "[]":
			want = "a list without empty elements"
		case strings.HasSuffix(d.validator, "List"):
			want += ", separated by single commas"
		case d.validator == "ThrottledReplicaListValidator":
			want += " or only *"
		}
	}
	return want
}

// validators implements the kinds of validator in kafka.txt. Each takes the validator's description.
var validators = map[string]func(allowed string, v parsed) bool{
	"Range": inRange, "CompressionType": inRange, "LambdaValidator": inRange,
	"ValidString": func(allowed string, v parsed) bool { return slices.Contains(choices(allowed), v.text) },
	"CaseInsensitiveValidString": func(allowed string, v parsed) bool {
		return slices.Contains(choices(allowed), strings.ToUpper(v.text))
	},
	"NonEmptyString": func(_ string, v parsed) bool { return v.text != "" },
	"List":           validList, "LaxList": validList,
	"NonEmptyList": func(allowed string, v parsed) bool { return len(v.list) > 0 && validList(allowed, v) },
	"ThrottledReplicaListValidator": func(_ string, v parsed) bool {
		all, pairs := "", true
		for _, e := range v.list {
			e = trim(e)
			if len(all) < 2 {
				all += e
			}
			pairs = pairs && throttled.MatchString(e)
		}
		return pairs || all == "*"
	},
	"ShareGroupAutoOffsetResetStrategy": func(_ string, v parsed) bool {
		duration, ok := strings.CutPrefix(v.text, "by_duration:")
		return v.text == "earliest" || v.text == "latest" || ok && validDuration(duration)
	},
	"MetadataVersionValidator": func(allowed string, v parsed) bool {
		parts, significant := Split(v.text, "."), 2
		if strings.HasPrefix(v.text, "0.") {
			significant = 3
		}
		name := v.text
		if len(parts) > significant {
			name = strings.Join(parts[:significant], ".")
		}
		return slices.ContainsFunc(choices(allowed), func(c string) bool {
			return c == name || strings.HasPrefix(c, name+"-IV") && !strings.HasPrefix(c, "4.")
		})
	},
}

var (
	between   = regexp.MustCompile(`^\[(?:(-?[\d.E]+),)?\.\.\.(?:,(-?[\d.E]+))?\]( or -1)?$`)
	throttled = regexp.MustCompile(`^(\d+:\d+)?$`)
)

// inRange checks a number against a description such as [1,...,9]. NaN passes, as it does in Kafka.
func inRange(allowed string, v parsed) bool {
	m := between.FindStringSubmatch(allowed)
	if m == nil || m[3] != "" && v.number == -1 {
		return true
	}
	least, noLeast := strconv.ParseFloat(m[1], 64)
	most, noMost := strconv.ParseFloat(m[2], 64)
	return !(noLeast == nil && v.number < least || noMost == nil && v.number > most)
}

// choices returns the strings of a description such as [compact, delete].
func choices(allowed string) []string { return splitList(strings.Trim(allowed, "[]")) }

func validList(allowed string, v parsed) bool {
	valid := choices(allowed)
	return !slices.ContainsFunc(v.list, func(e string) bool { return e == "" || valid != nil && !slices.Contains(valid, e) })
}
