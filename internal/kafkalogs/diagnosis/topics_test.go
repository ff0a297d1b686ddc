package diagnosis

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWithoutTopicsSkipsNoName(t *testing.T) {
	parts := []string{"topic", "Topic", "Name", "creation request for ", "Set(", "orders", "-", "-1", "2", ".", "_", " ", " ", "=", "'", ", ", "é"}
	random := rand.New(rand.NewPCG(1, 1))
	for range 20_000 {
		message := ""
		for range 1 + random.IntN(10) {
			message += parts[random.IntN(len(parts))]
		}
		require.Equal(t, topicName.ReplaceAllString(message, "…"), WithoutTopics(message), message)
	}
}
