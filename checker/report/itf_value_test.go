package report

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/contract"
)

// Each value of ITF is compared with the ways in which a model may describe it: as the text of
// x, or as fields below x, written here as "x.a=1|x.b=2".
func TestITFValuesAgainstDescriptions(t *testing.T) {
	for _, c := range []struct {
		value       string
		same, other []string
	}{
		{`{"#bigint":"-7"}`, []string{"-7"}, []string{"7", "[-7]", "x.a=-7"}},
		{`true`, []string{"true", "TRUE"}, []string{"false", "1"}},
		{`"{1 2}"`, []string{"{1 2}"}, []string{"{2 1}"}},
		{`[]`, []string{"[]", "", "<<>>", "List()", "y=1|"}, []string{"[1]", "0", "x.0=1"}},
		{`[1]`, []string{"[1]", "1", "x[0]=1"}, []string{"[]", "[1,1]", "[11]", "y=1|"}},
		{`[1,{"#bigint":"2"}]`, []string{"[1,2]", "[1 2]", "<<1, 2>>", "List(1, 2)", "1,2", "x.0=1|x.1=2", "x[1]=1|x[2]=2"}, []string{"[2,1]", "[1]", "[1,2,3]", "[12]", "[[1,2]]", "x.0=1", "x.0=1|x.1=2|x.2=3"}},
		{`["a b"]`, []string{`["a b"]`, "[a b]"}, []string{"[a, b]"}},
		{`["a,b","c"]`, []string{`["a,b","c"]`}, []string{"[a,b,c]"}},
		{`[[1],[2,3]]`, []string{"[[1],[2,3]]", "[[1] [2 3]]", "<<<<1>>, <<2, 3>>>>", "x.0=[1]|x.1=[2 3]"}, []string{"[[1,2],[3]]", "[1,2,3]"}},
		{`{"#tup":["a",1]}`, []string{"(a, 1)", `["a",1]`, "{a 1}"}, []string{"(1, a)", "(a)"}},
		{`{"#set":[2,1]}`, []string{"{1, 2}", "[1,2]", "Set(1, 2)", "map[1:true 2:true]", "x.1=true|x.2=true|x.3=false"}, []string{"{1}", "{1,1}", "{1,2,3}", "{12}", "x.1=true|x.2=false"}},
		{`{"#set":["B","A"]}`, []string{"{AB}", "{A, B}"}, []string{"{ABC}", "{A}"}},
		{`{"#set":[]}`, []string{"{}", "Set()", "x.1=false"}, []string{"{1}", "x.1=true"}},
		{`{"#set":[{"to":1},{"to":2}]}`, []string{`[{"to":2},{"to":1}]`, "[{to:1} {to:2}]", "x.0.to=1|x.1.to=2"}, []string{"[{to:1} {to:1}]", "[{from:1} {from:2}]"}},
		{`{"#map":[["a",1],["b",2]]}`, []string{"map[a:1 b:2]", `{"b":2,"a":1}`, "Map(a -> 1, b -> 2)", "(a :> 1 @@ b :> 2)", "x.a=1|x.b=2"}, []string{"map[a:1]", "map[a:2 b:1]", "x.a=1|x.b=2|x.c=3", "x.a=1"}},
		{`{"#map":[]}`, []string{"map[]", "{}", "y=1|"}, []string{"map[a:1]", "x.a=1"}},
		{`{"#map":[[{"#tup":[1,2]},"up"]]}`, []string{"{(1, 2): up}", "map[[1 2]:up]", "x.(1,2)=up"}, []string{"{(2, 1): up}", "x.(1,2)=down"}},
		{`{"a":[1]}`, []string{"[a |-> <<1>>]", "{a:[1] b:2}", "x.a=[1]|x.b=2"}, []string{"{a:[2]}", "{b:[1]}", "x.b=[1]"}},
		{`{"tag":"Some","value":3}`, []string{"Some(3)", "Some 3", "x.tag=Some|x.value=3"}, []string{"Some(4)", "None", "Something(3)"}},
		{`{"tag":"None","value":{"#tup":[]}}`, []string{"None"}, []string{"Some(3)"}},
		{`[{"#unserializable":"Int"},2]`, []string{"[7,2]"}, []string{"[7,3]", "[2]"}},
	} {
		f, err := ReadITF(strings.NewReader(`{"states":[{"x":` + c.value + `}]}`))
		require.NoError(t, err, c.value)
		differences := func(description string) []Change {
			fields := []contract.Field{{Path: "x", Value: description}}
			if strings.Contains(description, "=") {
				fields = nil
				for field := range strings.SplitSeq(description, "|") {
					path, value, _ := strings.Cut(field, "=")
					fields = append(fields, contract.Field{Path: path, Value: value})
				}
			}
			return f.Differences(0, fields)
		}
		for _, description := range c.same {
			assert.Empty(t, differences(description), "%s is %s", c.value, description)
		}
		for _, description := range c.other {
			assert.NotEmpty(t, differences(description), "%s is not %s", c.value, description)
		}
	}
}
