//go:build interop

package interop

// This file finds Java and the jars of the Kafka under test.

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/kafkatest/kafkajars"
)

// versionVar is the environment variable that selects the release; see internal/interop/README.md.
const versionVar = "QUORATE_KAFKA_VERSION"

// fetchTimeout limits Maven's first download.
const fetchTimeout = 150 * time.Second

// distribution is an Apache Kafka release, as a set of jars.
type distribution struct {
	version     string
	dir         string
	jars        []string
	java        string
	javaVersion string

	// cachedClasses has the flags that let a JVM start sooner, if its class path is exactly jars. It may be empty.
	cachedClasses []string
}

// resolve finds Java and Kafka's jars, in the cache or through Maven. It returns a [kafkajars.MissingError] if this
// machine lacks a prerequisite.
func resolve(version string) (*distribution, error) {
	java, javaVersion, err := kafkajars.ToolVersion("java")
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), fetchTimeout)
	defer cancel()
	r, err := kafkajars.Get(ctx, version, func(reason error) {
		if !errors.Is(reason, os.ErrNotExist) {
			fmt.Printf("interop: downloading the jars again: %v\n", reason)
		}
	})
	if err != nil {
		return nil, err
	}
	return &distribution{version: r.Version, dir: r.Dir, jars: r.Jars, java: java, javaVersion: "java " + javaVersion}, nil
}

func firstLines(s string, n int) string {
	lines := strings.SplitAfterN(s, "\n", n+1)
	return strings.Join(lines[:min(n, len(lines))], "")
}
