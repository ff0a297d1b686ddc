package metadata

// ELRFeature is the feature that enables eligible leader replicas (KIP-966).
const ELRFeature = "eligible.leader.replicas.version"

// Feature is a feature of Kafka 4.4 other than metadata.version and kraft.version.
type Feature struct {
	Name string
	// from lists the metadata.versions at which the default level becomes 1, 2 and so on. An entry is 0 if that
	// level is never the default. The list's length is the highest level.
	from []Version
	// needs is the minimum metadata.version for any level above 0.
	needs Version
}

// features lists the features in the order in which format writes them. Their defaults and dependencies are those
// that kafka-storage 4.4.0 prints for version-mapping and feature-dependencies.
var features = []Feature{
	{ELRFeature, []Version{26}, 23},
	{"group.version", []Version{22}, MinVersion},
	{"share.version", []Version{28, 31}, MinVersion},
	{"streams.version", []Version{29}, MinVersion},
	{"transaction.version", []Version{0, 24}, MinVersion},
}

// FeatureNames returns the names of all features except metadata.version and kraft.version, in the order in which
// format writes them.
func FeatureNames() (names []string) {
	for _, f := range features {
		names = append(names, f.Name)
	}
	return names
}

// FeatureOf returns the feature with a name, and whether it exists.
func FeatureOf(name string) (Feature, bool) {
	for _, f := range features {
		if f.Name == name {
			return f, true
		}
	}
	return Feature{}, false
}

// Max returns the highest level.
func (f Feature) Max() int16 { return int16(len(f.from)) }

// Default returns the level that format sets at a metadata.version.
func (f Feature) Default(v Version) int16 {
	for level := f.Max(); level > 0; level-- {
		if from := f.from[level-1]; from > 0 && v >= from {
			return level
		}
	}
	return 0
}

// Needs returns the minimum metadata.version for a level.
func (f Feature) Needs(level int16) Version {
	if level == 0 {
		return MinVersion
	}
	return f.needs
}
