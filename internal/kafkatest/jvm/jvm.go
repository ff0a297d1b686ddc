// Package jvm runs replicas of Apache Kafka's KafkaRaftClient in a Java process, over a pipe.
//
// [Compile] finds the classes of a Kafka build, and compiles the host in java/ against them. [Program.Start] starts
// a JVM, which is a [peer.Build]. The JVM opens no socket, and runs all replicas in one thread.
package jvm

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kbin"

	"github.com/quorate/quorate/internal/kafkatest/peer"
)

// batchLimit bounds the real time of one batch of calls, in case Kafka's code loops or blocks.
const batchLimit = time.Minute

// JVM is a running host. Different processes may be called concurrently. Their calls travel in batches, because a
// round trip through the pipe costs as much as a step of a replica.
type JVM struct {
	program  *Program
	cmd      *exec.Cmd
	in       io.WriteCloser
	out      *bufio.Reader
	stderr   bytes.Buffer
	watchdog *time.Timer

	release  string
	versions map[int16]int16
	slots    atomic.Int32
	calls    chan *process
}

// Start starts a JVM with additional options.
func (p *Program) Start(ctx context.Context, options ...string) (*JVM, error) {
	args := []string{"-Xmx300m", "-Xmn48m", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-XX:+DisplayVMOutputToStderr", "-Xlog:disable"}
	// The profile is flat, so deep inlining costs the compiler more than it saves.
	args = append(args, "-XX:MaxInlineLevel=6", "-XX:FreqInlineSize=100", "-XX:InlineSmallCode=1000")
	if runtime.GOOS == "linux" {
		args = append(args, "-XX:+UseTransparentHugePages")
	}
	// The host fixes the iteration order of immutable sets. Code that was compiled earlier would keep the random one.
	args = append(args, "-XX:CompileCommand=quiet", "-XX:CompileCommand=CompileThresholdScaling,java.util.ImmutableCollections*::*,200.0")
	// The host and Kafka unmap files through Unsafe, and compression loads native code. Both would print warnings.
	args = append(args, "--sun-misc-unsafe-memory-access=allow", "--enable-native-access=ALL-UNNAMED")
	// Disk.java reads the paths of open files. The host's agent comes last, so that it sees the changes of the others.
	args = append(args, "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED", "--add-opens=java.base/java.io=ALL-UNNAMED")
	args = append(append(args, options...), "-javaagent:"+filepath.Join(p.classPath[0], agentJar))
	args = append(args, "-cp", strings.Join(p.classPath, string(os.PathListSeparator)), "quorate.Host")
	j := &JVM{program: p, cmd: javaCommand(ctx, p.java, args...), versions: map[int16]int16{}, calls: make(chan *process, 256)}
	j.cmd.Stderr = &j.stderr
	out, err := j.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if j.in, err = j.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	if err := j.cmd.Start(); err != nil {
		return nil, err
	}
	j.out = bufio.NewReaderSize(out, 1<<16)
	j.watchdog = time.AfterFunc(batchLimit, func() { _ = j.cmd.Process.Kill() })
	if _, err := j.out.ReadString(0); err != nil { // skip what the JVM or an agent printed
		return nil, j.failure(err)
	}
	greeting, err := j.read()
	if err != nil {
		return nil, err
	}
	in := kbin.Reader{Src: greeting}
	for j.release = string(in.Bytes()); len(in.Src) > 0; {
		api := in.Int16()
		j.versions[api] = in.Int16()
	}
	go j.serve()
	return j, nil
}

// Release implements [peer.Build].
func (j *JVM) Release() string { return j.release }

// MaxVersion implements [peer.Build].
func (j *JVM) MaxVersion(api int16) int16 { return j.versions[api] }

// CheckController implements [peer.Build].
func (j *JVM) CheckController() error { return j.program.noController }

// Open implements [peer.Build].
func (j *JVM) Open(c peer.Config) peer.Process {
	return &process{jvm: j, slot: j.slots.Add(1), config: c, done: make(chan error, 1)}
}

// Close ends the JVM, and returns the CPU time that it used. No call may be in progress.
func (j *JVM) Close() time.Duration {
	close(j.calls)
	if j.cmd.ProcessState == nil {
		j.watchdog.Reset(batchLimit)
		_ = j.in.Close() // a failure shows in the read
		if counts, err := j.read(); err == nil {
			j.program.noteSupplied(counts)
		}
	}
	j.wait()
	return j.cmd.ProcessState.UserTime() + j.cmd.ProcessState.SystemTime()
}

func (j *JVM) wait() {
	if j.cmd.ProcessState == nil {
		j.watchdog.Reset(batchLimit)
		_ = j.in.Close() // the host exits at the end of its input
		_ = j.cmd.Wait() // failure reports the exit status
		j.watchdog.Stop()
	}
}

type process struct {
	jvm          *JVM
	slot         int32
	config       peer.Config
	kind         int // the call's operation and API
	call, answer []byte
	done         chan error
	decoder      decoder
}

func (p *process) Call(c *peer.Call) (*peer.Result, error) {
	p.kind, p.call = int(c.Op)<<16|int(c.API), appendCall(p.call[:0], p.slot, c, &p.config)
	p.jvm.calls <- p
	if err := <-p.done; err != nil {
		return nil, err
	}
	return p.decoder.decode(p.answer)
}

// serve passes the waiting calls to the JVM. After an error, it fails all calls.
func (j *JVM) serve() {
	var batch []*process
	var buffer []byte
	var err error
	for first := range j.calls {
		batch = append(batch[:0], first)
		for runtime.Gosched(); len(j.calls) > 0; runtime.Gosched() { // let the other runs reach their next call
			for len(j.calls) > 0 {
				batch = append(batch, <-j.calls)
			}
		}
		// Like calls run the same code, which then stays in the processor's caches.
		slices.SortFunc(batch, func(a, b *process) int { return a.kind - b.kind })
		buffer = kbin.AppendInt32(buffer[:0], int32(len(batch)))
		for _, p := range batch {
			buffer = append(buffer, p.call...)
		}
		var answers kbin.Reader
		if err == nil {
			answers.Src, err = j.exchange(buffer)
		}
		for _, p := range batch {
			p.answer = answers.Bytes()
			p.done <- err
		}
	}
}

func (j *JVM) exchange(batch []byte) ([]byte, error) {
	j.watchdog.Reset(batchLimit)
	if _, err := j.in.Write(batch); err != nil {
		return nil, j.failure(err)
	}
	return j.read()
}

func (j *JVM) read() ([]byte, error) {
	var size [4]byte
	if _, err := io.ReadFull(j.out, size[:]); err != nil {
		return nil, j.failure(err)
	}
	answer := make([]byte, binary.BigEndian.Uint32(size[:]))
	if _, err := io.ReadFull(j.out, answer); err != nil {
		return nil, j.failure(err)
	}
	j.watchdog.Stop()
	return answer, nil
}

// ErrUnknownBuild is wrapped by the error for a build that lacks a class or method that the host needs.
var ErrUnknownBuild = errors.New("this Kafka build is not supported")

var unsupported = regexp.MustCompile(`(?:Releases\$Unsupported: |java\.lang\.((?:NoClassDefFound|NoSuchMethod|NoSuchField|AbstractMethod)Error: ))(.*)`)

// failure ends the JVM, and explains why the pipe broke.
func (j *JVM) failure(err error) error {
	hung := !j.watchdog.Stop()
	j.wait()
	if hung {
		return fmt.Errorf("the JVM did not answer within %v", batchLimit)
	}
	if m := unsupported.FindStringSubmatch(j.stderr.String()); m != nil {
		return fmt.Errorf("%w: %s%s", ErrUnknownBuild, m[1], m[2])
	}
	return fmt.Errorf("the JVM ended (%v): %w\n%s", j.cmd.ProcessState, err, j.stderr.Bytes())
}
