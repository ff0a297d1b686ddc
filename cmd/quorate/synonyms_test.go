package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A query in Raft's terms gives the same result as in Kafka's terms.
func TestRaftSynonyms(t *testing.T) {
	kafka := strings.NewReplacer("term", "epoch", "state", "role", "candidate", "Candidate")
	ask := func(question string) (answer, notes string) {
		code, out, notes := quorate("find", "-model", "election", "-workers", "1", question)
		require.Zero(t, code, notes)
		answer, _, _ = strings.Cut(strings.ReplaceAll(out, question, ""), " distinct states")
		return answer, notes
	}
	for _, question := range []string{`any(replicas, .term == 2 && .state == "candidate")`, `changed("A.term") then replicas[1].term == 1`} {
		want, _ := ask(kafka.Replace(question))
		got, notes := ask(question)
		require.Equal(t, want, got)
		require.Contains(t, notes, "term is called epoch here")
	}
}
