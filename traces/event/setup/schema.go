package setup

import _ "embed"

// Schema is the JSON Schema of a line. Both it and [Decode] follow the struct tags of [Event].
//
//go:embed schema.json
var Schema []byte
