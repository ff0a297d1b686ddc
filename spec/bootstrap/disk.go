package bootstrap

// This file has format, start, and the effect of a power loss on files. Replacing a file takes separate steps:
// write and flush a temporary file, rename it, and flush the directory.

// The write and flush state of the temporary files, in Controller.Temp.
const (
	partWritten = 1 << iota
	partFlushed
	tempWritten
	tempFlushed
)

// BeginFormat starts a run of format on a directory without meta.properties. Each run generates its own directory
// id. See StorageTool and Formatter in Kafka.
func (x *Ctx) BeginFormat(c *Controller, runs uint8) bool {
	if c.FormatRun == runs ||
		!x.Require(BeginFormat, IsDown, c.Up == 0) ||
		!x.Require(BeginFormat, NotFormatted, c.Meta == 0) ||
		!x.Require(BeginFormat, NotFormatting, c.FormatStep == 0) {
		return false
	}
	c.FormatRun++
	c.FormatStep = 1
	if x.Rules.KeepsZero(c) {
		for x.Rules.FormatSteps[c.FormatStep-1] != WriteMetaTemp {
			c.FormatStep++
		}
	}
	return true
}

// FormatStep takes the next disk step of a run of format.
func (x *Ctx) FormatStep(c *Controller) (Action, bool) {
	if c.FormatStep == 0 {
		return 0, false
	}
	a := x.Rules.FormatSteps[c.FormatStep-1]
	if !x.Require(a, IsDown, c.Up == 0) {
		return 0, false
	}
	switch a {
	case WriteZeroPart:
		c.Temp |= partWritten
	case FlushZeroPart:
		c.Temp |= partFlushed
	case RenameZero:
		if c.ZeroPending == 0 {
			c.ZeroOld, c.ZeroRunOld = c.Zero, c.ZeroRun
		}
		c.Zero, c.ZeroRun, c.ZeroPending = ZeroWith(OfZero), c.FormatRun, 1
		c.ZeroUnsynced = unless(c.Temp&partFlushed != 0)
		c.Temp &^= partWritten | partFlushed
		c.HadZero = 1
	case FlushZeroDirectory:
		c.ZeroPending, c.ZeroOld, c.ZeroRunOld = 0, 0, 0
	case WriteMetaTemp:
		c.Temp |= tempWritten
	case FlushMetaTemp:
		c.Temp |= tempFlushed
	case RenameMeta:
		c.MetaOld, c.Meta, c.MetaPending = c.Meta, c.FormatRun, 1
		c.MetaUnsynced = unless(c.Temp&tempFlushed != 0)
		c.Temp &^= tempWritten | tempFlushed
	case FlushMetaDirectory:
		c.MetaPending, c.MetaOld = 0, 0
	}
	if c.FormatStep++; int(c.FormatStep) > len(x.Rules.FormatSteps) {
		c.FormatStep, c.Temp = 0, 0
	}
	return a, true
}

func unless(b bool) uint8 {
	if b {
		return 0
	}
	return 1
}

// Survivors is the number of outcomes of a power loss; lose applies one. Each unflushed rename, and the unflushed
// contents of a file, may be kept or lost.
const Survivors = 3 * 3 * 2

func lose(c *Controller, way int) bool {
	zero, meta, legacy := way%3, way/3%3, way/9
	if zero == 1 && c.ZeroPending == 0 || zero == 2 && c.ZeroUnsynced == 0 ||
		meta == 1 && c.MetaPending == 0 || meta == 2 && c.MetaUnsynced == 0 ||
		legacy == 1 && c.LegacyPending == 0 {
		return false
	}
	switch zero {
	case 1:
		c.Zero, c.ZeroRun = c.ZeroOld, c.ZeroRunOld
	case 2:
		c.Zero = Torn
	}
	switch meta {
	case 1:
		c.Meta = c.MetaOld
	case 2:
		c.Meta = tornMeta
	}
	if legacy == 1 {
		c.Legacy = c.LegacyOld
	}
	c.ZeroPending, c.ZeroOld, c.ZeroRunOld, c.ZeroUnsynced = 0, 0, 0, 0
	c.MetaPending, c.MetaOld, c.MetaUnsynced = 0, 0, 0
	c.LegacyPending, c.LegacyOld = 0, NoContent
	c.FormatStep, c.Temp = 0, 0
	return true
}

// Crash models a power loss, which stops the process and the machine.
func (x *Ctx) Crash(c *Controller, way int) bool {
	if !x.Require(Crash, IsRunning, c.Up != 0 || c.FormatStep != 0) || !lose(c, way) {
		return false
	}
	x.stop(c)
	return true
}

// stop ends the process.
func (x *Ctx) stop(c *Controller) {
	c.Up, c.Leading, c.Phase, c.Warned, c.Loaded = 0, 0, Standby, 0, 0
	c.Aborts, c.Writes, c.Chunk = 0, 0, 0
	c.Image = Image{}
	if x.Rules.ForgetsSource {
		c.Source = NoContent
	}
}

// Fail stops the process with an error. Unlike a power loss, it does not affect the disk.
func (x *Ctx) Fail(c *Controller) {
	x.stop(c)
	c.Phase = Fatal
}

// Start reads the files and passes the latest snapshot to the state machine: the zero checkpoint through
// handleLoadBootstrap, and any other snapshot through handleLoadSnapshot. The Raft layer handles any voter set in
// the zero checkpoint. See QuorumController and KafkaRaftClient in Kafka.
func (x *Ctx) Start(c *Controller, old uint8) bool {
	if !x.Require(Start, IsDown, c.Up == 0) ||
		!x.Require(Start, NotFormatting, c.FormatStep == 0) ||
		!x.Require(Start, IsFormatted, c.Meta != 0 && c.Meta != tornMeta) ||
		!x.Require(Start, ZeroReadable, c.Zero != Torn) {
		return false
	}
	c.Phase, c.Old = Standby, old
	if x.Rules.DecodesAtStart && c.Legacy == Ancient && old == 0 {
		x.Fail(c)
		return true
	}
	c.Up = 1
	zero := NoZero
	if x.Rules.LoadsZero(c) {
		zero = c.Zero
		if x.Rules.Warns(c) {
			c.Warned = 1
		}
	}
	c.Image, c.Loaded = c.ImageAt(c.Snap), c.Snap
	if x.Rules.LoadsAsCommitted(c) {
		if zero.Content() != NoContent {
			c.Image = Image{Version: zero.Content(), Rest: zero.Content()}
		}
		zero = NoZero
	}
	if c.Source == NoContent {
		c.Source = x.Rules.SourceOf(c.Legacy, zero)
	}
	return true
}

// DeleteZero removes the zero checkpoint, like any snapshot that a newer one replaces. The removal is not flushed,
// so the file may reappear after a power loss.
func (x *Ctx) DeleteZero(c *Controller) bool {
	if !x.Require(DeleteZero, IsUp, c.Up != 0) ||
		!x.Require(DeleteZero, HasFile, c.Zero != NoZero) ||
		!x.Require(DeleteZero, FileReplaced, x.Rules.MayDeleteZero(c)) {
		return false
	}
	c.ZeroOld, c.ZeroRunOld, c.ZeroPending = c.Zero, c.ZeroRun, 1
	c.Zero, c.ZeroRun = NoZero, 0
	return true
}

// DeleteLegacy removes bootstrap.checkpoint, which KIP-1170 allows once the file is no longer needed.
func (x *Ctx) DeleteLegacy(c *Controller) bool {
	if !x.Require(DeleteLegacy, IsUp, c.Up != 0) ||
		!x.Require(DeleteLegacy, HasFile, c.Legacy != NoContent) ||
		!x.Require(DeleteLegacy, FileReplaced, x.Rules.MayDeleteLegacy(c)) {
		return false
	}
	c.LegacyOld, c.LegacyPending = c.Legacy, 1
	c.Legacy = NoContent
	return true
}

// Reformat models an operator who removes meta.properties, or everything, from a stopped controller and formats it
// with different records.
func (x *Ctx) Reformat(c *Controller, everything bool) bool {
	if !x.Require(Reformat, IsDown, c.Up == 0) ||
		!x.Require(Reformat, NotFormatting, c.FormatStep == 0) ||
		!x.Require(Reformat, IsFormatted, c.Meta != 0) {
		return false
	}
	if everything {
		source := c.Source
		*c = Controller{Source: source}
	}
	c.FormatRun++
	c.Meta, c.ZeroRun = c.FormatRun, c.FormatRun
	c.Zero, c.HadZero = ZeroWith(OfOther), 1
	return true
}
