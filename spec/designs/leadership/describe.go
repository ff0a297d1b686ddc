package leadership

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/checker/contract"
)

// name returns the display name of a broker.
func name(b int8) string {
	if b == None {
		return "nobody"
	}
	return string(rune('A' + b))
}

func (s Set) String() string {
	text := ""
	for b := range int8(32) {
		if s.Has(b) {
			text += name(b)
		}
	}
	return "{" + text + "}"
}

func (l *Log) String() string {
	var list []string
	for _, m := range l[:l.End()] {
		list = append(list, fmt.Sprintf("%de%d", m.Number(), m.Epoch()))
	}
	return "[" + strings.Join(list, " ") + "]"
}

func (m *machine) formatStep(_ int, i contract.Instance) string {
	a, b := Action(i.Action), int8(i.Args&3)
	who := name(b)
	half := ""
	if i.Args>>4&1 == 1 {
		half = ", and is deposed before its second batch is committed"
	}
	if a == Register && i.Args&retired != 0 {
		half = ", without a directory that it has retired"
	}
	switch a {
	case Fetch:
		if half != "" {
			return fmt.Sprintf("Fetch(from %s, response delayed)", who)
		}
		return fmt.Sprintf("Fetch(from %s)", who)
	case AskISR:
		return fmt.Sprintf("AskISR(%s in or out)", who)
	case Register, Unfence, Expire, ShutDown, AssignForeignDirectory, AssignDirectory:
		return fmt.Sprintf("%s(%s%s)", a, who, half)
	case ExpireTogether:
		return fmt.Sprintf("ExpireTogether(%s and %s)", who, name(int8(i.Args>>2&3)))
	case AlterPartition:
		return fmt.Sprintf("AlterPartition(%s)", []string{"refused", "accepted"}[i.Args&1])
	case Reassign:
		return fmt.Sprintf("Reassign(to %s)", Set(i.Args))
	case SetMinISR:
		return fmt.Sprintf("SetMinISR(%d)", i.Args)
	case Crash:
		return fmt.Sprintf("Crash(keeps %d messages)", i.Args)
	}
	return a.String()
}

// Describe implements checker.Spec.
func (m *machine) Describe(s *State) []contract.Field {
	var fields contract.Fields
	p := &s.C.P
	fields.Add("leader", fmt.Sprintf("%s, leader epoch %d", name(p.Leader), p.LeaderEpoch), true)
	fields.Add("isr", p.ISR.String(), true)
	fields.Add("elr", p.ELR.String(), p.ELR != 0)
	fields.Add("lastKnownLeader", name(p.Last), p.Last != None)
	fields.Add("recovering", "yes", p.Recovering == 1)
	fields.Add("replicas", p.Replicas.String(), true)
	fields.Add("adding", p.Adding.String(), p.Adding != 0)
	fields.Add("removing", p.Removing.String(), p.Removing != 0)
	fields.Add("fenced", Set(s.C.Fenced).String(), s.C.Fenced != 0)
	fields.Add("controlledShutdown", Set(s.C.Stopping).String(), s.C.Stopping != 0)
	fields.Add("withoutSession", Set(s.C.Unwatched).String(), s.C.Unwatched != 0)
	fields.Add("offlineDirectory", Set(s.C.Offline).String(), s.C.Offline != 0)
	fields.Add("elrFeature", "not yet enabled", s.C.AwaitsELR == 1)
	fields.Add("minISR", fmt.Sprint(s.C.MinISR), true)
	for b := range m.model.Brokers {
		n, at := &s.B[b], name(int8(b))+"."
		fields.Add(at+"log", n.Log.String(), true)
		fields.Add(at+"process", "down", n.Up == 0)
		fields.Add(at+"knows", fmt.Sprintf("%s leads in epoch %d, ISR %s", name(n.Leader), n.LeaderEpoch, Set(n.ISR)), n.Up == 1 && n.LeaderEpoch != 0)
		fields.Add(at+"highWatermark", fmt.Sprint(n.HighWatermark), n.Up == 1)
		fields.Add(at+"truncating", "yes", n.Truncating == 1)
		fields.Add(at+"delayed", n.Delayed.String(), n.Delayed.LeaderEpoch != 0)
	}
	fields.Add("alterPartition", fmt.Sprintf("%s wants ISR %s, in leader epoch %d", name(int8(s.A.From)), Set(s.A.ISR), s.A.LeaderEpoch), s.A.LeaderEpoch != 0)
	fields.Add("acknowledged", numbersText(s.Acked), s.Acked != 0)
	fields.Add("readable", numbersText(s.Read), s.Read != 0)
	fields.Add("listedEndOffset", fmt.Sprint(s.Listed), s.Listed != 0)
	return fields
}

// numbersText lists the messages in a bit set.
func numbersText(messages uint8) string {
	var list []string
	for i := range 8 {
		if messages>>i&1 == 1 {
			list = append(list, fmt.Sprint(i))
		}
	}
	return strings.Join(list, " ")
}

func (r *Response) String() string {
	if r.Truncate == 1 {
		return fmt.Sprintf("of leader epoch %d: epoch %d ends at %d", r.LeaderEpoch, r.Epoch, r.End)
	}
	return fmt.Sprintf("of leader epoch %d: %s at %d, high watermark %d", r.LeaderEpoch, &Log{r.Message}, r.Offset, r.HighWatermark)
}

// BrokerView is the view of a broker that predicates of `quorate find` use.
type BrokerView struct {
	ID     string `expr:"id"`
	Up     bool   `expr:"up"`
	Fenced bool   `expr:"fenced"`
	Log    int    `expr:"log"`
	HW     int    `expr:"hw"`
}

// Env implements contract.Environment.
func (m *machine) Env(s *State) map[string]any {
	var brokers []BrokerView
	for b := range m.model.Brokers {
		n := &s.B[b]
		brokers = append(brokers, BrokerView{ID: name(int8(b)), Up: n.Up == 1, Fenced: s.C.Fenced>>b&1 == 1, Log: int(n.Log.End()), HW: int(n.HighWatermark)})
	}
	p := &s.C.P
	return map[string]any{
		"brokers": brokers, "leader": name(p.Leader), "leaderEpoch": int(p.LeaderEpoch), "isr": p.ISR.Len(), "elr": p.ELR.Len(),
		"recovering": p.Recovering == 1, "acked": Set(s.Acked).Len(),
	}
}
