// Package kafkajars finds Java, and downloads the jars of an Apache Kafka release into a cache through Maven.
package kafkajars

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// cacheVar is the environment variable that overrides the cache directory.
const cacheVar = "QUORATE_INTEROP_CACHE"

// Release is an Apache Kafka release in the cache.
type Release struct {
	Version string
	Dir     string
	Jars    []string
	// Note is a line for the user if the newest release was taken from the cache, and not from the repository.
	Note string
	// tests is set if the jars are those of the release's tests.
	tests bool
}

// MissingError names a prerequisite that this machine lacks.
type MissingError struct{ What string }

func (e *MissingError) Error() string { return e.What }

// Cache returns the cache directory.
func Cache() (string, error) {
	if cache := os.Getenv(cacheVar); cache != "" {
		return filepath.Abs(cache)
	}
	base, err := os.UserCacheDir()
	if err != nil {
		return "", &MissingError{fmt.Sprintf("no cache directory for Kafka's jars: %v; set %s", err, cacheVar)}
	}
	return filepath.Join(base, "quorate", "interop"), nil
}

// Tool returns the path of java or javac, from JAVA_HOME or PATH. It must be of Java 25 or later.
func Tool(name string) (string, error) {
	path, _, err := ToolVersion(name)
	return path, err
}

// ToolVersion is like Tool, and also returns the version.
func ToolVersion(name string) (path, version string, err error) {
	path = name
	missing := name + " was not found: install a JDK, 25 or later, or set JAVA_HOME"
	if home := os.Getenv("JAVA_HOME"); home != "" {
		path = filepath.Join(home, "bin", name)
		missing = fmt.Sprintf("JAVA_HOME is %q, which has no bin/%s: point it to a JDK, 25 or later, or unset it", home, name)
	}
	if path, err = exec.LookPath(path); err != nil {
		return "", "", &MissingError{missing}
	}
	out, err := exec.Command(path, "-version").CombinedOutput()
	m := regexp.MustCompile(`(?:version "|javac )((\d+)[^"\s]*)`).FindStringSubmatch(string(out))
	if err != nil || m == nil {
		return "", "", &MissingError{fmt.Sprintf("%s -version: %v %q", path, err, out)}
	}
	if major, _ := strconv.Atoi(m[2]); major < 25 {
		return "", "", &MissingError{fmt.Sprintf("%s is of Java %s: install a JDK, 25 or later, or set JAVA_HOME", path, m[1])}
	}
	return path, m[1], nil
}

var versionPattern = regexp.MustCompile(`^\d+\.\d+\.\d+$`)

// IsVersion reports whether s has the form of a release's version, such as 4.1.0.
func IsVersion(s string) bool { return versionPattern.MatchString(s) }

// newestTested is the newest release that this project was tested with.
const newestTested = "4.4.0"

// Get returns a release from the cache, or downloads it. The empty version means the newest 4.x in the repository,
// unless the cache has newestTested or a later one. downloading is called with the reason before a download.
func Get(ctx context.Context, version string, downloading func(reason error)) (*Release, error) {
	if version != "" && !IsVersion(version) {
		return nil, fmt.Errorf("%q is not a Kafka version, such as 4.1.0", version)
	}
	cache, err := Cache()
	if err != nil {
		return nil, err
	}
	cached := newestIn(cache)
	if version != "" || cached == "" {
		return get(ctx, cache, &Release{Version: version}, downloading)
	}
	note := fmt.Sprintf("latest is Kafka %s, the newest in the cache; name a later release to download it", cached)
	if compareVersions(cached, newestTested) < 0 {
		r, err := get(ctx, cache, &Release{}, downloading)
		if err == nil || ctx.Err() != nil {
			return r, err
		}
		note = fmt.Sprintf("using Kafka %s from the cache, although %s exists: %v", cached, newestTested, err)
	}
	return get(ctx, cache, &Release{Version: cached, Note: note}, downloading)
}

func get(ctx context.Context, cache string, r *Release, downloading func(reason error)) (*Release, error) {
	err := os.ErrNotExist
	if r.Version != "" {
		if err = r.load(cache); err == nil {
			return r, nil
		}
	}
	downloading(err)
	if err := r.fetch(ctx, cache); err != nil {
		return nil, err
	}
	return r, r.load(cache)
}

// pom is the template of a Maven project that requests artifacts. Maven resolves them with the repositories,
// mirrors and proxies in the user's settings.
const pom = `<project xmlns="http://maven.apache.org/POM/4.0.0">
<modelVersion>4.0.0</modelVersion><groupId>quorate</groupId><artifactId>interop</artifactId><version>1</version>
<dependencies>%s</dependencies></project>
`

// newest requests the newest Kafka without its dependencies. Otherwise Maven would read the dependencies of every
// version.
const newest = `<dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>[4.0.0,4.999]</version>
<exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>`

// all requests a Kafka version with its tools and its distribution's logging libraries, but without Kafka Connect.
const all = `<dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>%[1]s</version></dependency>
<dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-tools</artifactId><version>%[1]s</version>
<exclusions><exclusion><groupId>org.apache.kafka</groupId><artifactId>connect-runtime</artifactId></exclusion></exclusions></dependency>
<dependency><groupId>org.apache.logging.log4j</groupId><artifactId>log4j-slf4j-impl</artifactId><version>2.25.5</version></dependency>`

var versionDir = regexp.MustCompile(`^4\.\d+\.\d+$`)

// newestIn returns the newest version in the cache, or "" if there is none.
func newestIn(cache string) string {
	entries, _ := os.ReadDir(cache) // a missing cache has no entries
	var found []string
	for _, e := range entries {
		if versionDir.MatchString(e.Name()) {
			found = append(found, e.Name())
		}
	}
	if len(found) == 0 {
		return ""
	}
	return slices.MaxFunc(found, compareVersions)
}

func compareVersions(a, b string) int {
	number := func(v string) (n []int) {
		for part := range strings.SplitSeq(v, ".") {
			i, _ := strconv.Atoi(part)
			n = append(n, i)
		}
		return n
	}
	return slices.Compare(number(a), number(b))
}

// sums names the file with each jar's checksum, in sha256sum format.
const sums = "SHA256SUMS"

// load verifies the jars in the cache.
func (r *Release) load(cache string) error {
	r.Dir = r.dirIn(cache)
	text, err := os.ReadFile(filepath.Join(r.Dir, sums))
	if err != nil {
		return err
	}
	r.Jars = nil
	for line := range strings.Lines(string(text)) {
		want, name, ok := strings.Cut(strings.TrimSuffix(line, "\n"), "  ")
		if !ok || name != filepath.Base(name) {
			return fmt.Errorf("%s: line %q", filepath.Join(r.Dir, sums), line)
		}
		jar := filepath.Join(r.Dir, name)
		b, err := os.ReadFile(jar)
		if err != nil {
			return err
		}
		if have := fmt.Sprintf("%x", sha256.Sum256(b)); have != want {
			return fmt.Errorf("%s has checksum %s, want %s", jar, have, want)
		}
		r.Jars = append(r.Jars, jar)
	}
	if len(r.Jars) == 0 {
		return fmt.Errorf("%s is empty", filepath.Join(r.Dir, sums))
	}
	return nil
}

// fetch runs Maven to copy the jars into the cache. The directory is renamed into place once it is complete.
func (r *Release) fetch(ctx context.Context, cache string) error {
	mvn, err := exec.LookPath("mvn")
	if err != nil {
		return &MissingError{fmt.Sprintf("Kafka's jars are not in %s, and mvn is not installed to download them", cache)}
	}
	if err := os.MkdirAll(cache, 0o755); err != nil {
		return &MissingError{err.Error()}
	}
	tmp, err := os.MkdirTemp(cache, "fetching")
	if err != nil {
		return &MissingError{err.Error()}
	}
	defer os.RemoveAll(tmp)
	copyJars := func(dependencies, to string) error {
		file := filepath.Join(tmp, to+".xml")
		if err := os.WriteFile(file, fmt.Appendf(nil, pom, dependencies), 0o644); err != nil {
			return err
		}
		// -C: a download whose checksum is not that of the repository fails.
		cmd := exec.CommandContext(ctx, mvn, "-B", "-q", "-C", "-f", file, "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies",
			"-DincludeScope=runtime", "-DoutputDirectory="+filepath.Join(tmp, to))
		out, err := cmd.CombinedOutput()
		if ctx.Err() != nil {
			return &MissingError{fmt.Sprintf("Maven did not fetch Kafka's jars: %v", ctx.Err())}
		}
		if err != nil {
			return &MissingError{fmt.Sprintf("Maven cannot resolve Kafka's jars: %v: %s", err, mavenReason(string(out)))}
		}
		return nil
	}
	if r.Version == "" {
		if err := copyJars(newest, "newest"); err != nil {
			return err
		}
		found, err := filepath.Glob(filepath.Join(tmp, "newest", "kafka_2.13-*.jar"))
		if err != nil || len(found) != 1 {
			return fmt.Errorf("want exactly one jar of the newest Kafka, got %q (%v)", found, err)
		}
		r.Version = strings.TrimSuffix(strings.TrimPrefix(filepath.Base(found[0]), "kafka_2.13-"), ".jar")
	}
	if err := copyJars(r.dependencies(), "all"); err != nil {
		return err
	}
	dir := filepath.Join(tmp, "all")
	jars, err := filepath.Glob(filepath.Join(dir, "*.jar"))
	if err != nil {
		return err
	}
	var list []byte
	for _, jar := range jars {
		b, err := os.ReadFile(jar)
		if err != nil {
			return err
		}
		list = fmt.Appendf(list, "%x  %s\n", sha256.Sum256(b), filepath.Base(jar))
	}
	if err := os.WriteFile(filepath.Join(dir, sums), list, 0o644); err != nil {
		return err
	}
	return r.install(dir, cache)
}

// install renames a complete download into place. It keeps an intact copy, which another process may be using.
func (r *Release) install(dir, cache string) error {
	to := r.dirIn(cache)
	if os.Rename(dir, to) == nil || r.load(cache) == nil {
		return nil
	}
	if err := os.RemoveAll(to); err != nil {
		return err
	}
	return os.Rename(dir, to)
}

// mavenReason returns the errors in Maven's output, without the JVM's notices before them and the advice after them.
func mavenReason(out string) string {
	out = out[max(strings.Index(out, "[ERROR]"), 0):]
	out, _, _ = strings.Cut(out, "-> [Help")
	return strings.TrimSpace(out)
}
