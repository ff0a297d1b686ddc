// Package state is a schema registry's database: an SQLite file with the journal's operations applied. Only
// [DB.Apply] changes it, as a pure function of the file and the record, with no clock, randomness or hidden state.
// So all instances that applied the same records have the same rows, and any copy of the file records its own
// position.
package state

import (
	"encoding/json"
	"errors"
	"fmt"
)

// Vocabulary is the highest version of operations that this binary knows. Version 2 added rules and metadata,
// explicit ids, modes, and settings other than the level. Version 3 added [Op.PastDeleted], and version 4
// [OpSkipIDs].
const Vocabulary = 4

// The operations.
const (
	OpRegister      = "register"
	OpDeleteVersion = "delete-version"
	OpDeleteSubject = "delete-subject"
	OpSetConfig     = "set-config"
	OpDeleteConfig  = "delete-config"
	OpSetMode       = "set-mode"
	OpDeleteMode    = "delete-mode"
	// OpSkipIDs keeps new schemas from getting the ids of lost ones, which may still be imported.
	OpSkipIDs = "skip-ids"
)

// Op is a journal record. It is self-contained, so that applying it is deterministic: anything generated or looked
// up is resolved before the append.
type Op struct {
	// Vocabulary is the minimum vocabulary version needed to apply this operation.
	Vocabulary int    `json:"v"`
	Type       string `json:"type"`
	// Request identifies the waiting writer, and has no other effect.
	Request string `json:"req,omitempty"`
	Subject string `json:"subject,omitempty"`
	// Of OpRegister.
	SchemaType string      `json:"schemaType,omitempty"`
	Schema     string      `json:"schema,omitempty"`
	References []Reference `json:"references,omitempty"`
	// Metadata and RuleSet are JSON, "" if there is none.
	Metadata string `json:"metadata,omitempty"`
	RuleSet  string `json:"ruleSet,omitempty"`
	// ID and Version are the schema's id and optional version in another registry. They need a subject in import
	// mode. 0 means the next one.
	ID int `json:"id,omitempty"`
	// Checked is the subject's latest live version when the schema's compatibility was checked, and Level the level
	// that was used. If either has changed, the operation is refused and may be retried. An empty Level means no
	// check.
	Checked int    `json:"checked,omitempty"`
	Level   string `json:"level,omitempty"` // also used by OpSetConfig
	// Settings are changed by OpSetConfig, and "" removes one. With them, Level may be "" to keep the level.
	Settings map[string]string `json:"settings,omitempty"`
	// Mode is the mode for OpSetMode. Force sets it even if schemas exist.
	Mode  string `json:"mode,omitempty"`
	Force bool   `json:"force,omitempty"`
	// Version is the version to delete; 0 means the latest.
	Version   int  `json:"version,omitempty"`
	Permanent bool `json:"permanent,omitempty"`
	// PastDeleted allows a soft deletion although deleted schemas refer to its target.
	PastDeleted bool `json:"pastDeleted,omitempty"`
	// NextID is the least id that OpSkipIDs leaves for new schemas.
	NextID int `json:"nextId,omitempty"`

	// These fields are derived when an OpRegister is decoded: the stored references, metadata and rules, any error
	// in them, and the schema's hash.
	extras    string
	extrasErr error
	sum       []byte
}

// Reference is one schema's reference to another.
type Reference struct {
	Name    string `json:"name"`
	Subject string `json:"subject"`
	Version int    `json:"version"`
}

// ErrUnknownOp means that this binary cannot apply a record. Skipping it would make the database and its images
// differ from those of newer binaries.
var ErrUnknownOp = errors.New("operation is not known to this version")

// Encode encodes an operation in the oldest vocabulary that has it, so that older binaries work for as long as
// possible.
func (o *Op) Encode() ([]byte, error) {
	o.Vocabulary = 1
	if o.Metadata != "" || o.RuleSet != "" || o.ID != 0 || len(o.Settings) > 0 || o.Type == OpSetMode || o.Type == OpDeleteMode {
		o.Vocabulary = 2
	}
	if o.PastDeleted {
		o.Vocabulary = 3
	}
	if o.Type == OpSkipIDs {
		o.Vocabulary = 4
	}
	return json.Marshal(o)
}

// DecodeOp is the inverse of [Op.Encode]. It returns ErrUnknownOp for a record that this binary cannot apply.
func DecodeOp(record []byte) (*Op, error) {
	var o Op
	if err := json.Unmarshal(record, &o); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnknownOp, err)
	}
	if o.Vocabulary < 1 || o.Vocabulary > Vocabulary {
		return nil, fmt.Errorf("%w: %q needs vocabulary %d, but this binary supports %d", ErrUnknownOp, o.Type, o.Vocabulary, Vocabulary)
	}
	switch o.Type {
	case OpRegister:
		o.extras, o.extrasErr = encodeExtras(o.References, o.Metadata, o.RuleSet)
		o.sum = hashOf(o.SchemaType, o.Schema, o.extras)
		return &o, nil
	case OpDeleteVersion, OpDeleteSubject, OpSetConfig, OpDeleteConfig:
		return &o, nil
	case OpSetMode, OpDeleteMode:
		if o.Vocabulary >= 2 {
			return &o, nil
		}
	case OpSkipIDs:
		if o.Vocabulary >= 4 {
			return &o, nil
		}
	}
	return nil, fmt.Errorf("%w: %q", ErrUnknownOp, o.Type)
}

// Result is the result of an operation, which is the same on every instance.
type Result struct {
	// Refused is why nothing was changed, or nil on success.
	Refused  *Refusal
	ID       int
	Version  int
	Versions []int
	// Level is the level or mode that was set, or the one that was deleted.
	Level string
}

// Refusal is an API error that every instance returns for the same operation.
type Refusal struct {
	// Code is the API's error code: an HTTP status and two more digits.
	Code    int
	Message string
}

// Error implements error.
func (r *Refusal) Error() string { return r.Message }

func refuse(code int, format string, args ...any) *Refusal {
	return &Refusal{Code: code, Message: fmt.Sprintf(format, args...)}
}

// The refusals, with the codes that clients know.
func errSubjectNotFound(subject string) *Refusal {
	return refuse(40401, "Subject '%s' not found.", subject)
}
func errVersionNotFound(version int) *Refusal {
	return refuse(40402, "Version %d not found.", version)
}
func errSchemaNotFound(id int) *Refusal { return refuse(40403, "Schema %d not found", id) }
func errSubjectSoftDeleted(subject string) *Refusal {
	return refuse(40404, "Subject '%s' was soft deleted. Set permanent=true to delete permanently", subject)
}
func errSubjectNotSoftDeleted(subject string) *Refusal {
	return refuse(40405, "Subject '%s' was not deleted first before being permanently deleted", subject)
}
func errVersionSoftDeleted(subject string, version int) *Refusal {
	return refuse(40406, "Subject '%s' Version %d was soft deleted. Set permanent=true to delete permanently", subject, version)
}
func errVersionNotSoftDeleted(subject string, version int) *Refusal {
	return refuse(40407, "Subject '%s' Version %d was not deleted first before being permanently deleted", subject, version)
}
func errNoConfig(subject string) *Refusal {
	return refuse(40408, "Subject '%s' does not have subject-level compatibility configured", subject)
}
func errNoMode(subject string) *Refusal {
	return refuse(40409, "Subject '%s' does not have subject-level mode configured", subject)
}
func errNotPermitted(format string, args ...any) *Refusal { return refuse(42205, format, args...) }
func errReferenced(subject string, version int) *Refusal {
	return refuse(CodeReferenced, "One or more references exist to the schema {subject=%s,version=%d}.", subject, version)
}
func errBadReference(r Reference) *Refusal {
	return refuse(42201, "Invalid schema: no schema reference found for subject \"%s\" and version %d", r.Subject, r.Version)
}

// Levels lists the API's compatibility levels.
var Levels = []string{"NONE", "BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE"}

// DefaultLevel applies where no level is set.
const DefaultLevel = "BACKWARD"

// CodeChanged means that the versions changed after a registration was checked. The caller must check again.
const CodeChanged = 40999

// CodeReferenced means that other schemas refer to the target of a deletion.
const CodeReferenced = 42206
