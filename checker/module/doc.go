// Package module is the catalogue of a specification, which lets commands and tests work with any specification:
// its models with their expected counts, its mutations with the properties that detect them, its liveness models,
// and its constants.
//
// Read [Listing], which a specification fills, and [Module], which [Of] makes of it:
//
//	var Module = module.Of(&module.Listing[Model, Rules]{…})
//
// This package does not explore. Package gate verifies the catalogue, and package command has the commands.
package module
