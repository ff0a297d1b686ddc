package values

// Temporaries is the state of the files that format has not yet renamed to the zero checkpoint and meta.properties.
type Temporaries struct{ Zero, Meta Temporary }

// Temporary is the state of one of those files.
type Temporary struct{ Written, Flushed bool }

// TemporariesIn decodes the number that [Temporaries.Packed] returns.
func TemporariesIn(bits uint8) Temporaries {
	return Temporaries{Temporary{bits&1 != 0, bits&2 != 0}, Temporary{bits&4 != 0, bits&8 != 0}}
}

// Packed returns the state as a number, with two bits for each file.
func (t Temporaries) Packed() (bits uint8) {
	for i, isSet := range [...]bool{t.Zero.Written, t.Zero.Flushed, t.Meta.Written, t.Meta.Flushed} {
		if isSet {
			bits |= 1 << i
		}
	}
	return bits
}
