package contract

// Former lets a specification resume the checkpoints of releases up to f2d244ae, after its descriptions or fields have
// changed. Those checkpoints have only a checksum of its names. Later ones list them, so a new specification needs no
// Former.
type Former struct {
	// Schemas has one line of JSON for each released version of a specification, with the names and the fields that a
	// checkpoint would list today.
	Schemas string
	// Conversions lists the types that stored a value in another field than they do now.
	Conversions []Conversion
	// Sizes has the former sizes of a System's types, by their names. Fields after that size count for a fingerprint only
	// if they are set. Appending a field then does not change which of several equally short counterexamples is shown.
	Sizes map[string]int
}

// Conversion completes the copy between a value and its form in a former checkpoint. Fields of the same name are
// already copied when Load or Save is called.
type Conversion struct {
	// Zero is the zero value of the type.
	Zero any
	// Load and Save receive a pointer to the value. stored returns the bytes of a field in the checkpoint, given its
	// path within the type, such as "Snapshots.writing".
	Load, Save func(value any, stored func(path string) []byte)
}
