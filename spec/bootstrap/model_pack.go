package bootstrap

// This file has the values that are stored as numbers. Checkpoints depend on these encodings.

// NewRecord returns a record. Its kind and its epoch take four bits each.
func NewRecord(k Kind, epoch uint8, c Content) Record {
	return Record(k) | Record(epoch)<<4 | Record(c)<<8
}

// Kind, Epoch and Content return the parts of a record.
func (r Record) Kind() Kind       { return Kind(r & 0xf) }
func (r Record) Epoch() uint8     { return uint8(r >> 4 & 0xf) }
func (r Record) Content() Content { return Content(r >> 8) }

// ZeroWith returns a zero checkpoint with the metadata records c.
func ZeroWith(c Content) ZeroFile { return zeroData + ZeroFile(c) }

// Content returns the metadata records in the checkpoint.
func (z ZeroFile) Content() Content {
	if z < zeroData {
		return NoContent
	}
	return Content(z - zeroData)
}

func flagOf(set bool) Flag {
	if set {
		return Yes
	}
	return No
}

// temporaries decodes Temp, which has two bits for each file.
func (c *Controller) temporaries() temporaryFiles {
	unpack := func(bits uint8) temporaryFile { return temporaryFile{written: bits&1 != 0, flushed: bits&2 != 0} }
	return temporaryFiles{zero: unpack(c.Temp), meta: unpack(c.Temp >> 2)}
}

func (c *Controller) setTemporaries(t temporaryFiles) {
	pack := func(f temporaryFile) uint8 { return flagOf(f.written) | flagOf(f.flushed)<<1 }
	c.Temp = pack(t.zero) | pack(t.meta)<<2
}

// Survivors is the number of outcomes of a power loss. [Ctx.Crash] takes the number of one.
const Survivors = 3 * 3 * 2

// lossNumbered returns one of those outcomes. bootstrap.checkpoint is never written, so it cannot lose its contents.
func lossNumbered(way int) powerLoss {
	return powerLoss{zero: fileLoss(way % 3), meta: fileLoss(way / 3 % 3), legacy: fileLoss(way / 9)}
}

// mayStand reports whether the model lets controller i lead an epoch.
func (m *Model) mayStand(i int, epoch uint8) bool {
	return m.Stand == nil || int(epoch) <= len(m.Stand) && m.Stand[epoch-1]>>i&1 == 1
}
