// Package module is the catalogue of a specification, which lets commands and tests work with any specification:
// its models with their expected counts, its mutations with the properties that detect them, its liveness models,
// and its constants.
//
// Start with [Listing], which a specification fills in, and [Module], which [Of] builds from it:
//
//	var Module = module.Of(&module.Listing[Model, Rules]{…})
//
// This package does not explore states. Package gate verifies the catalogue, and package command provides the
// commands.
package module
