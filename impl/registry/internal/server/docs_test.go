package server_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/impl/registry/internal/server"
	"github.com/stretchr/testify/require"
)

// The manual's table lists exactly the routes that the server has.
func TestDocs(t *testing.T) {
	var table strings.Builder
	for _, r := range server.Routes {
		query := ""
		if len(r.Query) > 0 {
			query = "`" + strings.Join(r.Query, "` `") + "`"
		}
		fmt.Fprintf(&table, "| `%s %s` | %s | %s |\n", r.Method, strings.TrimSuffix(r.Path, "{$}"), query, r.Does)
	}
	b, err := os.ReadFile("routes.md")
	require.NoError(t, err)
	_, rest, _ := strings.Cut(string(b), "| route | parameters | |\n|---|---|---|\n")
	have, _, _ := strings.Cut(rest, "\n\n")
	require.Equal(t, table.String(), strings.TrimSuffix(have, "\n")+"\n", "routes.md must have:\n%s", &table)
}
