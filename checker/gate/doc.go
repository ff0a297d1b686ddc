// Package gate verifies the catalogues of modules: the counts and verdicts of models, the detection of bugs, and
// the properties of live models.
//
// A [Case] is one run with its expected result. [Gate] runs a module's whole catalogue and prints a table. [Try]
// checks one bug.
package gate
