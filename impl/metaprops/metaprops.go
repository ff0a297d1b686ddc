// Package metaprops reads and writes meta.properties, the file that records the node and cluster to which a
// directory belongs.
//
// Read [Properties], [Load], [Set.Check] and [Set.Decide] first. A node has one file in each of its log
// directories. [Load] reads them all, Check rejects the files of another node or cluster, Decide determines how the
// node starts, and [Write] replaces one file atomically.
//
// The package reads versions 0, 1 and 2, and writes versions 1 and 2. Versions 0 and 1 are Kafka's MetaProperties;
// version 2, from KIP-1262, may lack the cluster id. The package does not lock directories: the caller that starts
// or formats a node must do that.
package metaprops

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"path"
	"strconv"
	"strings"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/properties"
)

// FileName is the name of the file in a log directory.
const FileName = "meta.properties"

// NoNode means that a file of version 0 has no node id.
const NoNode int32 = -1

// DirectoryID is the id of a directory. The zero value means no id.
type DirectoryID [16]byte

// String returns the id in unpadded base64url, as Kafka writes it. It returns "" for the zero value.
func (d DirectoryID) String() string {
	if d == (DirectoryID{}) {
		return ""
	}
	return base64.RawURLEncoding.EncodeToString(d[:])
}

// ParseDirectoryID is the inverse of String for ids that a directory may have.
func ParseDirectoryID(s string) (DirectoryID, error) {
	b, err := base64.RawURLEncoding.Strict().DecodeString(s)
	if err != nil || len(b) != len(DirectoryID{}) {
		return DirectoryID{}, fmt.Errorf("%.40q is not 16 bytes in base64url", s)
	}
	if id := DirectoryID(b); !id.reserved() {
		return id, nil
	}
	return DirectoryID{}, fmt.Errorf("%q is %w", s, ErrReserved)
}

// ErrReserved is wrapped by the error for a reserved directory id.
var ErrReserved = errors.New("reserved")

// reserved reports whether the id is one of the first hundred, which Kafka reserves (DirectoryId.reserved).
func (d DirectoryID) reserved() bool {
	return binary.BigEndian.Uint64(d[:]) == 0 && binary.BigEndian.Uint64(d[8:]) < 100
}

// NewDirectoryID returns a random id (a version 4 UUID). The id is not reserved, and its text does not start with a
// dash, which a command line would mistake for a flag (Uuid.randomUuid). Cluster ids are generated the same way.
func NewDirectoryID() DirectoryID {
	for {
		var id DirectoryID
		rand.Read(id[:]) // never fails
		id[6] = id[6]&0x0f | 0x40
		id[8] = id[8]&0x3f | 0x80
		if !id.reserved() && id.String()[0] != '-' {
			return id
		}
	}
}

// Properties is the content of a meta.properties file.
type Properties struct {
	// Version is 0, 1 or 2.
	Version int
	// ClusterID can be any text. It is empty if unknown, which versions 0 and 2 allow.
	ClusterID string
	// NodeID is node.id, or broker.id in version 0. It is NoNode if a version 0 file has no id.
	NodeID int32
	// Directory is directory.id.
	Directory DirectoryID
	// Other holds the entries that this package does not interpret. Encode preserves them.
	Other []properties.Entry
}

// These are the keys of the file. Version 0 has broker.id instead of node.id.
const (
	keyVersion   = "version"
	keyCluster   = "cluster.id"
	keyNode      = "node.id"
	keyBroker    = "broker.id"
	keyDirectory = "directory.id"
)

// Decode parses the content of a file.
func Decode(content []byte) (Properties, error) {
	entries, err := properties.Parse(content)
	if err != nil {
		return Properties{}, err
	}
	values := map[string]string{}
	for _, e := range entries {
		values[e.Key] = strings.TrimSpace(e.Value)
	}
	p := Properties{NodeID: NoNode}
	if v, ok := values[keyVersion]; ok {
		if p.Version, err = strconv.Atoi(v); err != nil || p.Version < 0 || p.Version > 2 {
			return Properties{}, fmt.Errorf("version %.80q is not 0, 1 or 2", v)
		}
	}
	key := keyNode
	if p.Version == 0 {
		key = keyBroker
	}
	if v, ok := values[key]; ok {
		n, err := strconv.ParseInt(v, 10, 32)
		if err != nil || n < 0 {
			return Properties{}, fmt.Errorf("%s %.20q is not from 0 to %d", key, v, math.MaxInt32)
		}
		p.NodeID = int32(n)
	} else if p.Version > 0 {
		return Properties{}, fmt.Errorf("%s is missing", key)
	}
	p.ClusterID = values[keyCluster]
	if p.ClusterID == "" {
		if _, stated := values[keyCluster]; stated || p.Version == 1 {
			return Properties{}, fmt.Errorf("%s is missing or empty", keyCluster)
		}
	}
	if v, ok := values[keyDirectory]; ok {
		if p.Directory, err = ParseDirectoryID(v); err != nil {
			return Properties{}, fmt.Errorf("%s %w", keyDirectory, err)
		}
	}
	seen := map[string]bool{keyVersion: true, key: true, keyCluster: true, keyDirectory: true}
	for _, e := range entries {
		if !seen[e.Key] {
			seen[e.Key] = true
			p.Other = append(p.Other, properties.Entry{Key: e.Key, Value: values[e.Key]})
		}
	}
	return p, nil
}

// Encode returns the content of a file. It sorts the keys, so equal properties produce equal bytes.
func (p Properties) Encode() []byte {
	entries := append([]properties.Entry{{Key: keyVersion, Value: strconv.Itoa(p.Version)}}, p.Other...)
	if p.ClusterID != "" {
		entries = append(entries, properties.Entry{Key: keyCluster, Value: p.ClusterID})
	}
	if p.NodeID != NoNode {
		key := keyNode
		if p.Version == 0 {
			key = keyBroker
		}
		entries = append(entries, properties.Entry{Key: key, Value: strconv.Itoa(int(p.NodeID))})
	}
	if p.Directory != (DirectoryID{}) {
		entries = append(entries, properties.Entry{Key: keyDirectory, Value: p.Directory.String()})
	}
	return properties.Append(nil, entries)
}

// Read reads a directory's meta.properties. The error wraps [fs.ErrNotExist] if the file is missing.
func Read(fsys fs.FS, dir string) (Properties, error) {
	name := path.Join(dir, FileName)
	b, err := fs.ReadFile(fsys, name)
	if err != nil {
		return Properties{}, err
	}
	p, err := Decode(b)
	if err == nil && p.NodeID == NoNode && p.ClusterID != "" && !bytes.Contains(b, []byte(keyVersion)) {
		err = checkNotCut(fsys, dir, b)
	}
	if err != nil {
		return Properties{}, fmt.Errorf("%s: %w", name, err)
	}
	return p, nil
}

// Write durably replaces the file of a directory, which must exist. A crash leaves
// the old file or the new one.
func Write(fsys fs.FS, dir string, p Properties) error {
	content := p.Encode()
	if _, err := Decode(content); err != nil { // never write a file that could not be read back
		return fmt.Errorf("%s: %w", path.Join(dir, FileName), err)
	}
	return fs.WriteFile(fsys, path.Join(dir, FileName), content)
}

// Dir is a log directory with the content of its meta.properties.
type Dir struct {
	Path string
	Properties
	// Formatted is set if the file exists. Otherwise Properties is the zero value.
	Formatted bool
	// Err is the error from reading the file.
	Err error
}

// Set is the log directories of a node.
type Set struct {
	Dirs []Dir
}

// Load reads the meta.properties of the directories. A directory that is missing or has no such file is
// unformatted. A directory whose file cannot be read is included in the set with its Err, and Load returns all such
// errors.
func Load(fsys fs.FS, dirs []string) (Set, error) {
	var s Set
	var errs []error
	for _, dir := range dirs {
		d := Dir{Path: dir, NodeID: NoNode}
		switch p, err := Read(fsys, dir); {
		case err == nil:
			d.Properties, d.Formatted = p, true
		case !errors.Is(err, fs.ErrNotExist):
			d.Err = err
			errs = append(errs, err)
		}
		s.Dirs = append(s.Dirs, d)
	}
	return s, errors.Join(errs...)
}

// Check returns an error unless all directories belong to this node and to one cluster, which must be the given
// cluster if that is not empty. It also rejects two directories with the same id, since one must be a copy
// (MetaPropertiesEnsemble.verify). The error names the file and both conflicting values.
func (s Set) Check(node int32, cluster string) error {
	var errs []error
	from := "the configuration"
	for i, d := range s.Dirs {
		name := path.Join(d.Path, FileName)
		if !d.Formatted {
			continue
		}
		if d.NodeID != NoNode && d.NodeID != node {
			errs = append(errs, fmt.Errorf("%s is of node %d, and the configuration has node.id %d", name, d.NodeID, node))
		}
		switch {
		case d.ClusterID == "":
		case cluster == "":
			cluster, from = d.ClusterID, name
		case d.ClusterID != cluster:
			errs = append(errs, fmt.Errorf("%s is of cluster %q, and %s of cluster %q", name, d.ClusterID, from, cluster))
		}
		for _, other := range s.Dirs[:i] {
			if d.Directory != (DirectoryID{}) && d.Directory == other.Directory {
				errs = append(errs, fmt.Errorf("%s and %s have the same directory.id %s: one is a copy",
					path.Join(other.Path, FileName), name, d.Directory))
			}
		}
	}
	return errors.Join(errs...)
}

// ClusterID returns the cluster id in the directories, or "" if none has one.
func (s Set) ClusterID() string {
	for _, d := range s.Dirs {
		if d.ClusterID != "" {
			return d.ClusterID
		}
	}
	return ""
}
