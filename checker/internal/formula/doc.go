// Package formula parses queries about behaviours, such as "P then Q while R", and compiles them to automata. It
// treats the predicates as opaque.
package formula
