package tables

import (
	"go/ast"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// field is a variable of a replica, or a field of a message.
type field struct {
	Name, Type string
	// Element is Type, or the type of an array's entries. PerReplica is set for an array with one for each replica.
	Element    string
	PerReplica bool
	// Lifetime is constant, durable or volatile. It is empty if the variable is zero outside Roles.
	Lifetime string
	Roles    []string
	// Named is set if recordings have the field by name, unless it is Unrecorded.
	Named, Unrecorded bool
	// Checked is set if an invariant reads it.
	Checked bool
}

// inEvents lists what the first format of events had, or could restore in the middle of a run. The validator converts these
// by hand. The list never grows: recordings carry everything newer by name, so that it is compared without further code.
var inEvents = map[string][]string{
	"Replica": strings.Fields(`Log Disk HighWatermark EpochStart End ReadOffset Election Stored LogStart Snapshots Fetching ReadRound ID Voters Life
		NewDirectory Version Role Granted HasFetched LeaderChangeWritten Reading Confirmed LaterConfirmations SnapshotInProgress Floor Losses FormerEnd
		PreVote DoubtsDisk`),
	"Msg": strings.Fields(`Records Offset HighWatermark DivergingEnd Snapshot Position Bytes Size Epoch LastEpoch DivergingEpoch Read Kind Src Dst Leader
		Error Response PreVote Granted Diverging Late NewDirectory ToNewDirectory ToAnyDirectory Losses`),
}

var (
	numbers = strings.Fields("Offset Epoch int8 int16 int32 int64 uint8 uint16 uint32")
	roles   = strings.Fields("Unattached Prospective Candidate Leader Follower Resigned")
	// compound lists the types whose zero value is a literal. renamedBy has the method of kraft.renaming for each that names replicas.
	compound  = strings.Fields("Log Election Fetching Snapshots Snapshot Position")
	renamedBy = map[string]string{"ID": "id", "Set": "set", "Log": "log", "Election": "election", "Fetching": "fetching"}
)

func (p *protocol) readFields(t *ast.TypeSpec) {
	if t.Name.Name == "Args" {
		for _, field := range parametersIn(t.Type.(*ast.StructType).Fields) {
			p.args[field.name] = field.typeName
		}
	}
	list := map[string]*[]*field{"Replica": &p.Variables, "Msg": &p.Fields}[t.Name.Name]
	if list == nil {
		return
	}
	for _, declared := range t.Type.(*ast.StructType).Fields.List {
		if len(declared.Names) == 0 || !declared.Names[0].IsExported() {
			p.refuse(declared, "give the field a name with a capital first letter")
		}
		for _, name := range declared.Names {
			f := &field{Name: name.Name, Type: p.code(declared.Type), Named: !slices.Contains(inEvents[t.Name.Name], name.Name)}
			f.Element, f.PerReplica = strings.CutPrefix(f.Type, "[MaxReplicas]")
			p.readTag(f, declared, t.Name.Name == "Replica")
			isPlain := f.Element == "bool" || slices.Contains(numbers, f.Element)
			if f.Named && !isPlain && f.Type != "ID" && f.Type != "Set" {
				p.refuse(declared, "%s must be a Set, an ID, a bool, an Offset, an Epoch or an integer of a fixed size, or [MaxReplicas] of a bool or a number", name)
			}
			*list = append(*list, f)
		}
	}
}

func (p *protocol) readTag(f *field, declared *ast.Field, isVariable bool) {
	var tag string
	if declared.Tag != nil {
		tag, _ = strconv.Unquote(declared.Tag.Value) // the parser has accepted it
	}
	for word := range strings.FieldsSeq(reflect.StructTag(tag).Get("spec")) {
		switch {
		case word == "unrecorded":
			f.Unrecorded = true
		case !isVariable:
			p.refuse(declared, "the only tag of a message's field is `spec:\"unrecorded\"`")
		case slices.Contains(roles, word) && f.Lifetime == "":
			f.Roles = append(f.Roles, word)
		case slices.Contains([]string{"constant", "durable", "volatile"}, word) && f.Lifetime == "" && f.Roles == nil:
			f.Lifetime = word
		default:
			p.refuse(declared, "%q does not fit into the tag: use either durable, or volatile, or some of %s, and perhaps unrecorded", word, strings.Join(roles, ", "))
		}
	}
	if isVariable && (f.Lifetime == "" && f.Roles == nil || f.Lifetime == "constant" && f.Named) {
		p.refuse(declared, "say how long %s lasts: tag it `spec:\"durable\"`, `spec:\"volatile\"`, or with its roles, such as `spec:\"Leader\"`", f.Name)
	}
}

// lowerFirst returns the form that a name has in recordings and counterexamples.
func lowerFirst(name string) string { return strings.ToLower(name[:1]) + name[1:] }

// upperFirst returns the name of the field or the constant that stands for a function or a parameter.
func upperFirst(name string) string { return strings.ToUpper(name[:1]) + name[1:] }

func (f *field) Word() string    { return lowerFirst(f.Name) }
func (c *constant) Word() string { return lowerFirst(c.Field) }

// Zero returns the zero value of the field's type.
func (f *field) Zero() string {
	switch {
	case f.PerReplica || slices.Contains(compound, f.Type):
		return f.Type + "{}"
	case f.Type == "bool":
		return "false"
	}
	return "0"
}

// Renamed returns the field of x after the renaming p, or "" if it names no replica.
func (f *field) Renamed() string {
	switch method := renamedBy[f.Type]; {
	case f.PerReplica:
		return "permuted(p, &x." + f.Name + ")"
	case f.Type == "Log" || f.Type == "Fetching":
		return "p." + method + "(&x." + f.Name + ")"
	case method != "":
		return "p." + method + "(x." + f.Name + ")"
	}
	return ""
}

// Differs returns a condition that the field differs in old and now. Of a log, it compares only the end.
func (f *field) Differs() string {
	switch f.Type {
	case "Log":
		return "old." + f.Name + ".End() != now." + f.Name + ".End()"
	case "Snapshots":
		return "!old." + f.Name + ".Same(&now." + f.Name + ")"
	}
	return "old." + f.Name + " != now." + f.Name
}

// Qualified returns Element as another package names it.
func (f *field) Qualified() string {
	if ast.IsExported(f.Element) {
		return "kraft." + f.Element
	}
	return f.Element
}
