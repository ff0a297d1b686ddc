package command

// This file has the flags that say where a search keeps its states.

import (
	"fmt"
	"math/bits"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker"
)

// storeFlags selects where a search stores visited states.
type storeFlags struct {
	cmd *cobra.Command

	mem     size
	dir     string
	parents string
	bits    int

	checkpoint string
	every      time.Duration
	resume     string
}

func (f *storeFlags) register(cmd *cobra.Command) {
	f.cmd = cmd
	flags := cmd.Flags()
	flags.Var(&f.mem, "mem", "memory limit for states, such as 500M or 4G; the rest spills to disk, with 64-bit fingerprints; a search by sets ends there, with exit code 3 (default: no limit)")
	flags.StringVar(&f.dir, "dir", "", "directory for spill files (default: $TMPDIR, or else /tmp, or /var/tmp if /tmp is in memory)")
	flags.StringVar(&f.parents, "parents", "", "where to keep the parent links for counterexamples: memory or disk (default: disk with -mem, otherwise memory)")
	flags.IntVar(&f.bits, "fingerprint-bits", 0, "fingerprint size in bits: 64 or 96 (default: 96 from 500 million states on, and under MPI, but 64 with -mem)")
	flags.StringVar(&f.checkpoint, "checkpoint", "", "directory for checkpoints, which -resume can read even after kill -9; with several models, each gets a subdirectory")
	flags.DurationVar(&f.every, "checkpoint-every", 10*time.Minute, "time between checkpoints; a checkpoint is written only at the end of a level")
	flags.StringVar(&f.resume, "resume", "", "resume from the checkpoint in this directory, with any number of workers")
}

func (f *storeFlags) check() error {
	switch {
	case f.parents != "" && f.parents != "memory" && f.parents != "disk":
		return fmt.Errorf("-parents %s: want memory or disk", f.parents)
	case f.bits != 0 && f.bits != 64 && f.bits != 96:
		return fmt.Errorf("-fingerprint-bits %d: want 64 or 96", f.bits)
	case f.parents == "memory" && f.mem > 0:
		return fmt.Errorf("-parents memory cannot be used with -mem, which keeps parent links on disk")
	}
	for name, dir := range map[string]string{"dir": f.dir, "checkpoint": f.checkpoint, "resume": f.resume} {
		if f.cmd != nil && dir == "" && f.cmd.Flags().Changed(name) {
			return fmt.Errorf("-%s needs the name of a directory", name)
		}
	}
	if f.every < 0 {
		return fmt.Errorf("-checkpoint-every %s: must not be negative; use 0s for a checkpoint after each level", f.every)
	}
	return nil
}

func (f *storeFlags) set(o *checker.Options) {
	o.Mem, o.Dir, o.ParentsOnDisk = uint64(f.mem), f.dir, f.parents == "disk"
	o.Checkpoint, o.CheckpointEvery, o.Resume, o.FingerprintBits = f.checkpoint, f.every, f.resume, f.bits
}

// checkpointDir returns the checkpoint directory of a model. With several models, each has its own subdirectory.
func checkpointDir(dir, model string, models int) string {
	if dir == "" || models < 2 {
		return dir
	}
	return filepath.Join(dir, strings.ReplaceAll(model, string(filepath.Separator), "_"))
}

// forModel points o at the model's own checkpoint directory. A model without a checkpoint starts from the
// beginning.
func (f *storeFlags) forModel(o *checker.Options, model string, models int) {
	o.Checkpoint = checkpointDir(f.checkpoint, model, models)
	o.Resume = checkpointDir(f.resume, model, models)
	if models > 1 && o.Cluster != nil && o.Resume == o.Checkpoint {
		o.Resume = "" // ranks find out together whether there is one
	} else if models > 1 && o.Cluster == nil && !checker.HasCheckpoint(o.Resume) {
		o.Resume = ""
	}
}

// checkResume returns an error unless at least one of the models has a checkpoint to resume from.
func (f *storeFlags) checkResume(models []string) error {
	if f.resume == "" || len(models) < 2 {
		return nil
	}
	for _, name := range models {
		if checker.HasCheckpoint(checkpointDir(f.resume, name, len(models))) {
			return nil
		}
	}
	return fmt.Errorf("-resume %s: the directory has no checkpoint for any of the %d models", f.resume, len(models))
}

// size is a number of bytes, such as 4096, 64K, 500M or 4G.
type size uint64

const sizeUnits = "KMGT" // powers of 1024

// String implements [pflag.Value].
func (s *size) String() string {
	n, unit := uint64(*s), ""
	for i := range sizeUnits {
		if n == 0 || n%1024 != 0 {
			break
		}
		n, unit = n/1024, sizeUnits[i:i+1]
	}
	if n == 0 {
		return ""
	}
	return fmt.Sprint(n, unit)
}

// Set implements [pflag.Value].
func (s *size) Set(text string) error {
	digits, factor := text, uint64(1)
	if n := len(text); n > 0 {
		if i := strings.IndexByte(sizeUnits, text[n-1]&^('a'-'A')); i >= 0 {
			digits, factor = text[:n-1], 1<<(10*(i+1))
		}
	}
	n, err := strconv.ParseUint(digits, 10, 64)
	high, bytes := bits.Mul64(n, factor)
	if err != nil || high != 0 || n == 0 {
		return fmt.Errorf("want a number of bytes, such as 500M or 4G")
	}
	*s = size(bytes)
	return nil
}

// Type implements [pflag.Value].
func (s *size) Type() string { return "size" }
