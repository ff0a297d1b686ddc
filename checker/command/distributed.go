package command

// This file runs a command under MPI.

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker/internal/mpi"
)

// MPIRank returns the rank of this process and the number of ranks, as mpiexec or srun have put
// them in the environment, or 0 and 1.
func MPIRank(getenv func(string) string) (rank, size int) { return mpi.Launched(getenv) }

// distributable adds the -mpi flag to a command whose RunE is already set. Under MPI all ranks run the command,
// only rank 0 prints, and all exit with the same code.
func (f *runFlags) distributable(cmd *cobra.Command) {
	on := cmd.Flags().Bool("mpi", false, "share the search among MPI ranks; needs a build with -tags mpi (default: on if mpiexec started several ranks)")
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		_, launched := mpi.Launched(os.Getenv)
		if !*on && (launched == 1 || cmd.Flags().Changed("mpi")) {
			return run(cmd, args)
		}
		world, err := mpi.Start()
		if err != nil {
			return err
		}
		stderr := cmd.ErrOrStderr()
		f.cluster = world
		if world.Rank() > 0 {
			cmd.SetOut(io.Discard)
			cmd.SetErr(io.Discard)
			f.output.File, f.output.report = "", ""
		}
		if err = checkWorld(world, launched); err == nil {
			err = run(cmd, args)
		}
		return f.program.endTogether(world, err, stderr)
	}
}

// checkWorld returns an error unless all ranks have joined, and run the same executable.
func checkWorld(world mpi.World, launched int) error {
	if launched > 1 && world.Size() != launched {
		return fmt.Errorf("%d ranks were started, but MPI connected %d: use the mpiexec of the MPI library that this program was built with", launched, world.Size())
	}
	sum := sha256.New()
	if path, err := os.Executable(); err == nil {
		if file, err := os.Open(path); err == nil {
			_, _ = io.Copy(sum, file) // a read error shows up as a checksum mismatch
			file.Close()
		}
	}
	sums, err := world.Exchange(slices.Repeat([][]byte{sum.Sum(nil)}, world.Size()))
	if rank := slices.IndexFunc(sums, func(other []byte) bool { return !bytes.Equal(other, sums[0]) }); rank >= 0 {
		return fmt.Errorf("rank %d runs a different executable than rank 0: copy one build to all machines", rank)
	}
	return err
}

// endTogether returns the first error of any rank, or else the verdict of rank 0. On other ranks
// it returns the exit code alone.
func (p *Program) endTogether(world mpi.World, err error, stderr io.Writer) error {
	code, text := exitCode(err)
	limit := time.Duration(0)
	if text != "" { // other ranks may be waiting for this one in the search
		limit = 10 * time.Second
	}
	if !world.AwaitAll(limit) {
		fmt.Fprintf(stderr, "%s: rank %d: %s\n", p.Name, world.Rank(), text)
		world.Abort(int(code))
	}
	all, err := world.Exchange(slices.Repeat([][]byte{append([]byte{byte(code)}, text...)}, world.Size()))
	if err != nil {
		return err
	}
	first := all[max(0, slices.IndexFunc(all, func(b []byte) bool { return len(b) > 1 }))]
	if world.Rank() == 0 && len(first) > 1 {
		fmt.Fprintf(stderr, "%s: %s\n", p.Name, first[1:])
	}
	world.Close(int(first[0]))
	return Verdict(first[0]).Err()
}

var errNotDistributed = errors.New("under MPI, check needs -model, -file or -mutate; -why, -witness and -larger work only in a single process")
