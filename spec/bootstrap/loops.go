package bootstrap

// The proof does not read this file, but relies on its contracts in internal/proof/meaning. A change needs the review that
// spec/reviewed.go describes.

// Apply replays a record.
func (m Image) Apply(r Record) Image {
	m.apply(r)
	return m
}

// Replayed returns the image after the records of a log from one offset to before another.
func (m Image) Replayed(l *Log, from, to uint8) Image {
	for _, r := range l.Records(from, to) {
		m.apply(r)
	}
	return m
}
