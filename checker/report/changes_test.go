package report_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/report"
)

func TestChangeOfASet(t *testing.T) {
	for want, c := range map[string]report.Change{
		`s: - {a: 1, b: 2}, + "x, y"`: {Old: "{k, {a: 1, b: 2}}", New: `{"x, y", k}`},
		"s: + k":                      {Old: "{k}", New: "{k, k}"},
		"s: {} -> {k}":                {Old: "{}", New: "{k}"},
		"s: {a, b} -> {b, a}":         {Old: "{a, b}", New: "{b, a}"},
	} {
		c.Path = "s"
		require.Equal(t, want, c.String())
	}
}
