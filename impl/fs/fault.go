package fs

import (
	"errors"
	"fmt"
	"io/fs"
)

// Kind is a kind of operation of a [Double].
type Kind int

// These are the kinds of operations. OpExtend occurs only in a [Chooser].
const (
	OpCreate Kind = iota
	OpWrite
	OpExtend
	OpTruncate
	OpSync
	OpRename
	OpRemove
	OpMkdir
	OpSyncDir
)

var kindNames = [...]string{"create", "write", "extend", "truncate", "sync", "rename", "remove", "mkdir", "syncdir"}

// String returns the name of the kind.
func (k Kind) String() string { return kindNames[k] }

// Op is one operation that changes the disk or makes a change durable.
type Op struct {
	// N numbers the operations of a disk, from 1.
	N    int
	Kind Kind
	// Path is the file or directory. For a rename, it is the new name.
	Path string
	// Off and Len are the byte range of a write. For a truncation, Off is the new size.
	Off, Len int64
}

// String returns the operation on one line.
func (o Op) String() string {
	return fmt.Sprintf("%d %s %s off=%d len=%d", o.N, o.Kind, o.Path, o.Off, o.Len)
}

// Fault is a failure that can be injected into an operation.
type Fault int

const (
	// None lets the operation succeed.
	None Fault = iota
	// Crash stops the process during the operation, which may or may not take effect (see [Double.Crash]). That
	// operation and all later ones return [ErrCrashed].
	Crash
	// Error fails the operation with [ErrInjected]. A failed Sync loses the data written since the previous Sync,
	// although that data is still readable and a later Sync succeeds. A failed write writes nothing.
	Error
	// TornWrite writes half of the data, and then fails with [ErrInjected].
	TornWrite
	// DiskFull writes half of the data, and then fails with [ErrNoSpace]. All later writes and file creations fail
	// too.
	DiskFull
	// Unflushed makes a Sync or SyncDir succeed without flushing, as if the call were missing. It does not affect
	// other operations.
	Unflushed
	// ReadOnly fails the operation with [ErrReadOnly]. Inject it into every operation to simulate a read-only file
	// system.
	ReadOnly
	// BitFlip flips one bit of the data read (see [Double.FailRead]).
	BitFlip
)

// A Double returns these errors for injected faults. Except for ErrCrashed, it wraps them in a [*fs.PathError] with
// the operation and the path, as the operating system does.
var (
	ErrCrashed  = errors.New("fs: the process has crashed")
	ErrInjected = errors.New("fs: injected failure")
	ErrNoSpace  = errors.New("fs: no space left on device")
	ErrReadOnly = errors.New("fs: read-only file system")
)

// FailAt makes operation number n fail.
func (d *Double) FailAt(n int, fault Fault) {
	d.Fail(func(op Op) Fault {
		if op.N == n {
			return fault
		}
		return None
	})
}

// Fail calls choose before each operation to select its fault. A nil function injects no faults. The function runs
// with the disk locked, and must not use the disk.
func (d *Double) Fail(choose func(Op) Fault) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.fault = choose
}

// Watch calls see before each operation; the now callback returns the disk's state at that point. A nil function
// stops watching. The function runs with the disk locked, and must not use the disk.
func (d *Double) Watch(see func(op Op, now func() *Double)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.watch = see
}

// FailRead calls choose before each read, numbered from 1, to select None, Error or BitFlip. A nil function injects
// no faults.
func (d *Double) FailRead(choose func(n int, name string) Fault) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.rfault = choose
}

// Ops returns the number of operations started.
func (d *Double) Ops() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.ops
}

// Reads returns the number of reads started.
func (d *Double) Reads() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.reads
}

// Flip durably flips bits of one byte, to simulate bit rot.
func (d *Double) Flip(name string, off int64, mask byte) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	n := d.find(name)
	if n == nil || n.dir || off < 0 || off >= int64(len(n.data)) {
		return fmt.Errorf("flip %s at %d: %w", name, off, ErrNotExist)
	}
	n.data[off] ^= mask
	if off < int64(len(n.disk)) {
		n.disk[off] ^= mask
	}
	return nil
}

func (d *Double) begin(op Op) (Op, Fault, error) {
	if d.dead {
		return op, None, ErrCrashed
	}
	d.ops++
	op.N = d.ops
	if d.watch != nil {
		d.watch(op, d.cloned)
	}
	fault := None
	if d.fault != nil {
		fault = d.fault(op)
	}
	if d.full && fault == None && (op.Kind == OpWrite || op.Kind == OpCreate) {
		fault = DiskFull
	}
	switch {
	case fault == ReadOnly,
		fault == Error && op.Kind != OpWrite && op.Kind != OpSync && op.Kind != OpSyncDir && op.Kind != OpTruncate,
		fault == DiskFull && op.Kind == OpCreate:
		return op, fault, d.end(op, fault)
	case fault == Unflushed && op.Kind != OpSync && op.Kind != OpSyncDir:
		fault = None
	}
	return op, fault, nil
}

func (d *Double) end(op Op, fault Fault) error {
	failed := func(err error) error {
		return &fs.PathError{Op: op.Kind.String(), Path: op.Path, Err: err}
	}
	switch fault {
	case None, Unflushed:
		return nil
	case Crash:
		d.dead = true
		return ErrCrashed
	case DiskFull:
		d.full = true
		return failed(ErrNoSpace)
	case ReadOnly:
		return failed(ErrReadOnly)
	default:
		return failed(ErrInjected)
	}
}

func (d *Double) beginRead(name string) (Fault, error) {
	if d.dead {
		return None, ErrCrashed
	}
	d.reads++
	if d.rfault == nil {
		return None, nil
	}
	fault := d.rfault(d.reads, name)
	if fault == Error {
		return fault, &fs.PathError{Op: "read", Path: name, Err: ErrInjected}
	}
	return fault, nil
}
