//go:build mpi

package mpi

// This file implements World with an MPI library, through cgo. It waits with non-blocking calls and sleeps, so that an idle
// rank uses no core.

/*
#cgo CFLAGS: -std=gnu23
#include <mpi.h>
#include <time.h>

// ending is a communicator for await_all alone, since other ranks may be in an exchange at that time.
static MPI_Comm ending;

static bool start(int *rank, int *size) {
	int provided, rc = MPI_Init_thread(nullptr, nullptr, MPI_THREAD_SERIALIZED, &provided);
	if (rc != MPI_SUCCESS || provided < MPI_THREAD_SERIALIZED) return false;
	MPI_Comm_rank(MPI_COMM_WORLD, rank);
	MPI_Comm_size(MPI_COMM_WORLD, size);
	MPI_Comm_dup(MPI_COMM_WORLD, &ending);
	return true;
}

// await polls a request, with pauses that double up to a limit. MPI's blocking calls spin, which
// takes a core from ranks that are still working on the same machine. It tests several times between
// two pauses, whose limit is in nanoseconds. It returns false after the given seconds, unless those are 0.
static bool await(MPI_Request *request, int tests, long longest_pause, double seconds) {
	struct timespec pause = {0, 20000};
	double began = MPI_Wtime();
	for (;;) {
		for (int i = 0, done; i < tests; i++) {
			MPI_Test(request, &done, MPI_STATUS_IGNORE);
			if (done) return true;
		}
		if (seconds > 0 && MPI_Wtime() - began > seconds) return false;
		nanosleep(&pause, nullptr);
		if (pause.tv_nsec < longest_pause) pause.tv_nsec *= 2;
	}
}

// Both exchanges complete before they return, so MPI keeps no pointer to Go's memory.
static void exchange_sizes(int *send, int *receive) {
	MPI_Request request;
	MPI_Ialltoall(send, 1, MPI_INT, receive, 1, MPI_INT, MPI_COMM_WORLD, &request);
	await(&request, 2, 2000000, 0);
}

static void exchange(void *send, int *send_sizes, int *send_at, void *receive, int *receive_sizes, int *receive_at) {
	MPI_Request request;
	MPI_Ialltoallv(send, send_sizes, send_at, MPI_BYTE, receive, receive_sizes, receive_at, MPI_BYTE, MPI_COMM_WORLD, &request);
	await(&request, 16, 300000, 0);
}

static bool await_all(double seconds) {
	MPI_Request request;
	MPI_Ibarrier(ending, &request);
	return await(&request, 2, 1000000, seconds);
}

static void abort_all(int code) { MPI_Abort(MPI_COMM_WORLD, code); }
*/
import "C"

import (
	"errors"
	"fmt"
	"math"
	"os"
	"runtime"
	"slices"
	"time"
	"unsafe"
)

// world is this process as a rank of MPI_COMM_WORLD.
type world struct {
	rank, size C.int
	// sent and received hold the messages of one exchange end to end, in the order of the ranks. The next one reuses them.
	sent, received []byte
}

// Start initializes MPI. An error in any later call ends all ranks, which is MPI's default.
func Start() (World, error) {
	runtime.LockOSThread() // MPI must be finalized on the thread that initialized it
	var rank, size C.int
	if !C.start(&rank, &size) {
		return nil, errors.New("MPI did not start with MPI_THREAD_SERIALIZED: use a library with thread support")
	}
	return &world{rank: rank, size: size}, nil
}

func (w *world) Rank() int { return int(w.rank) }
func (w *world) Size() int { return int(w.size) }

// Exchange takes two steps, since MPI must know the size of each message that it receives: first the sizes, then the bytes.
// Sizes and positions are C ints, which limits their sums.
func (w *world) Exchange(send [][]byte) ([][]byte, error) {
	ints := func() []C.int { return make([]C.int, w.size) }
	sendSizes, sendAt := ints(), ints() // by rank: the length of its message, and its position in w.sent
	receiveSizes, receiveAt := ints(), ints()
	w.sent = w.sent[:0]
	for to, b := range send {
		if to == w.Rank() {
			b = nil // this rank's own message bypasses MPI
		}
		sendSizes[to], sendAt[to] = C.int(len(b)), C.int(len(w.sent))
		w.sent = append(w.sent, b...)
		if len(w.sent) > math.MaxInt32 {
			return nil, errTooLarge
		}
	}

	C.exchange_sizes(&sendSizes[0], &receiveSizes[0])
	total := 0
	for from, n := range receiveSizes {
		receiveAt[from], total = C.int(total), total+int(n)
		if total > math.MaxInt32 {
			return nil, errTooLarge
		}
	}

	// The spare byte gives each buffer an address of its own, even if it is empty.
	w.sent = slices.Grow(w.sent, 1)
	w.received = slices.Grow(w.received[:0], total+1)[:total]
	C.exchange(unsafe.Pointer(unsafe.SliceData(w.sent)), &sendSizes[0], &sendAt[0], unsafe.Pointer(unsafe.SliceData(w.received)), &receiveSizes[0], &receiveAt[0])

	received := make([][]byte, w.size)
	for from := range received {
		received[from] = w.received[receiveAt[from]:][:receiveSizes[from]]
	}
	received[w.rank] = send[w.rank]
	return received, nil
}

var errTooLarge = fmt.Errorf("a round exceeds MPI's limit of %d bytes: use fewer workers in each rank", math.MaxInt32)

func (w *world) AwaitAll(limit time.Duration) bool {
	return bool(C.await_all(C.double(limit.Seconds())))
}
func (w *world) Abort(code int) { C.abort_all(C.int(code)) }

// Close finalizes MPI. It has a time limit because MPI_Finalize of MPICH 4.0 can hang forever over TCP.
func (w *world) Close(code int) {
	defer time.AfterFunc(20*time.Second, func() { os.Exit(code) }).Stop()
	C.MPI_Finalize()
}
