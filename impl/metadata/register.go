package metadata

import (
	"fmt"

	"github.com/quorate/quorate/kafka/records"
)

// ControllerFeatures returns the lowest and highest level of each feature that a framed
// RegisterControllerRecord of version 0 supports. Errors wrap ErrRecord.
func ControllerFeatures(record []byte) (map[string][2]int16, error) {
	var r records.RegisterControllerRecord
	if err := decodeAs(record, &r, 0); err != nil {
		return nil, err
	}
	all := map[string][2]int16{}
	for _, f := range r.Features {
		all[f.Name] = [2]int16{f.MinSupportedVersion, f.MaxSupportedVersion}
	}
	return all, nil
}

// BrokerFeatures returns the broker id of a framed RegisterBrokerRecord of version 0 to 4, and the
// lowest and highest level of each feature that it supports. Errors wrap ErrRecord.
func BrokerFeatures(record []byte) (id int32, all map[string][2]int16, err error) {
	var r records.RegisterBrokerRecord
	if err := decodeAs(record, &r, 4); err != nil {
		return 0, nil, err
	}
	all = map[string][2]int16{}
	for _, f := range r.Features {
		all[f.Name] = [2]int16{f.MinSupportedVersion, f.MaxSupportedVersion}
	}
	return r.BrokerID, all, nil
}

func decodeAs(record []byte, r records.Record, newest int16) error {
	_, version, body, err := records.Frame(record)
	if err != nil {
		return err
	}
	if version > newest {
		return fmt.Errorf("%w: version %d of %s, but the newest known is %d", ErrRecord, version, records.Name(r), newest)
	}
	return records.DecodeBody(body, r, version)
}
