package server_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/quorate/quorate/impl/registry/internal/schema"
	"github.com/quorate/quorate/impl/registry/internal/schema/avro"
	"github.com/quorate/quorate/impl/registry/internal/server"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/sr"
)

// watched is an Avro language and schema that signals each parse and comparison.
type watched struct {
	schema.Schema
	works func()
}

func (w watched) Parse(text string, refs []schema.Reference) (schema.Schema, error) {
	w.works()
	s, err := avro.Language{}.Parse(text, refs)
	return watched{s, w.works}, err
}

func (w watched) CannotRead(writer schema.Schema, lenient bool) []string {
	w.works()
	return w.Schema.CannotRead(writer.(watched).Schema, lenient)
}

// Once a client disconnects, no further schema is parsed or compared for it, and nothing is registered.
func TestClientDisconnects(t *testing.T) {
	const versions = 4
	m := quorum(t, 1, nil)[0]
	enum := func(i int) string {
		return fmt.Sprintf(`{"type":"enum","name":"E","symbols":["A","S%d"],"default":"A"}`, i)
	}
	for i := range versions {
		_, err := m.client.CreateSchema(t.Context(), "s", sr.Schema{Schema: enum(i)})
		require.NoError(t, err)
	}
	require.NoError(t, m.client.SetCompatibility(t.Context(), sr.SetCompatibility{Level: sr.CompatFullTransitive}, "s")[0].Err)
	defer func() { server.Languages["AVRO"] = avro.Language{} }()
	for goes := 1; goes <= 1+3*versions; goes++ { // each version is parsed, and compared in both directions
		ctx, cancel := context.WithCancel(t.Context())
		works := 0
		server.Languages["AVRO"] = watched{works: func() {
			if works++; works == goes {
				cancel()
			}
		}}
		r := httptest.NewRequestWithContext(ctx, http.MethodPost, "/subjects/s/versions", strings.NewReader(fmt.Sprintf(`{"schema":%q}`, enum(versions))))
		server.New(server.Config{Registry: m.registry}).ServeHTTP(httptest.NewRecorder(), r)
		require.Equal(t, goes, works)
	}
	all, err := m.client.SubjectVersions(t.Context(), "s")
	require.NoError(t, err)
	require.Len(t, all, versions)
}
