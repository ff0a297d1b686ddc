package event

import _ "embed"

// Schema is the JSON Schema of a trace line. It accepts the same lines as [Decode], except that JSON Schema allows
// duplicate fields, and 1.0 as an integer.
//
//go:embed schema.json
var Schema []byte
