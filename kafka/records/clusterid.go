package records

// clusterIDType is far above the types of Kafka, which counts from 0.
const clusterIDType = 10030

// ClusterIDRecord is the record that KIP-1262 proposes. No Kafka release has a schema for it, so
// [Decode] reports it as unknown; read it with [DecodeBody].
type ClusterIDRecord struct {
	ClusterID string `json:"clusterId"`
}

// Type implements [Record].
func (*ClusterIDRecord) Type() uint64 { return clusterIDType }

func (r *ClusterIDRecord) read(d *decoder, _ int16) {
	r.ClusterID = d.string()
	for n := d.uvarint(); n > 0 && d.err == nil; n-- {
		tag, rest := d.tag()
		d.skip(tag)
		d.end(rest)
	}
}

func (r *ClusterIDRecord) append(b []byte, _ int16) []byte {
	return append(appendString(b, r.ClusterID), 0)
}

func (r ClusterIDRecord) json(o *object, v int16) { o.field("clusterId", r.ClusterID, v) }
