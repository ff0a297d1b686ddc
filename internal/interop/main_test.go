//go:build interop

package interop

// This file prepares what all tests of this package need.

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/quorate/quorate/internal/kafkatest/kafkajars"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// kafka and kraftd are the two implementations under test.
var (
	kafka  *distribution
	kraftd string
)

// quorate builds the quorate program once, in kraftd's directory.
var quorate = sync.OnceValues(func() (string, error) {
	name := filepath.Join(filepath.Dir(kraftd), "quorate")
	out, err := exec.Command("go", "build", "-o", name, "../../cmd/quorate").CombinedOutput()
	if err != nil {
		err = fmt.Errorf("build quorate: %w\n%s", err, out)
	}
	return name, err
})

func TestMain(m *testing.M) {
	flag.Parse()
	os.Exit(prepare(m))
}

// prepare sets up and runs the tests, and returns the exit code. A missing prerequisite is reported, and is a
// failure only at the release level.
func prepare(m *testing.M) int {
	var err error
	if kafka, err = resolve(os.Getenv(versionVar)); err != nil {
		var missing *kafkajars.MissingError
		if errors.As(err, &missing) && !testlevel.AtLeast(testlevel.Release) {
			fmt.Printf("interop: SKIPPED: all tests: %v\n", err)
			return 0
		}
		fmt.Printf("interop: %v\n", err)
		return 1
	}
	fmt.Printf("interop: Apache Kafka %s, %d jars in %s, %s\n", kafka.version, len(kafka.jars), kafka.dir, kafka.javaVersion)
	if err := kafka.cacheClasses(); err != nil {
		fmt.Printf("interop: Kafka starts without a cache of its classes: %v\n", err)
	}
	dir, err := os.MkdirTemp("", "interop")
	if err != nil {
		fmt.Println(err)
		return 1
	}
	defer os.RemoveAll(dir)
	kraftd = filepath.Join(dir, "kraftd")
	if out, err := exec.Command("go", "build", "-o", kraftd, "../../cmd/kraftd").CombinedOutput(); err != nil {
		fmt.Printf("interop: build kraftd: %v\n%s", err, out)
		return 1
	}
	return m.Run()
}
