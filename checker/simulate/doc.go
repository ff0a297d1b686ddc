// Package simulate runs random walks on models that are too large to explore. Each behaviour is determined by the
// seed and its number, and counterexamples are shortened.
package simulate
