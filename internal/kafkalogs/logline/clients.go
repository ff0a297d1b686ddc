package logline

import (
	"regexp"
	"strings"
)

// Kafka logs the names that clients choose without quoting them, so nothing shows where such a name ends. This file
// removes the rest of a message from the first of them on.

// omitted replaces the text of a client.
const omitted = "…"

// DoctorID is the client id of the doctor's requests, and the start of the names in them.
const DoctorID = "quorate-doctor"

// OfDoctor reports whether an entry is about one of the doctor's requests, or another that only validates. Those show nothing
// about the cluster's own work.
func (l *Entry) OfDoctor() bool {
	return l.QuotesClient && strings.Contains(l.Text, "clientId="+DoctorID+omitted) || strings.HasPrefix(l.Text, "Validate-only ")
}

var (
	atOnce = regexp.MustCompile(`^`)
	// beforeID matches the words after which a coordinator names a group, a member or a transaction.
	beforeID = regexp.MustCompile(`(?i)\b(?:(?:group|member|transactional)\w*|leader|for|sending|contains)(?:[ =:]|$)`)
	// beforeClientID keeps the id of a replica, which distinguishes a refused voter from a refused client, and the doctor's.
	beforeClientID = regexp.MustCompile(`clientId=(?:raft-client-\d+|` + DoctorID + `)?`)
	// beforeValue keeps the settings of topics and brokers that are numbers of bytes.
	beforeValue = regexp.MustCompile(`^(?:\(type=(?:TOPIC|BROKER), name='[\w.-]*'\) which ` +
		`(?:removed configuration [a-z.]+|set configuration [a-z.]+\.bytes to +[+-]?\d+ *?))?`)
)

const createdTopics = "CreateTopics result(s): "

// clientMessages lists the messages that quote a client. Each has the given words. If before matches what follows them,
// the client's text begins at the end of that match.
var clientMessages = []struct {
	words  string
	before *regexp.Regexp
}{
	{createdTopics, atOnce},
	{"Principal = ", atOnce},
	{"Completed request:", atOnce},
	{"handling request", beforeClientID},
	{"from client ", atOnce},
	{"[Group", beforeID},
	{"[Transaction", beforeID},
	{"[ShareCoordinator ", beforeID},
	{"[GroupId", atOnce},
	{"MemberMetadata(", atOnce},
	{"Replayed ", regexp.MustCompile(`^(?:Remove)?(?:AccessControlEntry|ClientQuota|UserScramCredential|DelegationToken)Record`)},
	{"Replayed ConfigRecord for ConfigResource", beforeValue},
	{"Updating ", regexp.MustCompile(`^(?:group|client metrics) |configuration : `)},
	{"Error preprocessing ", regexp.MustCompile(`request on `)},
	{"validation of configProps ", atOnce},
	{"quota for ", atOnce},
	{"Sensor for ", atOnce},
	{"authenticated client: ", atOnce},
	{"authentication with ", regexp.MustCompile(`Unsupported SASL mechanism [A-Z\d-]*|\b(?:for user|username:|format:) `)},
}

var (
	// clientLogger matches the loggers of clientMessages, which Kafka's own layout prints after the message.
	clientLogger = regexp.MustCompile(` \((?:org\.apache\.)?kafka\.(?:coordinator\.[\w.$]+|(?:authorizer|request)\.logger|` +
		`[\w.]+(?:ControlManager|Apis|Helper|Selector|AdminManager|ConfigPublisher|QuotaManager|CallbackHandler))(?::\d+)?\)`)
	// anyLogger matches any logger in that place.
	anyLogger = regexp.MustCompile(` \((?:[a-z]\w*\.)+(?:[A-Z][\w$]*|logger)(?::\d+)?\)`)
	// topicResult matches the outcome for one of createdTopics.
	topicResult = regexp.MustCompile(`\): ([A-Z_]+)`)
)

// messagesByInitial holds the indexes of clientMessages by their first byte, so that one pass over a line finds all.
var messagesByInitial = func() (index [256][]int) {
	for i, m := range clientMessages {
		index[m.words[0]] = append(index[m.words[0]], i)
	}
	return index
}()

// clientTextBegin returns where the text of a client begins in the first line of s, or -1.
func clientTextBegin(s string) int {
	head, _, _ := strings.Cut(s[:min(len(s), Longest)], "\n")
	begin := -1
	for at := 0; at < len(head) && (begin < 0 || at < begin); at++ {
		candidates := messagesByInitial[head[at]]
		if candidates == nil || isLower(head[at]) && at > 0 && isLower(head[at-1]) {
			continue
		}
		if strings.HasPrefix(head[at:], "[RaftManager ") { // it serves no clients, and logs the longest lines
			break
		}
		for _, i := range candidates {
			m := &clientMessages[i]
			end := at + len(m.words)
			if !strings.HasPrefix(head[at:], m.words) || m.words == createdTopics && onlyPlacementFailed(s[end:]) {
				continue
			}
			if match := m.before.FindStringIndex(head[end:]); match != nil && (begin < 0 || end+match[1] < begin) {
				begin = end + match[1]
			}
		}
	}
	return begin
}

func isLower(c byte) bool { return c >= 'a' && c <= 'z' }

// onlyPlacementFailed reports whether topics were refused, but only after Kafka had validated their names and settings.
func onlyPlacementFailed(results string) (failed bool) {
	for _, m := range topicResult.FindAllStringSubmatch(results, -1) {
		switch m[1] {
		case "SUCCESS":
		case "INVALID_REPLICATION_FACTOR", "INVALID_REPLICA_ASSIGNMENT", "INVALID_PARTITIONS":
			failed = true
		default:
			return false
		}
	}
	return failed
}

// cutClientText splits s around the text that a client may have chosen. after is empty, or begins with the logger.
func cutClientText(s string) (before, text, after string, found bool) {
	begin, end := clientTextBegin(s), len(s)
	if begin < 0 {
		return s, "", "", false
	}
	loggerFirst := strings.Contains(s[:begin], " - ") // see threadAndClass
	if all := clientLogger.FindAllStringIndex(s[begin:], -1); all != nil && !loggerFirst {
		end = begin + all[len(all)-1][0]
	}
	return s[:begin], s[begin:end], s[end:], true
}

// withoutClientText returns s without the text that a client may have chosen, and reports whether s has a place for it.
func withoutClientText(s string) (string, bool) {
	before, text, after, found := cutClientText(s)
	if strings.TrimSpace(text) == "" {
		return s, found
	}
	return before + omitted + after, true
}

// refusal matches the start of the exceptions by which Kafka refuses a request, and which quote it.
var refusal = regexp.MustCompile(`^(?:Caused by: )?(?:[\w.]+Exception: )*?(?:[a-z]\w*\.)+` +
	`(?:Invalid(?:Topic|Configuration|Request|GroupId)|Config|\w+Authorization|(?:GroupId|Resource|Class)NotFound|` +
	`Unknown(?:MemberId|TopicOrPartition)|PolicyViolation|IllegalArgument|NumberFormat)Exception: `)

// withoutRefusedText is like withoutClientText, for a line of a stack trace. quotesClient is that of its entry.
func withoutRefusedText(line string, quotesClient bool) (string, bool) {
	if quotesClient {
		text := trimPrefix(line)
		if start := refusal.FindString(text); start != "" {
			return line[:len(line)-len(text)] + start + omitted, true
		}
	}
	return line, false
}
