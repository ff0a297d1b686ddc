package users

import (
	"fmt"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/kraft"
)

// Every request has an identity: the node that accepted it, and its number there. Its record carries both, as origin
// and kind, so that each answer can be compared with whatever is committed later.

// maxRequests is the number of requests that a node can accept.
const maxRequests = 4

// kindOf returns the kind of the record of a request. The retries of a repeated request must take effect once.
func kindOf(number uint8, retry bool) kraft.RecordKind {
	if retry {
		return kraft.OwnKinds + kraft.RecordKind(2*number)
	}
	return kraft.OwnKinds + kraft.RecordKind(2*number+1)
}

// isRetry reports whether a record belongs to the repeated request.
func isRetry(k kraft.RecordKind) bool { return k >= kraft.OwnKinds && (k-kraft.OwnKinds)%2 == 0 }

// numberOf returns the number of the request that wrote a record.
func numberOf(k kraft.RecordKind) (number uint8, ok bool) {
	return uint8(k-kraft.OwnKinds) / 2, k >= kraft.OwnKinds
}

// Answers holds, in two bits for each request of a node, what its client was told. Unknown makes no claim, and is
// not kept.
type Answers uint8

func (a Answers) of(number uint8) Answer { return Answer(a >> (2 * number) & 3) }

func (a *Answers) record(q *Request) {
	if number, ok := numberOf(q.Kind); ok && q.Answer != Unknown {
		*a |= Answers(q.Answer) << (2 * number)
	}
}

func (a Answers) String() (text string) {
	for number := range uint8(maxRequests) {
		if a.of(number) != NoAnswer {
			text += fmt.Sprintf(", request %d %s", number+1, a.of(number))
		}
	}
	return text[min(2, len(text)):]
}

// checkAnswers compares the answers of a node with the committed log.
func checkAnswers(n *Node, committed *kraft.Log) (bad contract.Props) {
	var times [maxRequests]int64
	for _, run := range committed.Runs() {
		if number, ok := numberOf(run.Kind); ok && run.Origin == n.ID {
			times[number] += run.Count
		}
	}
	for number, count := range times {
		told := n.Told.of(uint8(number))
		bad |= CommittedIsTrue.If(told == Committed && count == 0) | FailedIsTrue.If(told == Failed && count > 0) | WrittenOnce.If(count > 1)
	}
	return bad
}
