//go:build interop

package interop

// This file keeps Kafka's classes in the JVM's ahead-of-time cache. Loading and linking them is most of the start of a server or a tool.

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/internal/kafkatest/kafkajars"
	"github.com/quorate/quorate/internal/shared/launch"
)

// classCacheFlags keep machine code out of the cache, since that depends on the processor, and the JVM's remarks out of the tools' output.
var classCacheFlags = []string{"-XX:+UnlockDiagnosticVMOptions", "-XX:-AOTAdapterCaching", "-Xlog:aot*=off,cds*=off"}

// cacheClasses sets cachedClasses. The cache is made once for each JVM and set of jars.
func (d *distribution) cacheClasses() error {
	cache, err := kafkajars.Cache()
	if err != nil {
		return err
	}
	key := fmt.Sprint(d.javaVersion, javaFlags, classCacheFlags)
	for _, name := range append([]string{d.java}, d.jars...) {
		info, err := os.Stat(name)
		if err != nil {
			return err
		}
		key += fmt.Sprint(name, info.ModTime().Unix()) // the JVM ignores a cache if these differ
	}
	file := filepath.Join(cache, fmt.Sprintf("classes-%.12x.aot", sha256.Sum256([]byte(key))))
	if _, err := os.Stat(file); err != nil {
		if err := d.recordClasses(file); err != nil {
			return err
		}
	}
	d.cachedClasses = append([]string{"-XX:AOTCache=" + file}, classCacheFlags...)
	return nil
}

// recordClasses starts and stops a node that is both broker and controller, and writes its classes to a file.
func (d *distribution) recordClasses(file string) error {
	dir, err := os.MkdirTemp(filepath.Dir(file), "recording")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	var addrs [2]string
	for i := range addrs {
		addr, release, err := loopback.Hold()
		if err != nil {
			return err
		}
		defer release()
		addrs[i] = addr
	}
	settings, err := filepath.Abs(logSettings)
	if err != nil {
		return err
	}
	config := fmt.Sprintf(`process.roles=broker,controller
node.id=1
listeners=PLAINTEXT://%s,CONTROLLER://%s
controller.listener.names=CONTROLLER
controller.quorum.voters=1@%[2]s
log.dirs=data
log.cleaner.dedupe.buffer.size=2097152
`, addrs[0], addrs[1])
	if err := os.WriteFile(filepath.Join(dir, "config"), []byte(config), 0o644); err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(context.Background(), 3*waitTimeout) // to format, to start and to write the cache
	defer cancel()
	java := func(args ...string) *exec.Cmd {
		common := []string{"-Dlog4j2.configurationFile=" + settings, "-Dinterop.log=log", "-cp", strings.Join(d.jars, ":")}
		cmd := exec.CommandContext(ctx, d.java, slices.Concat(javaFlags, classCacheFlags, common, args)...)
		cmd.Dir = dir
		return cmd
	}
	if out, err := java(storageTool, "format", "-c", "config", "-t", "MkU3OEVBNTcwNTJENDM2Qk").CombinedOutput(); err != nil {
		return fmt.Errorf("format: %w\n%s", err, out)
	}
	server, err := launch.Start(java("-XX:AOTCacheOutput=classes", kafkaServer, "config"))
	if err != nil {
		return err
	}
	for ; server.Running(); time.Sleep(100 * time.Millisecond) {
		if log, _ := os.ReadFile(filepath.Join(dir, "log")); strings.Contains(string(log), kafkaStarted) {
			_ = server.Process.Signal(syscall.SIGTERM) // it may have ended
			break
		}
	}
	_ = server.Wait() // the exit code is that of the signal
	if !strings.Contains(server.Output(), "AOTCache creation is complete") {
		return fmt.Errorf("the JVM has written no cache:\n%s", launch.Tail(server.Output(), 2000))
	}
	return os.Rename(filepath.Join(dir, "classes"), file)
}
