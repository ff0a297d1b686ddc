// Package edn reads EDN, the data notation of Clojure, a form at a time.
//
// Start at [Reader] and [Value]. A file is a sequence of forms, or one list or vector of them. Forms are returned
// one at a time, so memory does not grow with the file. Errors name the file, line and byte. The package does not
// interpret forms, and writes them only as a value's text.
package edn
