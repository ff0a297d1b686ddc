package jvm

// This file compiles the Java host for one build of Kafka.

import (
	"archive/zip"
	"bytes"
	"context"
	"crypto/sha256"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"

	"github.com/quorate/quorate/internal/kafkatest/kafkajars"
)

//go:embed java/*.java
var sources embed.FS

// Program is the host, compiled for one Kafka build.
type Program struct {
	java      string
	classPath []string
	// noController is the reason why controllerSource was left out, or nil.
	noController error

	mu      sync.Mutex
	origins []Origin
}

// Files in the directory of a compiled host.
const (
	agentJar = "agent.jar"
	// controllerSource fits only recent builds. If it does not compile, controllerErrors has the reason.
	controllerSource = "Controller.java"
	controllerErrors = "Controller.errors"
)

// javaCommand returns a command for java or javac. In the C locale, they could not open a path that is not ASCII.
func javaCommand(ctx context.Context, tool string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, tool, args...)
	if runtime.GOOS == "linux" {
		cmd.Env = append(os.Environ(), "LC_ALL=C.UTF-8")
	}
	return cmd
}

// Compile compiles the host against the jars and classes in the given files and directories. Earlier ones take
// precedence, and classes take precedence over the jars beside them. The result is kept in the cache directory.
func Compile(ctx context.Context, cache string, roots ...string) (*Program, error) {
	var b build
	var origins []Origin
	for _, root := range roots {
		before := len(b.classPath)
		if err := b.add(root); err != nil {
			return nil, err
		}
		origins = append(origins, Origin{Path: root, entries: len(b.classPath) - before})
	}
	if !b.classes["org.apache.kafka.raft.KafkaRaftClient"] {
		return nil, fmt.Errorf("%s: no jar or class directory has org.apache.kafka.raft.KafkaRaftClient: name a Kafka distribution, a built source tree, or a release such as 4.1.0",
			strings.Join(roots, ", "))
	}
	java, err := kafkajars.Tool("java")
	if err != nil {
		return nil, err
	}
	files, err := b.adaptedSources()
	if err != nil {
		return nil, err
	}
	key := sha256.Sum256(fmt.Append(nil, java, files, b.stamps))
	classes := filepath.Join(cache, fmt.Sprintf("host-%x", key[:12]))
	if _, err := os.Stat(classes); err != nil {
		if err := b.javac(ctx, files, classes); err != nil {
			return nil, err
		}
	}
	p := &Program{java: java, classPath: append([]string{classes}, b.classPath...), origins: origins}
	if out, err := os.ReadFile(filepath.Join(classes, controllerErrors)); err == nil {
		p.noController = fmt.Errorf("the host of the controller does not compile against this build:\n%s", out)
	}
	return p, nil
}

// build is the class path of a Kafka build.
type build struct {
	classPath []string
	classes   map[string]bool // Kafka's classes, by full name
	stamps    []string        // change when a file changes
}

// skipped matches the jars and directories that the host must not load: tests, sources, and bindings of the logging
// library, which would print.
var skipped = regexp.MustCompile(`-(tests?|test-fixtures|sources|javadoc|scaladoc)\.jar$|^(log4j-slf4j|slf4j-(reload4j|log4j|simple)|logback|gradle)|^(\.git|\.gradle|test|testFixtures)$`)

func (b *build) add(root string) error {
	root, err := filepath.Abs(root)
	if err == nil {
		root, err = filepath.EvalSymlinks(root)
	}
	if err != nil {
		return err
	}
	if b.classes == nil {
		b.classes = map[string]bool{}
	}
	var directories, jars []string
	err = filepath.WalkDir(root, func(file string, d fs.DirEntry, err error) error {
		switch name := filepath.ToSlash(file); {
		case err != nil:
			return err
		case file != root && skipped.MatchString(d.Name()):
			if d.IsDir() {
				return fs.SkipDir
			}
		case strings.HasSuffix(name, ".jar"):
			jars = append(jars, file)
			return errors.Join(b.stamp(file), b.addJar(file))
		case strings.HasSuffix(name, ".class") || strings.HasSuffix(name, "/kafka/kafka-version.properties"):
			at := strings.LastIndex(name, "/org/apache/kafka/")
			if at < 0 {
				at = strings.LastIndex(name, "/kafka/")
			}
			if at < 0 {
				return nil
			}
			if !slices.Contains(directories, file[:at]) {
				directories = append(directories, file[:at])
			}
			b.addClass(name[at+1:])
			return b.stamp(file)
		}
		return nil
	})
	if err == nil && len(directories)+len(jars) == 0 {
		return fmt.Errorf("%s has no jars and no classes of Kafka; unpack an archive, or build a source tree with `./gradlew jar`", root)
	}
	b.classPath = slices.Concat(b.classPath, directories, jars)
	return err
}

func (b *build) stamp(file string) error {
	info, err := os.Stat(file)
	if err == nil {
		b.stamps = append(b.stamps, fmt.Sprint(file, info.Size(), info.ModTime().UnixNano()))
	}
	return err
}

func (b *build) addJar(file string) error {
	jar, err := zip.OpenReader(file)
	if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	for _, f := range jar.File {
		b.addClass(f.Name)
	}
	return jar.Close()
}

func (b *build) addClass(file string) {
	if name, ok := strings.CutSuffix(file, ".class"); ok && strings.HasPrefix(name, "org/apache/kafka/") {
		b.classes[strings.ReplaceAll(name, "/", ".")] = true
	}
}

// formerNames lists the names that classes had in earlier releases.
var formerNames = map[string]string{
	"org.apache.kafka.raft.RaftLog":                         "org.apache.kafka.raft.ReplicatedLog",
	"org.apache.kafka.server.common.OffsetAndEpoch":         "org.apache.kafka.raft.OffsetAndEpoch",
	"org.apache.kafka.common.utils.internals.LogContext":    "org.apache.kafka.common.utils.LogContext",
	"org.apache.kafka.common.utils.internals.AppInfoParser": "org.apache.kafka.common.utils.AppInfoParser",
	"org.apache.kafka.common.record.internal.MemoryRecords": "org.apache.kafka.common.record.MemoryRecords",
}

var kafkaImport = regexp.MustCompile(`(?m)^import (org\.apache\.kafka\.[\w.]+);`)

// adaptedSources returns the host's source files, with the names that the imported classes have in this build.
func (b *build) adaptedSources() (map[string]string, error) {
	names, err := fs.Glob(sources, "java/*.java")
	if err != nil {
		return nil, err
	}
	files := map[string]string{}
	for _, name := range names {
		source, err := sources.ReadFile(name)
		if err != nil {
			return nil, err
		}
		text := string(source)
		for _, m := range kafkaImport.FindAllStringSubmatch(text, -1) {
			found, err := b.locate(m[1])
			if err != nil && path.Base(name) == controllerSource {
				continue // javac reports it
			}
			if err != nil {
				return nil, err
			}
			text = strings.Replace(text, m[0], "import "+found+";", 1)
			if was, now := simpleName(m[1]), simpleName(found); was != now {
				text = regexp.MustCompile(`\b`+was+`\b`).ReplaceAllString(text, now)
			}
		}
		files[path.Base(name)] = text
	}
	return files, nil
}

// locate returns the name of a class in this build: a former one, the given one, or the only one in another package.
func (b *build) locate(class string) (string, error) {
	for _, name := range []string{formerNames[class], class} { // until 4.0, OffsetAndEpoch is the name of two classes
		if b.classes[name] {
			return name, nil
		}
	}
	var moved []string
	for name := range b.classes {
		if simpleName(name) == simpleName(class) {
			moved = append(moved, name)
		}
	}
	if len(moved) != 1 {
		return "", fmt.Errorf("%w: the class %s is missing; Kafka 3.9 or later is needed, with the jars of kafka_2.13 and its dependencies", ErrUnknownBuild, class)
	}
	return moved[0], nil
}

func simpleName(class string) string { return class[strings.LastIndexByte(class, '.')+1:] }

// javac compiles the files into a directory, which is renamed into place once it is complete.
func (b *build) javac(ctx context.Context, files map[string]string, classes string) error {
	javac, err := kafkajars.Tool("javac")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(classes), 0o755); err != nil {
		return err
	}
	tmp, err := os.MkdirTemp(filepath.Dir(classes), "compiling")
	if err != nil {
		return err
	}
	defer os.RemoveAll(tmp)
	// Kafka's jars cause warnings about their manifests and annotations, which are not the host's.
	args := []string{
		"-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC", "--release", "25", "-proc:none", "-Werror", "-Xlint:all,-path,-classfile",
		"-sourcepath", ".", "-d", ".", "-cp", strings.Join(b.classPath, string(os.PathListSeparator)),
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(tmp, name), []byte(text), 0o644); err != nil {
			return err
		}
	}
	compile := func(names []string) ([]byte, error) {
		cmd := javaCommand(ctx, javac, slices.Concat(args, names)...)
		cmd.Dir = tmp
		return cmd.CombinedOutput()
	}
	names := slices.Sorted(maps.Keys(files))
	out, err := compile(names)
	if err != nil && bytes.Contains(out, []byte(controllerSource)) {
		if err := os.WriteFile(filepath.Join(tmp, controllerErrors), out, 0o644); err != nil {
			return err
		}
		out, err = compile(slices.DeleteFunc(names, func(name string) bool { return name == controllerSource }))
	}
	if ctx.Err() != nil {
		return ctx.Err()
	} else if err != nil {
		return fmt.Errorf("%w: the host does not compile against it:\n%s", ErrUnknownBuild, out)
	}
	if err := writeAgentJar(filepath.Join(tmp, agentJar)); err != nil {
		return err
	}
	if err := os.Rename(tmp, classes); err != nil {
		if _, missing := os.Stat(classes); missing != nil { // otherwise another process was faster
			return err
		}
	}
	return nil
}

// writeAgentJar writes a jar that only names the agent, whose class is on the class path.
func writeAgentJar(name string) error {
	var content bytes.Buffer
	jar := zip.NewWriter(&content)
	manifest, err := jar.Create("META-INF/MANIFEST.MF")
	if err != nil {
		return err
	}
	_, err = fmt.Fprint(manifest, "Manifest-Version: 1.0\nPremain-Class: quorate.Agent\n")
	return errors.Join(err, jar.Close(), os.WriteFile(name, content.Bytes(), 0o644))
}
