package clusterid

// This file has the rules by which a leader writes a cluster id. Its actions are those of the abstract log in package system, and
// those of a controller in package composed.

// upgradeID returns the id that an upgrade of a cluster writes.
//
//spec:rule
func upgradeID(cluster int) ID { return IDOf(cluster) }

// upgradeAtomic puts that id in the same batch as the metadata.version.
//
//spec:rule
const upgradeAtomic = true

// writesOldID makes a bootstrap include an id even if its metadata.version does not support ids.
//
//spec:rule
const writesOldID = false

// rewrites returns the id that a leader writes although the log already has one, or NoID to write none.
//
//spec:rule
func rewrites(k *Cluster, own ID) ID { return NoID }

// drawsEarly makes a leader use an id that it has drawn before that is committed (R2).
//
//spec:rule
const drawsEarly = false

// snapshotID returns the id to store in a snapshot.
//
//spec:rule
func snapshotID(m Image) ID { return m.ID }
