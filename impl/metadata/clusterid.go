package metadata

import (
	"bytes"
	"unicode/utf8"

	"github.com/quorate/quorate/kafka/records"
)

// ClusterIDSupport is a feature that a node lists in its registration if it supports [ClusterIDVersion]. A range of
// metadata.version up to that level would include Kafka's future levels. The feature is never finalized.
const ClusterIDSupport = "quorate.cluster.id"

// StoresClusterID reports whether a log of this version has a ClusterIdRecord.
func (v Version) StoresClusterID() bool { return v == ClusterIDVersion || v == LegacyClusterIDVersion }

// AppendClusterID appends a ClusterIdRecord of the type that all nodes of a cluster with this version can read.
func (v Version) AppendClusterID(dst []byte, id string) []byte {
	if v != LegacyClusterIDVersion {
		return AppendClusterID(dst, id)
	}
	_, _, body, _ := records.Frame(AppendClusterID(nil, id))
	return append(AppendFrame(dst, TypeLegacyClusterID, 0), body...)
}

// legacyClusterID returns the id in a record of the legacy type, or "" unless it has exactly the bytes that kraftd
// would write.
func legacyClusterID(record, body []byte) string {
	var r records.ClusterIDRecord
	if records.DecodeBody(body, &r, 0) != nil || !utf8.ValidString(r.ClusterID) {
		return ""
	}
	if !bytes.Equal(record, LegacyClusterIDVersion.AppendClusterID(nil, r.ClusterID)) {
		return ""
	}
	return r.ClusterID
}

// ClusterIDAt returns the id that a record sets in a log of a version, or "". The legacy type is Kafka's at all other
// versions.
func (r Record) ClusterIDAt(v Version) string {
	if r.Type == TypeLegacyClusterID && v != LegacyClusterIDVersion {
		return ""
	}
	return r.ClusterID
}
