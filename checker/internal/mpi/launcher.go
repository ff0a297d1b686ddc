// Package mpi connects the ranks of a distributed search. It needs cgo and an MPI library, so it works only in
// programs that are built with the tag mpi:
//
//	CC=mpicc go build -tags mpi ./cmd/quorate
package mpi

import "strconv"

// Launched returns the rank and the number of ranks that an MPI launcher has put in the
// environment, or 0 and 1 if there are none.
func Launched(getenv func(string) string) (rank, size int) {
	for _, names := range [][2]string{
		{"OMPI_COMM_WORLD_RANK", "OMPI_COMM_WORLD_SIZE"}, // Open MPI
		{"PMI_RANK", "PMI_SIZE"},                         // MPICH, Intel MPI, srun --mpi=pmi2
		{"PMIX_RANK", "SLURM_STEP_NUM_TASKS"},            // srun --mpi=pmix
	} {
		rank, err1 := strconv.Atoi(getenv(names[0]))
		size, err2 := strconv.Atoi(getenv(names[1]))
		if err1 == nil && err2 == nil && 0 <= rank && rank < size {
			return rank, size
		}
	}
	return 0, 1
}
