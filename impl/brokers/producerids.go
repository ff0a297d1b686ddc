package brokers

import (
	"math"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/kafka/records"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// idBlock is the number of producer ids in one allocation (ProducerIdsBlock.PRODUCER_ID_BLOCK_SIZE).
const idBlock = 1000

// AllocateProducerIDs handles AllocateProducerIds (ProducerIdControlManager.generateNextProducerId). No id is
// allocated twice.
func AllocateProducerIDs(m *image.Image, q *kmsg.AllocateProducerIDsRequest, _ *Env) ([][]byte, *kmsg.AllocateProducerIDsResponse) {
	resp := q.ResponseKind().(*kmsg.AllocateProducerIDsResponse)
	if stale(m, q.BrokerID, q.BrokerEpoch) {
		resp.ErrorCode = kerr.StaleBrokerEpoch.Code
		return nil, resp
	}
	if last := m.ProducerIDs(); last != nil {
		resp.ProducerIDStart = last.NextProducerID
	}
	if resp.ProducerIDStart > math.MaxInt64-idBlock {
		resp.ErrorCode = kerr.UnknownServerError.Code // the producer ids are exhausted
		return nil, resp
	}
	resp.ProducerIDLen = idBlock
	r := &records.ProducerIdsRecord{BrokerID: q.BrokerID, BrokerEpoch: q.BrokerEpoch, NextProducerID: resp.ProducerIDStart + idBlock}
	return [][]byte{image.Encode(r, m.Version())}, resp
}

// stale reports whether a broker epoch differs from the registered one (ClusterControlManager.checkBrokerEpoch).
func stale(m *image.Image, id int32, epoch int64) bool {
	b := m.Brokers[id]
	return b == nil || b.BrokerEpoch != epoch
}
