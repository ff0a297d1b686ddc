//go:build !mpi

package mpi

import "errors"

// Start returns an error, since the program was built without MPI.
func Start() (World, error) {
	return nil, errors.New("this program was built without MPI, so each rank would repeat the whole search: build it with CC=mpicc go build -tags mpi, or pass -mpi=false")
}
