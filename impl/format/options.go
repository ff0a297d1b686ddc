package format

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
)

// Options configure formatting.
type Options struct {
	// Node is node.id.
	Node int32
	// Controller is set if process.roles includes controller.
	Controller bool
	// StaticVoters is set if controller.quorum.voters is set.
	StaticVoters bool
	// Dirs are the log directories, starting with the metadata log's.
	Dirs []string
	// ClusterID is --cluster-id.
	ClusterID string
	// MayLackID allows an empty ClusterID, which the first leader then generates (the second revision of KIP-1262).
	MayLackID bool
	// Standalone is --standalone: the endpoint of this node, which becomes the only voter of a dynamic quorum. It
	// may be nil.
	Standalone *log.VoterEndpoint
	// Initial is --initial-controllers: the voters of a dynamic quorum.
	Initial []log.Voter
	// NoInitial is --no-initial-controllers.
	NoInitial bool
	// IgnoreFormatted is --ignore-formatted.
	IgnoreFormatted bool
	// Release is --release-version, such as 4.4-IV2. Empty means the latest production release.
	Release string
	// Features holds the levels set with --feature.
	Features map[string]int16
	// Credentials holds the credentials added with --add-scram.
	Credentials []metadata.ScramCredential
	// Unstable is unstable.feature.versions.enable.
	Unstable bool
	// Timestamp is the time of the written records, in milliseconds since 1970.
	Timestamp int64
	// NewID generates directory ids.
	NewID func() metaprops.DirectoryID
}

// Plan describes the files to write. [New] returns one.
type Plan struct {
	o       Options
	version metadata.Version
	voters  []log.Voter
	kraft   int16
	records [][]byte
}

// Version returns the cluster's initial metadata.version.
func (p *Plan) Version() metadata.Version { return p.version }

// MaxBootstrapBytes is the largest size of a bootstrap's records, which is the largest batch that Kafka's
// controller appends (KafkaRaftClient.MAX_BATCH_SIZE_BYTES).
const MaxBootstrapBytes = 8 << 20

// maxAtomic is the maximum number of records that a controller writes at once
// (QuorumController.MAX_RECORDS_PER_USER_OP). Without transactions, the whole bootstrap must fit.
const maxAtomic = 10000

// New validates the options and returns a plan. It applies the rules of kafka-storage format that need no disk
// access.
func New(o Options) (*Plan, error) {
	p := &Plan{o: o}
	for _, rule := range []func() error{p.quorum, p.versions, p.credentials, p.clusterID, p.bootstrap} {
		if err := rule(); err != nil {
			return nil, err
		}
	}
	return p, nil
}

// quorum validates the options that set the initial voters.
func (p *Plan) quorum() error {
	o := &p.o
	given := 0
	for _, is := range []bool{o.Standalone != nil, o.Initial != nil, o.NoInitial} {
		if is {
			given++
		}
	}
	switch {
	case given > 1:
		return errors.New("-standalone, -initial-controllers and -no-initial-controllers are mutually exclusive")
	case o.Standalone != nil && !o.Controller:
		return errors.New("-standalone requires the controller role in process.roles")
	case o.StaticVoters && (o.Standalone != nil || o.Initial != nil):
		return errors.New("controller.quorum.voters is set, so the voters are static: " +
			"for a dynamic quorum (-standalone, -initial-controllers), set controller.quorum.bootstrap.servers instead")
	case o.Controller && !o.StaticVoters && given == 0:
		return errors.New("controller.quorum.voters is not set, so the initial voters must be specified: " +
			"want one of -standalone, -initial-controllers and -no-initial-controllers")
	}
	if !o.StaticVoters {
		p.kraft = 1
	}
	if level, ok := o.Features[metadata.KRaftVersionFeature]; ok && level != p.kraft {
		if !o.StaticVoters {
			return fmt.Errorf("-feature %s=%d: want 1, since controller.quorum.voters is not set", metadata.KRaftVersionFeature, level)
		}
		return fmt.Errorf("-feature %s=%d: want 0, since controller.quorum.voters is set", metadata.KRaftVersionFeature, level)
	}
	switch {
	case o.Standalone != nil:
		p.voters = []log.Voter{{ID: o.Node, Directory: o.NewID(), Endpoints: []log.VoterEndpoint{*o.Standalone}, MaxVersion: 1}}
	case o.Initial != nil:
		p.voters = o.Initial
	}
	return nil
}

// versions chooses the levels of metadata.version and the other features.
func (p *Plan) versions() error {
	o := &p.o
	level, ok := o.Features[metadata.VersionFeature]
	p.version = metadata.LatestProduction
	if o.Unstable {
		p.version = metadata.LatestTesting
	}
	switch {
	case ok && o.Release != "":
		return fmt.Errorf("-release-version (or quorate.format.release.version) and -feature %s are mutually exclusive", metadata.VersionFeature)
	case ok:
		p.version = metadata.Version(level)
		if !p.version.Known() || p.version == metadata.LegacyClusterIDVersion {
			return fmt.Errorf("-feature %s=%d: want %d to %d, or %d; a later level of Kafka needs a newer kraftd",
				metadata.VersionFeature, level, metadata.MinVersion, metadata.LatestTesting, metadata.ClusterIDVersion)
		}
	case o.Release != "":
		var err error
		if p.version, err = metadata.ParseVersion(o.Release); err != nil {
			return fmt.Errorf("-release-version (or quorate.format.release.version) %w", err)
		}
	}
	if p.version > metadata.LatestProduction && !o.Unstable {
		return fmt.Errorf("%s %s is not production-ready: set unstable.feature.versions.enable=true to allow it; "+
			"if you mean a level that Kafka has since released, this kraftd is too old", metadata.VersionFeature, p.version)
	}
	for _, name := range slices.Sorted(maps.Keys(o.Features)) {
		if name == metadata.VersionFeature || name == metadata.KRaftVersionFeature {
			continue
		}
		f, ok := metadata.FeatureOf(name)
		if !ok {
			return fmt.Errorf("-feature %s: unknown feature; want %s", name, strings.Join(metadata.FeatureNames(), ", "))
		}
		if level := o.Features[name]; level < 0 || level > f.Max() {
			return fmt.Errorf("-feature %s=%d: want 0 to %d", name, level, f.Max())
		} else if needs := f.Needs(level); p.version < needs {
			return fmt.Errorf("-feature %s=%d requires %s %s or later, but the selected version is %s", name, level, metadata.VersionFeature, needs, p.version)
		}
	}
	return nil
}

func (p *Plan) credentials() error {
	if len(p.o.Credentials) > 0 && p.version < metadata.ScramVersion {
		return fmt.Errorf("-add-scram requires %s %s or later, but the selected version is %s", metadata.VersionFeature, metadata.ScramVersion, p.version)
	}
	given := map[string]bool{}
	for _, c := range p.o.Credentials {
		name := fmt.Sprintf("%s of %q", c.Mechanism, c.Name)
		if given[name] {
			return fmt.Errorf("-add-scram: %s is given twice", name)
		}
		given[name] = true
	}
	return nil
}

func (p *Plan) clusterID() error {
	switch id := p.o.ClusterID; {
	case !utf8.ValidString(id):
		return fmt.Errorf("-cluster-id %q is not UTF-8", id)
	case id == "" && !p.o.MayLackID:
		return errors.New("-cluster-id is required")
	case id == "" && p.version < metadata.ClusterIDVersion:
		return fmt.Errorf("-cluster-id is optional only with %s %s or later; the selected version, %s, cannot store a generated id",
			metadata.VersionFeature, metadata.ClusterIDVersion, p.version)
	}
	return nil
}

// bootstrap builds the records: metadata.version, the other features by name, the cluster id and the credentials.
func (p *Plan) bootstrap() error {
	p.records = [][]byte{metadata.AppendFeatureLevel(nil, metadata.VersionFeature, int16(p.version))}
	for _, name := range metadata.FeatureNames() {
		f, _ := metadata.FeatureOf(name)
		level, ok := p.o.Features[name]
		if !ok {
			level = f.Default(p.version)
		}
		if level > 0 {
			p.records = append(p.records, metadata.AppendFeatureLevel(nil, name, level))
		}
	}
	if p.version >= metadata.ClusterIDVersion && p.o.ClusterID != "" {
		p.records = append(p.records, metadata.AppendClusterID(nil, p.o.ClusterID))
	}
	for _, c := range p.o.Credentials {
		p.records = append(p.records, c.Append(nil))
	}
	var batch log.Builder
	batch.Reset(0, 0, 0)
	for _, r := range p.records {
		batch.Add(r)
	}
	switch {
	case batch.Size() > MaxBootstrapBytes:
		return fmt.Errorf("the %d bootstrap records take %d bytes, but a batch holds at most %d: add fewer credentials",
			len(p.records), batch.Size(), MaxBootstrapBytes)
	case len(p.records) > maxAtomic && p.version < metadata.TransactionVersion:
		return fmt.Errorf("there are %d bootstrap records, but without transactions (%s %s) at most %d can be written: add fewer credentials",
			len(p.records), metadata.VersionFeature, metadata.TransactionVersion, maxAtomic)
	}
	return nil
}
