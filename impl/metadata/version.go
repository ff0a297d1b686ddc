package metadata

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Version is a level of the feature metadata.version, which determines the records that a log may have
// (MetadataVersion).
type Version int16

// These are the names of features.
const (
	VersionFeature      = "metadata.version"
	KRaftVersionFeature = "kraft.version"
)

// These are the metadata.version levels that the code refers to.
const (
	MinVersion           Version = 7  // 3.3-IV3, the lowest that Kafka 4 supports
	ScramVersion         Version = 11 // 3.5-IV2: credentials may be written by format
	RegistersControllers Version = 15 // 3.7-IV0: RegisterControllerRecord
	TransactionVersion   Version = 13 // 3.6-IV1: BeginTransactionRecord and the others
	// CordonsDirectories lets a broker close some of its directories to new partitions.
	CordonsDirectories Version = 30 // 4.3-IV0
	// UnregistersControllers is the first level with UnregisterControllerRecord.
	UnregistersControllers Version = 33 // 4.4-IV2
	// LatestProduction is the default level for formatting.
	LatestProduction Version = 33 // 4.4-IV2
	// LatestTesting is the default level for formatting if unstable versions are enabled.
	LatestTesting Version = 34 // 4.5-IV0
	// ClusterIDVersion is 4.5-IV0 with a ClusterIdRecord (KIP-1262). Kafka has assigned no level, so it is a private
	// number.
	ClusterIDVersion Version = 10034
	// LegacyClusterIDVersion meant the same in earlier releases. Kafka uses the level for something else, so only
	// existing clusters have it.
	LegacyClusterIDVersion Version = 35 // 4.5-IV1
	// MaxVersion is the last of the consecutive levels.
	MaxVersion = LegacyClusterIDVersion
)

// release is the series of versions of one Kafka release: 4.0-IV0, 4.0-IV1, …
type release struct {
	name  string
	first Version
	// production is the level that the bare release name means, or 0 if none is ready for production.
	production Version
}

// releases lists the releases that Kafka 4.4 knows, and the next one.
var releases = []release{
	{"3.3", 7, 7}, {"3.4", 8, 8}, {"3.5", 9, 11}, {"3.6", 12, 14}, {"3.7", 15, 19}, {"3.8", 20, 20}, {"3.9", 21, 21},
	{"4.0", 22, 25}, {"4.1", 26, 27}, {"4.2", 28, 29}, {"4.3", 30, 30}, {"4.4", 31, 33}, {"4.5", 34, 0},
}

// String returns the name of a version, such as 4.4-IV2.
func (v Version) String() string {
	if v == ClusterIDVersion {
		return "4.5-IV0-quorate"
	}
	for i, r := range releases {
		last := MaxVersion
		if i+1 < len(releases) {
			last = releases[i+1].first - 1
		}
		if v < r.first || v > last {
			continue
		}
		number := v - r.first
		if r.name == "3.3" {
			number += 3 // Kafka 4 supports this release only from IV3
		}
		return fmt.Sprintf("%s-IV%d", r.name, number)
	}
	return fmt.Sprintf("level %d", int16(v))
}

// Known reports whether the version exists.
func (v Version) Known() bool { return v >= MinVersion && v <= MaxVersion || v == ClusterIDVersion }

// changed lists the versions that introduced records which earlier versions cannot read
// (MetadataVersion.didMetadataChange).
var changed = []Version{7, 8, 11, 13, 14, 15, 17, 23, 30, 32, 33, LegacyClusterIDVersion}

// Loses reports whether a downgrade may lose metadata.
func (v Version) Loses(to Version) bool {
	return slices.ContainsFunc(changed, func(c Version) bool { return to < c && c <= v })
}

// ParseVersion parses a name such as 4.4-IV2. A release such as 4.4 or 4.4.1 means its production version
// (MetadataVersion.fromVersionString). The name of [LegacyClusterIDVersion] is refused, since it is Kafka's.
func ParseVersion(name string) (Version, error) {
	if name == ClusterIDVersion.String() {
		return ClusterIDVersion, nil
	}
	for v := MinVersion; v <= LatestTesting; v++ {
		if v.String() == name {
			return v, nil
		}
	}
	for _, r := range releases {
		patch, ok := strings.CutPrefix(name, r.name+".")
		if _, err := strconv.ParseUint(patch, 10, 16); (name == r.name || ok && err == nil) && r.production > 0 {
			return r.production, nil
		}
	}
	var known []string
	for v := MinVersion; v <= LatestTesting; v++ {
		known = append(known, v.String())
	}
	known = append(known, ClusterIDVersion.String())
	return 0, fmt.Errorf("%q is not a %s: want one of %s; a later release of Kafka needs a newer kraftd",
		name, VersionFeature, strings.Join(known, ", "))
}
