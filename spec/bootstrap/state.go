package bootstrap

// MaxControllers and MaxLog bound a state.
const (
	MaxControllers = 3
	MaxLog         = 22
)

// Flag is a field that is either Yes or No. It is a number, because released programs use it as one.
type Flag = uint8

// Values of Flag.
const (
	No Flag = iota
	Yes
)

// Content identifies a set of bootstrap records by its source. In the log, a set is two records: the
// metadata.version and the rest.
type Content uint8

// Values of Content. NoContent means that the file or value is absent.
const (
	NoContent Content = iota
	// Default is the bootstrap used when there is no file: the software's latest metadata.version.
	Default
	// OfLegacy comes from bootstrap.checkpoint, OfZero from the zero checkpoint, and OfOther from the zero
	// checkpoint of another run of format.
	OfLegacy
	OfZero
	OfOther
	// Ancient comes from a bootstrap.checkpoint whose version is below the software's minimum, so it is unusable.
	Ancient
	// Both and Empty result only from mutations, given two files or none.
	Both
	Empty
)

var contentNames = [...]string{"-", "default", "legacy", "zero", "other", "ancient", "both", "empty"}

func (c Content) String() string { return contentNames[c] }

// ZeroFile is the state of the zero checkpoint file.
type ZeroFile uint8

// Values of ZeroFile. A value of zeroData or above also encodes the Content of the metadata records.
const (
	// NoZero means that there is no zero checkpoint.
	NoZero ZeroFile = iota
	// ControlOnly has kraft.version and voters and no metadata records, as software before
	// KIP-1170 writes it.
	ControlOnly
	// Torn means that the file exists but its content was lost.
	Torn
	zeroData
)

// ZeroWith returns a zero checkpoint with the metadata records c.
func ZeroWith(c Content) ZeroFile { return zeroData + ZeroFile(c) }

// Content returns the metadata records in the checkpoint.
func (z ZeroFile) Content() Content {
	if z < zeroData {
		return NoContent
	}
	return Content(z - zeroData)
}

func (z ZeroFile) String() string {
	switch z {
	case NoZero:
		return "-"
	case ControlOnly:
		return "control records only"
	case Torn:
		return "torn"
	}
	return z.Content().String()
}

// Kind is the type of a record.
type Kind uint8

// Kinds of records. Each record is its own batch, which is the finest possible granularity.
const (
	NoRecord Kind = iota
	// LeaderChange is a leader's first record. The next kind adds KRaftVersion and Voters in the same control
	// batch.
	LeaderChange
	LeaderChangeVoters
	// Begin, End and Abort mark a transaction (KIP-868).
	Begin
	End
	Abort
	// Version is the metadata.version record, Rest is the other bootstrap records, and Whole is both in one batch.
	Version
	Rest
	Whole
	// Ordinary is any other record.
	Ordinary
)

var kindText = [...]string{"", "L", "V", "begin", "end", "abort", "version", "rest", "all", "other"}

// Record packs a record's kind, its epoch and, for a bootstrap record, its content.
type Record uint16

// NewRecord packs a record.
func NewRecord(k Kind, epoch uint8, c Content) Record {
	return Record(k) | Record(epoch)<<4 | Record(c)<<8
}

// Kind, Epoch and Content return the parts of a record.
func (r Record) Kind() Kind       { return Kind(r & 0xf) }
func (r Record) Epoch() uint8     { return uint8(r >> 4 & 0xf) }
func (r Record) Content() Content { return Content(r >> 8) }
func (r Record) control() bool {
	return r.Kind() == LeaderChange || r.Kind() == LeaderChangeVoters
}

// Image is the state of the metadata state machine: the sources of its metadata.version and of the rest of its
// bootstrap. During a transaction, Stable holds the state before it.
type Image struct {
	Version, Rest             Content
	Tx                        uint8
	StableVersion, StableRest Content
}

// Stable returns the image without the effects of an open transaction.
func (m Image) Stable() Image {
	if m.Tx == 0 {
		return m
	}
	return Image{Version: m.StableVersion, Rest: m.StableRest}
}

// Apply replays a record.
func (m Image) Apply(r Record) Image {
	m.apply(r)
	return m
}

// apply is Apply in place, which is several times faster in a loop.
func (m *Image) apply(r Record) {
	switch r.Kind() {
	case Begin:
		if m.Tx == 0 {
			m.Tx, m.StableVersion, m.StableRest = 1, m.Version, m.Rest
		}
	case End:
		m.Tx, m.StableVersion, m.StableRest = 0, NoContent, NoContent
	case Abort:
		*m = m.Stable()
	case Version:
		m.Version = r.Content()
	case Rest:
		m.Rest = r.Content()
	case Whole:
		m.Version, m.Rest = r.Content(), r.Content()
	}
}

// Log holds the records of a controller, without gaps. Entries after the end are zero.
type Log [MaxLog]Record

// end returns the offset of the next record.
func (l *Log) end() uint8 {
	n := uint8(0)
	for n < MaxLog && l[n] != 0 {
		n++
	}
	return n
}

// common returns the length of the common prefix of two logs.
func common(a, b *Log) uint8 {
	n := uint8(0)
	for n < MaxLog && a[n] == b[n] && a[n] != 0 {
		n++
	}
	return n
}

// Phase is a controller's progress through activation.
type Phase uint8

// Phases of a controller.
const (
	Standby Phase = iota
	// Claimed means that the leader's LeaderChange is committed and replayed, and activation is next in its queue.
	Claimed
	// Writing means that some activation records are in the log.
	Writing
	// Active means that the controller serves clients.
	Active
	// Fatal means that the controller exited with an error instead of starting or becoming active.
	Fatal
)

var phaseNames = [...]string{"standby", "claimed", "writing", "active", "fatal"}

func (p Phase) String() string { return phaseNames[p] }

// Controller is one controller: its disk, its memory, and two ghosts.
type Controller struct {
	// Log is flushed with each write; package kraft models unflushed records. Records below LogStart are ghosts,
	// whose effect is available only through snapshots.
	Log      Log
	LogStart uint8
	Epoch    uint8
	// Snap is the end offset of the latest committed snapshot, or 0. Its contents follow.
	Snap                  uint8
	SnapVersion, SnapRest Content
	// Zero is the zero checkpoint, and Legacy the content of bootstrap.checkpoint. If Pending marks an unflushed
	// rename, a power loss may restore ZeroOld or LegacyOld. Unsynced marks unflushed contents.
	Zero, ZeroOld               ZeroFile
	Legacy, LegacyOld           Content
	ZeroPending, LegacyPending  uint8
	ZeroUnsynced, MetaUnsynced  uint8
	Meta, MetaOld, MetaPending  uint8 // meta.properties: 0 if missing, otherwise the run of format that wrote it
	ZeroRun, ZeroRunOld         uint8 // the run that wrote Zero, which identifies the directory id in its voters
	FormatStep, FormatRun, Temp uint8

	Up      uint8
	Old     uint8 // software before KIP-1170
	Leading uint8
	Phase   Phase
	// Source is the bootstrap that the process would write. Warned records that the process logged a warning about
	// two sources.
	Source Content
	Warned uint8
	// Loaded is the end offset of the committed records that the state machine has received.
	Loaded uint8
	Image  Image
	// Aborts and Writes are the records that activation decided to write, and Chunk the number written.
	Aborts, Writes, Chunk uint8

	// HadZero and HadLegacy are ghosts that record whether each file has ever existed.
	HadZero, HadLegacy uint8
}

// State is a whole cluster, with the ghosts that properties need.
type State struct {
	C [MaxControllers]Controller
	// Committed is the longest log that was ever committed, up to HighWatermark.
	Committed     Log
	HighWatermark uint8
	Crashes       uint8
	Others        uint8
	Reformats     uint8
	Snapshots     uint8
	Unused        [pad]uint8 // makes the size a multiple of 8
}

// Torn meta.properties.
const tornMeta = 0xff

// ImageAt returns the image at an offset, replayed from the latest snapshot.
func (c *Controller) ImageAt(offset uint8) Image {
	var m Image
	from := uint8(0)
	if c.Snap > 0 && c.Snap <= offset {
		m, from = Image{Version: c.SnapVersion, Rest: c.SnapRest}, c.Snap
	}
	for i := from; i < offset; i++ {
		m.apply(c.Log[i])
	}
	return m
}

func (c *Controller) append(r Record) { c.Log[c.Log.end()] = r }

// lastEpoch returns the epoch of the last record.
func (c *Controller) lastEpoch() uint8 {
	if n := c.Log.end(); n > 0 {
		return c.Log[n-1].Epoch()
	}
	return 0
}

// hasVoters reports whether the log or a snapshot contains a voter set.
func (c *Controller) hasVoters() bool {
	if c.Snap > 0 {
		return true
	}
	for _, r := range c.Log[:c.Log.end()] {
		if r.Kind() == LeaderChangeVoters {
			return true
		}
	}
	return false
}

// Effect is the result of a committed log, excluding aborted and open transactions.
type Effect struct {
	Image
	// Bootstraps counts the sets of bootstrap records that took effect.
	Bootstraps uint8
	// Early is set if an ordinary record was committed before the bootstrap took effect.
	Early bool
	// Bare is set if a data record was committed before any voter set.
	Bare bool
	// Broken is set if transactions are nested, or if one ends without having begun.
	Broken bool
}

// EffectOf returns the effect of the records of l below end.
func EffectOf(l *Log, end uint8) (e Effect) {
	open, voters := uint8(0), false
	for _, r := range l[:end] {
		switch r.Kind() {
		case LeaderChange:
			continue
		case LeaderChangeVoters:
			voters = true
			continue
		case Begin:
			e.Broken = e.Broken || e.Tx != 0
			open = 0
		case Version:
			if e.Tx != 0 {
				open++
			} else {
				e.Bootstraps++
			}
		case Whole:
			e.Bootstraps++
		case End:
			e.Broken = e.Broken || e.Tx == 0
			e.Bootstraps += open
			open = 0
		case Abort:
			e.Broken = e.Broken || e.Tx == 0
			open = 0
		case Ordinary:
			e.Early = e.Early || e.Bootstraps == 0
		}
		e.Bare = e.Bare || !voters
		e.apply(r)
	}
	return e
}
