package wordwrap

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestLines(t *testing.T) {
	assert.Empty(t, Lines(nil, 5, ""))
	assert.Equal(t, []string{"ää bb", " cc $", " longest $", " d e"}, Lines(strings.Fields("ää bb cc $ longest $ d e"), 5, " "))
}
