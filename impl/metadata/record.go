package metadata

import (
	"fmt"
	"unicode/utf8"

	"github.com/quorate/quorate/kafka/records"
)

// These are the metadata record types that this package handles (MetadataRecordType).
const (
	TypeRegisterBroker        = 0
	TypeConfig                = 4
	TypeScramCredential       = 11
	TypeFeatureLevel          = 12
	TypeNoOp                  = 20
	TypeBeginTransaction      = 23
	TypeEndTransaction        = 24
	TypeAbortTransaction      = 25
	TypeRemoveScramCredential = 22
	TypeRegisterController    = 27
	TypeUnregisterController  = 29
	// TypeClusterID is the type of KIP-1262's ClusterIdRecord. Kafka has assigned none, so it is a private number.
	TypeClusterID = 10030
	// TypeLegacyClusterID is its type at [LegacyClusterIDVersion]. Kafka uses the number for another record.
	TypeLegacyClusterID = 30
)

// ErrRecord is wrapped by every error for bytes that are not a metadata record.
var ErrRecord = records.ErrRecord

// Record holds the fields of the metadata records that bootstrap needs. Package [records] decodes
// every type in full.
type Record struct {
	Type    uint64
	Version uint64
	// Config is set for a ConfigRecord.
	Config *ConfigRecord
	// Scram is set for a UserScramCredentialRecord.
	Scram *ScramCredential
	// Feature and Level are set for a FeatureLevelRecord.
	Feature string
	Level   int16
	// ClusterID is set for a ClusterIdRecord.
	ClusterID string
	// Text is the name of a BeginTransactionRecord or the reason of an AbortTransactionRecord,
	// if it has one.
	Text *string
	// Controller is set for a RegisterControllerRecord and an UnregisterControllerRecord.
	Controller int32
	body       int // bytes after the frame
}

// Decode reads a metadata record and keeps no part of b. For types and versions that [Record] has
// no fields for, it reads only the frame. Errors wrap ErrRecord.
func Decode(b []byte) (Record, error) {
	number, version, body, err := records.Frame(b)
	r := Record{Type: number, Version: uint64(version), body: len(body)}
	if err != nil || version > 0 {
		return r, err
	}
	var texts []*string
	switch r.Type {
	case TypeConfig:
		r.Config = new(ConfigRecord)
		err = records.DecodeBody(body, (*records.ConfigRecord)(r.Config), 0)
		texts = []*string{&r.Config.ResourceName, &r.Config.Name, r.Config.Value}
	case TypeScramCredential:
		var x records.UserScramCredentialRecord
		err = records.DecodeBody(body, &x, 0)
		r.Scram = &ScramCredential{x.Name, ScramMechanism(x.Mechanism), x.Salt, x.StoredKey, x.ServerKey, x.Iterations}
		texts = []*string{&x.Name}
	case TypeFeatureLevel:
		var x records.FeatureLevelRecord
		err = records.DecodeBody(body, &x, 0)
		r.Feature, r.Level, texts = x.Name, x.FeatureLevel, []*string{&x.Name}
	case TypeClusterID:
		var x records.ClusterIDRecord
		if err = records.DecodeBody(body, &x, 0); err == nil && x.ClusterID == "" {
			err = fmt.Errorf("%w: an empty cluster id", ErrRecord)
		}
		r.ClusterID, texts = x.ClusterID, []*string{&x.ClusterID}
	case TypeLegacyClusterID:
		r.ClusterID = legacyClusterID(b, body)
	case TypeBeginTransaction:
		var x records.BeginTransactionRecord
		err = records.DecodeBody(body, &x, 0)
		r.Text, texts = x.Name, []*string{x.Name}
	case TypeAbortTransaction:
		var x records.AbortTransactionRecord
		err = records.DecodeBody(body, &x, 0)
		r.Text, texts = x.Reason, []*string{x.Reason}
	case TypeEndTransaction:
		err = records.DecodeBody(body, new(records.EndTransactionRecord), 0)
	case TypeRegisterController:
		var x records.RegisterControllerRecord
		if err = records.DecodeBody(body, &x, 0); len(body) >= 4 {
			err = nil // Only the id is needed here. ControllerFeatures validates the rest.
		}
		r.Controller = x.ControllerID
	case TypeUnregisterController:
		var x records.UnregisterControllerRecord
		err = records.DecodeBody(body, &x, 0)
		r.Controller = x.ControllerID
	}
	for _, s := range texts {
		if err == nil && s != nil && !utf8.ValidString(*s) {
			err = fmt.Errorf("%w: text that is not UTF-8", ErrRecord)
		}
	}
	return r, err
}

// String returns the record in the form of [Format]. If Record lacks some of the record's fields,
// it gives the size instead.
func (r Record) String() string {
	var full records.Record
	switch {
	case r.Config != nil:
		full = (*records.ConfigRecord)(r.Config)
	case r.Scram != nil:
		full = r.Scram.record()
	case r.Version > 0:
	case r.ClusterID != "":
		full = &records.ClusterIDRecord{ClusterID: r.ClusterID}
	case r.Type == TypeFeatureLevel:
		full = &records.FeatureLevelRecord{Name: r.Feature, FeatureLevel: r.Level}
	case r.Type == TypeBeginTransaction:
		full = &records.BeginTransactionRecord{Name: r.Text}
	case r.Type == TypeAbortTransaction:
		full = &records.AbortTransactionRecord{Reason: r.Text}
	case r.Type == TypeEndTransaction:
		full = &records.EndTransactionRecord{}
	}
	if full == nil {
		return fmt.Sprintf(`{%s,"bytes":%d}`, r.head(), r.body)
	}
	return fmt.Sprintf(`{%s,"data":%s}`, r.head(), data(full, 0))
}
