// Package ndjson reads and writes files with one JSON object on each line, strictly and fast. It allows only
// integers, refuses unknown and duplicate fields, and reports the field, line and byte of each error.
//
// Start at [Scanner], which parses one line, and [Lines], which reads a possibly compressed file. Traces and client
// histories use this format, but the package knows nothing of their schemas. It is not a general JSON parser: it
// has no null, no fractions and no tree of values.
package ndjson
