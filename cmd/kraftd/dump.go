package main

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/quorumstate"
	"github.com/quorate/quorate/internal/shared/cmdline"
)

// dumper prints files, and records whether any file is damaged.
type dumper struct {
	out          *bufio.Writer
	err          io.Writer
	data, noMeta bool
	quiet        bool  // of indexes
	most         int64 // maximum bytes to read from a log; 0 means no limit
	bad          bool
}

// wrong reports damage in a file.
func (d *dumper) wrong(format string, args ...any) {
	d.bad = true
	d.out.Flush() // so that the report follows its place in the output; files returns the error
	fmt.Fprintf(d.err, format+"\n", args...)
}

// errDamaged is returned after the damage has been reported.
var errDamaged = errors.New("a file is damaged or cannot be read: see above")

func newDump() *cobra.Command {
	var d dumper
	var files string
	cmd := &cobra.Command{
		Use: "dump [flags] FILE...", Short: "Print log segments, checkpoints, indexes and other data files",
		Long: `Prints a replica's files, recognized by name: segments (.log), checkpoints (.checkpoint),
indexes (.index, .timeindex), quorum-state, meta.properties, leader-epoch-checkpoint and
partition.metadata. Segments and checkpoints are printed as by kafka-dump-log, with secrets
hidden. The files are only read. If the node is running, its last batch may be incomplete.

Exit codes: 0 no damage, 1 a file is damaged or cannot be read, or the output cannot be
written, 2 invalid usage.`,
		Example: "  kraftd dump --print-data-log data/__cluster_metadata-0/*.log",
		RunE: func(cmd *cobra.Command, args []string) error {
			d.out, d.err = bufio.NewWriterSize(cmd.OutOrStdout(), 64<<10), cmd.ErrOrStderr()
			return d.files(append(slices.DeleteFunc(strings.Split(files, ","), func(s string) bool { return s == "" }), args...))
		},
	}
	flags := cmd.Flags()
	flags.BoolVar(&d.data, "print-data-log", false, "print the values of records")
	flags.BoolVar(&d.noMeta, "skip-record-metadata", false, "do not print offsets and sizes of records")
	flags.StringVar(&files, "files", "", "more `FILES`, separated by commas, as for kafka-dump-log")
	flags.Int64Var(&d.most, "max-bytes", 0, "read at most `N` bytes of a segment or checkpoint (default: all)")
	flags.BoolVar(&d.quiet, "verify-index-only", false, "print only the errors in an index")
	// The remaining flags of kafka-dump-log.
	cmdline.Alias(flags, "cluster-metadata-decoder", "print-data-log")
	cmdline.Alias(flags, "index-sanity-check", "verify-index-only")
	flags.Bool("deep-iteration", true, "")
	flags.Int("max-message-size", 0, "")
	flags.Lookup("deep-iteration").Hidden, flags.Lookup("max-message-size").Hidden = true, true
	return cmd
}

func (d *dumper) files(names []string) error {
	if len(names) == 0 {
		return usagef("no file was specified")
	}
	for _, name := range names {
		fmt.Fprintf(d.out, "Dumping %s\n", name)
		err := d.file(name)
		if lost := d.out.Flush(); lost != nil {
			return lost
		}
		if err != nil {
			d.wrong("%v", err)
		}
	}
	if d.bad {
		return errDamaged
	}
	return nil
}

// file prints a file in the format that its name implies.
func (d *dumper) file(name string) error {
	base := filepath.Base(name)
	info, err := os.Stat(name)
	if errors.Is(err, fs.ErrNotExist) && strings.HasSuffix(base, "index") {
		segment := strings.TrimSuffix(name, filepath.Ext(name)) + ".log"
		if _, none := os.Stat(segment); none == nil {
			fmt.Fprintln(d.out, "no entries: a node writes a segment's index only once the index has an entry")
			return nil
		}
	}
	if err != nil {
		return err
	}
	switch {
	case strings.HasSuffix(base, ".log"), strings.Contains(base, ".checkpoint"):
		return d.batches(name, base)
	case strings.HasSuffix(base, ".index"):
		return d.index(name, base)
	case strings.HasSuffix(base, ".timeindex"):
		return d.timeIndex(name, base)
	}
	text := d.texts()[base]
	if text == nil {
		return fmt.Errorf("%s: unknown file type", name)
	}
	if info.Size() > maxText {
		return fmt.Errorf("%s: %d bytes exceeds the size limit for this file type", name, info.Size())
	}
	b, err := os.ReadFile(name)
	if err != nil {
		return err
	}
	if err := text(b); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}

// texts returns the printers of text files, by name.
func (d *dumper) texts() map[string]func([]byte) error {
	return map[string]func([]byte) error{
		quorumstate.FileName:      d.quorumState,
		metaprops.FileName:        d.metaProperties,
		"leader-epoch-checkpoint": d.epochs,
		"partition.metadata":      d.text,
		"recovery-point":          d.text,
		"log-start":               d.text,
		"committed":               d.text,
		"incarnation":             d.text,
		"replica-state":           d.text,
	}
}

// maxText is the largest text file that is read, in bytes.
const maxText = 16 << 20

func (d *dumper) text(b []byte) error {
	_, err := fmt.Fprintf(d.out, "%s\n", strings.TrimRight(string(b), " \t\r\n")) // a checksum is white space
	return err
}

func (d *dumper) quorumState(b []byte) error {
	e, version, err := quorumstate.Decode(b)
	if err != nil {
		return err
	}
	fmt.Fprintf(d.out, "version: %d leaderEpoch: %d leaderId: %d votedId: %d", version, e.Epoch, e.Leader, e.Voted)
	if e.VotedDirectory != [16]byte{} {
		fmt.Fprintf(d.out, " votedDirectoryId: %s", metaprops.DirectoryID(e.VotedDirectory))
	}
	fmt.Fprintln(d.out)
	return nil
}

func (d *dumper) metaProperties(b []byte) error {
	p, err := metaprops.Decode(b)
	if err != nil {
		return err
	}
	fmt.Fprintf(d.out, "version: %d cluster.id: %s node.id: %d directory.id: %s\n", p.Version, quoted(p.ClusterID), p.NodeID, p.Directory)
	for _, e := range p.Other {
		fmt.Fprintf(d.out, "%s: %s\n", e.Key, quoted(e.Value))
	}
	return nil
}

// quoted returns s, adding quotes if s would be ambiguous without them.
func quoted(s string) string {
	if q := strconv.Quote(s); s == "" || q != `"`+s+`"` || strings.ContainsRune(s, ' ') {
		return q
	}
	return s
}

func (d *dumper) epochs(b []byte) error {
	lines := strings.Split(strings.TrimSuffix(string(b), "\n"), "\n")
	if lines[0] != "0" || len(lines) < 2 {
		return fmt.Errorf("version %q is not 0, or the number of entries is missing", lines[0])
	}
	if lines[1] != strconv.Itoa(len(lines)-2) {
		return fmt.Errorf("the header has %q entries, but the file has %d", lines[1], len(lines)-2)
	}
	for i, line := range lines[2:] {
		epoch, offset, ok := strings.Cut(line, " ")
		_, err1 := strconv.ParseInt(epoch, 10, 32)
		_, err2 := strconv.ParseInt(offset, 10, 64)
		if !ok || errors.Join(err1, err2) != nil {
			return fmt.Errorf("line %d: %q is not an epoch and an offset", i+3, line)
		}
		fmt.Fprintf(d.out, "epoch: %s startOffset: %s\n", epoch, offset)
	}
	return nil
}

// index prints an offset index, and checks it against its segment, if that exists.
func (d *dumper) index(name, base string) error {
	start, err := baseOffset(base, ".index")
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	segment, err := os.Open(strings.TrimSuffix(name, ".index") + ".log")
	if err == nil {
		defer segment.Close()
	}
	return d.entries(name, 8, func(b []byte) {
		offset, pos := start+int64(int32(binary.BigEndian.Uint32(b))), int64(int32(binary.BigEndian.Uint32(b[4:])))
		if !d.quiet {
			fmt.Fprintf(d.out, "offset: %d position: %d\n", offset, pos)
		}
		var head [headerSize]byte
		if segment == nil {
			return
		}
		if _, err := segment.ReadAt(head[:], pos); err != nil {
			d.wrong("%s: offset %d maps to position %d, but no batch starts there in the segment", name, offset, pos)
		} else if last := headerOf(head[:]).last(); last != offset {
			d.wrong("%s: offset %d maps to position %d, but the batch there ends with offset %d", name, offset, pos, last)
		}
	})
}

func (d *dumper) timeIndex(name, base string) error {
	start, err := baseOffset(base, ".timeindex")
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return d.entries(name, 12, func(b []byte) {
		if !d.quiet {
			fmt.Fprintf(d.out, "timestamp: %d offset: %d\n", int64(binary.BigEndian.Uint64(b)), start+int64(int32(binary.BigEndian.Uint32(b[8:]))))
		}
	})
}

// entries calls f with each entry of an index. An active index is larger than its
// entries: the rest is zeros.
func (d *dumper) entries(name string, size int, f func([]byte)) error {
	info, err := os.Stat(name)
	if err != nil {
		return err
	}
	if info.Size() > maxText {
		return fmt.Errorf("%s: %d bytes exceeds the size limit for an index", name, info.Size())
	}
	b, err := os.ReadFile(name)
	if err != nil {
		return err
	}
	n := 0
	for ; len(b) >= size; b, n = b[size:], n+1 {
		if binary.BigEndian.Uint64(b) == 0 && n > 0 {
			break
		}
		f(b[:size])
	}
	if n == 0 {
		fmt.Fprintf(d.out, "%s is empty.\n", name)
	}
	return nil
}

// baseOffset returns the offset in the name of a file.
func baseOffset(base, suffix string) (int64, error) {
	offset, err := strconv.ParseInt(strings.TrimSuffix(base, suffix), 10, 64)
	if err != nil || len(base) != 20+len(suffix) || offset < 0 {
		return 0, errors.New("the file name is not a 20-digit offset")
	}
	return offset, nil
}

// asJSON formats a small value of a known type.
func asJSON(v any) string {
	b, err := json.Marshal(v)
	if err != nil {
		return err.Error()
	}
	return string(b)
}
