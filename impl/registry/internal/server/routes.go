package server

import "net/http"

// Route describes one route of the API.
type Route struct {
	Method, Path string
	// Query lists the supported parameters. Others are ignored, as in other registries.
	Query []string
	// Does describes the route, and its unsupported parts.
	Does string

	answer func(*Server, *http.Request) (any, error)
}

// Routes lists the supported routes. All others return an error in JSON.
var Routes = []Route{
	{"GET", "/{$}", nil, "returns an empty object", func(*Server, *http.Request) (any, error) { return struct{}{}, nil }},
	{"POST", "/{$}", nil, "returns an empty object", func(*Server, *http.Request) (any, error) { return struct{}{}, nil }},

	{"GET", "/subjects", []string{"subjectPrefix", "deleted", "deletedOnly", "offset", "limit"}, "lists subjects", (*Server).subjects},
	{"POST", "/subjects/{subject}", []string{"normalize", "deleted", "format"}, "looks up a schema under a subject", (*Server).lookup},
	{"DELETE", "/subjects/{subject}", []string{"permanent"}, "deletes a subject", (*Server).deleteSubject},
	{"GET", "/subjects/{subject}/versions", []string{"deleted", "deletedOnly", "offset", "limit"}, "lists a subject's versions", (*Server).versions},
	{"POST", "/subjects/{subject}/versions", []string{"normalize"}, "registers a schema, with `id` and `version` in import mode", (*Server).register},
	{"GET", "/subjects/{subject}/versions/{version}", []string{"deleted", "format"}, "returns a version, by number or `latest`", (*Server).version},
	{"DELETE", "/subjects/{subject}/versions/{version}", []string{"permanent"}, "deletes a version", (*Server).deleteVersion},
	{"GET", "/subjects/{subject}/versions/{version}/schema", []string{"deleted", "format"}, "returns only the schema text", (*Server).versionText},
	{"GET", "/subjects/{subject}/versions/{version}/referencedby", []string{"deleted", "offset", "limit"}, "lists the ids of schemas that reference the version", (*Server).referencedBy},
	{"GET", "/subjects/{subject}/metadata", []string{"key", "value", "deleted", "format"}, "returns the latest version with the given metadata properties", (*Server).withMetadata},

	{"GET", "/schemas", []string{"subjectPrefix", "deleted", "latestOnly", "ruleType", "offset", "limit"}, "lists the versions of all subjects", (*Server).schemas},
	{"GET", "/schemas/types", nil, "lists the schema types: AVRO, JSON and PROTOBUF", func(*Server, *http.Request) (any, error) { return schemaTypes, nil }},
	{"GET", "/schemas/ids/{id}", []string{"format", "fetchMaxId"}, "returns a schema by id", (*Server).schemaByID},
	{"GET", "/schemas/ids/{id}/schema", []string{"format"}, "returns only the schema text", (*Server).schemaTextByID},
	{"GET", "/schemas/ids/{id}/subjects", []string{"subject", "deleted", "offset", "limit"}, "lists the subjects that use the schema", (*Server).subjectsOfID},
	{"GET", "/schemas/ids/{id}/versions", []string{"subject", "deleted", "offset", "limit"}, "lists the subject versions that use the schema", (*Server).versionsOfID},
	{"GET", "/schemas/guids/{guid}", []string{"format"}, "returns a schema by GUID, which is the same in every Quorate registry", (*Server).schemaByGUID},
	{"GET", "/schemas/guids/{guid}/ids", nil, "returns the schema id for a GUID", (*Server).idsOfGUID},

	{"POST", "/compatibility/subjects/{subject}/versions", []string{"verbose"}, "tests whether a schema could be registered", (*Server).compatible},
	{"POST", "/compatibility/subjects/{subject}/versions/{version}", []string{"verbose"}, "tests a schema's compatibility with one version", (*Server).compatible},

	{"GET", "/config", nil, "returns the global configuration", (*Server).config},
	{"PUT", "/config", nil, "sets `compatibility`, `compatibilityPolicy` (JSON Schema) and `normalize`; rejects other settings", (*Server).setConfig},
	{"DELETE", "/config", nil, "resets the global configuration", (*Server).deleteConfig},
	{"GET", "/config/{subject}", []string{"defaultToGlobal"}, "returns a subject's configuration", (*Server).config},
	{"PUT", "/config/{subject}", nil, "sets a subject's configuration", (*Server).setConfig},
	{"DELETE", "/config/{subject}", nil, "resets a subject's configuration", (*Server).deleteConfig},

	{"GET", "/mode", nil, "returns the global mode", (*Server).mode},
	{"PUT", "/mode", []string{"force"}, "sets the global mode: READWRITE, READONLY, READONLY_OVERRIDE or IMPORT", (*Server).setMode},
	{"DELETE", "/mode", nil, "resets the global mode", (*Server).deleteMode},
	{"GET", "/mode/{subject}", []string{"defaultToGlobal"}, "returns a subject's mode", (*Server).mode},
	{"PUT", "/mode/{subject}", []string{"force"}, "sets a subject's mode", (*Server).setMode},
	{"DELETE", "/mode/{subject}", nil, "resets a subject's mode", (*Server).deleteMode},

	{"GET", "/contexts", []string{"contextPrefix", "offset", "limit"}, "lists the default context, `.`; subjects in other contexts are rejected", (*Server).contexts},
	{"GET", "/v1/metadata/id", nil, "returns the journal's id", (*Server).identity},
	{"GET", "/v1/metadata/version", nil, "returns the program version", func(s *Server, _ *http.Request) (any, error) {
		return map[string]string{"version": s.cfg.Registry.Version(), "commitId": ""}, nil
	}},
}
