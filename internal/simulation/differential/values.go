package differential

// This file draws values for the keys of a configuration.

import (
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/impl/configdef"
)

var (
	integers = strings.Fields(`-3 -2 -1 0 1 2 3 5 10 11 20 21 99 100 101 999 1000 4000 4001 4999 5000 6000 14999 15000 15001 44999 45000 50000 60000 60001
		100000 1048576 3600000 3600001 86400000 2147483647 2147483648 9223372036854775807 9223372036854775808`)
	oddNumbers = []string{"", "abc", "+5000", "005000", "-0", "5000.0", "5e3", "5_000", "0x10", "5000L", "50s", "5 000", "٥٠٠٠٠", "５", "𝟓", "--1", "+", "null"}
	doubles    = strings.Fields(`0 1 0.5 .5 1. 0.5f 1D 5e-1 1e-4 0.50 1.0001 -0.0 -0.1 1e400 1e-400 NaN -NaN nan Infinity inf 0x1p-1 0x.8p0d 0x1 0,5 1_0 .e1 ٠.٥`)
	booleans   = []string{"true", "false", "true", "false", "TRUE", "False", "yes", "1", "", "t", "falſe"}
	words      = map[string][]string{
		"share.auto.offset.reset": strings.Fields(`earliest latest none beginning EARLIEST by_duration by_duration: by_duration:PT1H by_duration:P1DT2H3M4.5S
			by_duration:pt1h by_duration:-PT1H by_duration:PT-1H by_duration:-PT-1H by_duration:PT0S by_duration:P by_duration:PT by_duration:P1DT by_duration:P1M
			by_duration:1h by_duration:PT1,5S by_duration:PT1.S by_duration:PT1H-30M by_duration:P999999999999999999D by_duration:PT0.0000000001S`),
		"streams.assignor.name":             {"sticky", "other", ""},
		"errors.deadletterqueue.topic.name": {"dlq", "__dlq", "", "a b"},
		"throttled.replicas":                {"0:11", "0:11", "1:12", "*", "", "0", "0:", "a:b", "-1:1", "0 : 1", "0:1:2", "99999999999:1"},
		"match": {"client_id=a", "client_id=.*", "client_software_name = java", "client_source_port=\\d+", "client_id", "client_id=", "client_id=a=", "client_id=a=b",
			"=a", "other=a", "CLIENT_ID=a", "nonsense", ""},
		"message.format.version": {"3.0", "2.8.1", "0.10.2", "0.10", "3.0-IV1", "3.0-IV9", "9.9", ""},
	}
	patternParts = strings.Fields(`a b 1 . * + ? *+ +? ( ) ( ) [ ] [a-z] [^a] [z-a] - ^ $ | {2} { } {x} \ \d \w \b \1 \y \_ \. \0 \01 \x4 \x41 \u0041 \p{Alpha} \p{L}
		\pL \p{Greek} \p{IsLatin} \Q \E \h \R \z (?: (?! (?<! (?> (?i) (?<n> (?P<n> (?<a_b> [[:alpha:]] && é`)
	number = regexp.MustCompile(`-?\d+`)
)

// Value returns a valid or nearly valid value for a key.
func Value(r *rand.Rand, resource int8, name string) string {
	g := &generator{Rand: r}
	value := g.plainValue(resource, name)
	return mostly(g, value, " "+value, value+" ", "\t"+value+"\r\n", value+"\u00a0", "\u2003"+value, value+"\x00", "\ufeff"+value, strings.ToUpper(value))
}

func (g *generator) plainValue(resource int8, name string) string {
	allowed := configdef.AllowedOf(resource, name)
	choices := words[name]
	if strings.HasSuffix(name, "throttled.replicas") {
		choices = words["throttled.replicas"]
	} else if choices == nil {
		choices = slices.Concat(slices.Repeat(configdef.Elements(strings.Trim(allowed, "[]")), 3), []string{"a", "b", "other", ""})
	}
	switch configdef.TypeOf(resource, name) {
	case configdef.Boolean:
		return oneOf(g, booleans...)
	case configdef.Short, configdef.Int, configdef.Long:
		if bounds := number.FindAllString(allowed, -1); bounds != nil && g.rarely(4) {
			n, _ := strconv.ParseInt(oneOf(g, bounds...), 10, 64)
			return strconv.FormatInt(n+g.Int64N(3)-1, 10)
		}
		return mostly(g, oneOf(g, integers...), oddNumbers...)
	case configdef.Double:
		return oneOf(g, doubles...)
	case configdef.List:
		if name == "match" && g.rarely(2) {
			return "client_id=" + g.pattern()
		}
		list := strings.Join(some(g, func() string { return oneOf(g, choices...) }), oneOf(g, ",", ",", ", ", " ,", ",\u00a0", ",\x01"))
		return mostly(g, list, list+",", ","+list, "["+list+"]", list+",,"+list)
	}
	return oneOf(g, choices...)
}

// pattern returns a short regular expression, which may be invalid.
func (g *generator) pattern() (text string) {
	for range 1 + g.IntN(5) {
		text += oneOf(g, patternParts...)
	}
	return text
}
