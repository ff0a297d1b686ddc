// Package checkpoint lets a store that is fed by a journal start from an image of itself, instead of replaying the
// whole journal. Each attempt writes an object under a unique name, and one record in the list of checkpoints
// publishes it. Readers verify everything that the list claims. So correctness needs no lock, which would only save
// work.
//
// All decisions are pure functions, in [Rules].
package checkpoint

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"
)

// FormatVersion is the version of the [Commit] format.
const FormatVersion = 1

// Commit is the record that publishes a checkpoint. A copy is stored beside the image, so that a lost list can be
// rebuilt.
type Commit struct {
	FormatVersion int `json:"formatVersion"`
	// ID identifies the attempt, and Instance one start of a process.
	ID       string `json:"checkpointId"`
	Instance string `json:"instanceId"`
	Attempt  int    `json:"attempt"`
	// Journal, Offset and Epoch identify the last record in the image. The offset alone does not, since a journal
	// may be recreated, or lose its tail and grow again.
	Journal string `json:"journalId"`
	Offset  int64  `json:"offset"`
	Epoch   int32  `json:"leaderEpoch"`
	// Key, Size and SHA256 describe the stored object, which is compressed by Codec.
	Key    string `json:"objectKey"`
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"`
	Codec  string `json:"codec"`
	// Schema is the version of the image's table layout. Vocabulary is the highest version of any operation in the
	// image.
	Schema     int    `json:"dbSchemaVersion"`
	Vocabulary int    `json:"opVocabularyVersion"`
	App        string `json:"appVersion"`
	// State is the digest of the rows, if one was requested.
	State string `json:"stateDigest,omitempty"`
	Rows  int64  `json:"rows"`
	Raw   int64  `json:"rawBytes"`
	// Time is the commit time on the committer's clock, in milliseconds since 1970. It is not used to order
	// checkpoints.
	Time int64 `json:"timestamp"`
	// These are the durations of the stages. Rested is the part spent pausing for other work ([Manager.Share]).
	Capture, Verify, Upload, Rested time.Duration
}

// Encode returns the commit as a journal record.
func (c *Commit) Encode() ([]byte, error) {
	c.FormatVersion = FormatVersion
	return json.Marshal(c)
}

// ErrFormat means that a record is not a commit, or has a format that this version does not know.
var ErrFormat = errors.New("not a checkpoint of a known format")

// Decode is the inverse of [Commit.Encode]. It returns ErrFormat for an invalid record.
func Decode(record []byte) (Commit, error) {
	var c Commit
	if err := json.Unmarshal(record, &c); err != nil {
		return Commit{}, fmt.Errorf("%w: %w", ErrFormat, err)
	}
	switch {
	case c.FormatVersion != FormatVersion:
		return Commit{}, fmt.Errorf("%w: version %d", ErrFormat, c.FormatVersion)
	case c.ID == "", c.Journal == "", c.Offset < 0, c.Size <= 0, len(c.SHA256) != 64, c.Key == "":
		return Commit{}, fmt.Errorf("%w: a field is missing or out of range", ErrFormat)
	}
	return c, nil
}

// Prefix returns the common prefix of the keys of a journal's images.
func Prefix(journal string) string { return "images/" + safe(journal) + "/" }

// KeyOf returns the key of an attempt's image. Keys sort by offset.
func KeyOf(journal string, offset int64, id string) string {
	return fmt.Sprintf("%s%020d-%s%s", Prefix(journal), offset, id, imageSuffix)
}

const (
	imageSuffix = ".db.zst"
	// manifestSuffix ends the key of the commit that is stored beside an image.
	manifestSuffix = ".json"
)

// ManifestOf returns the key of the commit beside an image.
func ManifestOf(key string) string { return strings.TrimSuffix(key, imageSuffix) + manifestSuffix }

// OffsetOfKey returns the offset in the key of an image or its commit. ok is false for other keys.
func OffsetOfKey(key string) (offset int64, ok bool) {
	name := key[strings.LastIndexByte(key, '/')+1:]
	if len(name) < 21 || name[20] != '-' {
		return 0, false
	}
	_, err := fmt.Sscanf(name[:20], "%d", &offset)
	return offset, err == nil && offset >= 0
}

// safe replaces the characters that a key must not contain.
func safe(name string) string {
	return strings.Map(func(r rune) rune {
		if 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9' || r == '-' || r == '_' {
			return r
		}
		return '_'
	}, name)
}
