//go:build interop

package interop

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/properties"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// validFiles are a controller, a broker and a combined node.
var validFiles = []map[string]string{
	{"node.id": "1", "process.roles": "controller", "listeners": "C://:9093"},
	{"node.id": "4", "process.roles": "broker", "listeners": "PLAINTEXT://:9092"},
	{"node.id": "1", "process.roles": "broker,controller", "listeners": "PLAINTEXT://:9092,C://:9093"},
}

// otherValues are changes to those files. "-" removes a setting.
var otherValues = map[string][]string{
	"node.id":       {"1", "4", "-1", "x"},
	"process.roles": {"broker", "controller", "controller,broker", "Broker"},
	"listeners": {"-", "C://:9093", "PLAINTEXT://0.0.0.0:9092,C://0.0.0.0:9093", "A://:9092,B://:9094,C://:9093", "A://:9092", "a://:9092,c://:9093",
		"PLAINTEXT://:9093,C://:9093", "PLAINTEXT://[::]:9092,C://:9093", "h:9092", "PLAINTEXT://:0", "SSL://:9092,C://:9093"},
	"advertised.listeners": {"PLAINTEXT://h:9092", "PLAINTEXT://h:9092,C://h:9093", "C://h:9093", "A://h:9092", "A://h:9092,B://h:9092",
		"PLAINTEXT://0.0.0.0:9092", "PLAINTEXT://:9092", "h:9092"},
	"controller.listener.names": {"-", "c", "C,D", "D", "PLAINTEXT"},
	"listener.security.protocol.map": {"C:PLAINTEXT", "C:PLAINTEXT,PLAINTEXT:PLAINTEXT", "A:SSL,B:PLAINTEXT,C:PLAINTEXT", "a:plaintext,c:plaintext",
		"PLAINTEXT:PLAINTEXT", "C:TLS", "C"},
	"controller.quorum.voters":            {"-", "1@:9093", "1@0.0.0.0:9093", "2@h:9093", "1@h:9093,4@h:9093", "h:9093", "1@h", "1@C://h:9093", "1@h:1,1@h:2"},
	"controller.quorum.bootstrap.servers": {"h:9093", "C://h:9093", "1@h:9093", "h"},
	"controller.quorum.auto.join.enable":  {"true"},
	"controller.quorum.fetch.timeout.ms":  {"0", "1", "2s"},
	"inter.broker.listener.name":          {"A", "a", "PLAINTEXT", "C"},
	"security.inter.broker.protocol":      {"PLAINTEXT", "SSL"},
	"log.dirs":                            {"/a", "/a,/a"},
	"num.partitions":                      {"0", "3", ""},
	"log.retention.hours":                 {"-1", "168 # a week"},
	"auto.create.topics.enable":           {"TRUE", "yes"},
}

// TestValidateFiles passes random changes of valid files to Kafka and to the doctor's validator, which must accept all that
// Kafka does, and refuse most others.
func TestValidateFiles(t *testing.T) {
	testlevel.Require(t, testlevel.Release) // starts another JVM
	random, keys := rand.New(rand.NewPCG(1, 1)), slices.Sorted(maps.Keys(otherValues))
	var files []string
	for range 5000 {
		settings := map[string]string{"controller.listener.names": "C", "controller.quorum.voters": "1@h:9093"}
		maps.Copy(settings, validFiles[random.IntN(len(validFiles))])
		for range 1 + random.IntN(3) {
			key := keys[random.IntN(len(keys))]
			settings[key] = otherValues[key][random.IntN(len(otherValues[key]))]
		}
		var lines []string
		for _, key := range slices.Sorted(maps.Keys(settings)) {
			if settings[key] != "-" {
				lines = append(lines, key+"="+settings[key])
			}
		}
		files = append(files, strings.Join(lines, "\t"))
	}
	files = slices.Compact(slices.Sorted(slices.Values(files)))
	cmd := javaCommand(t.Context(), t, filepath.Join(t.TempDir(), "log"), "testdata/Configurations.java")
	cmd.Stdin = strings.NewReader(strings.Join(files, "\n"))
	out, err := cmd.Output()
	require.NoError(t, err)
	verdicts := strings.Split(strings.TrimSpace(string(out)), "\n")
	require.Len(t, verdicts, len(files))

	invalid, found := 0, 0
	for i, file := range files {
		entries, err := properties.Parse([]byte(strings.ReplaceAll(file, "\t", "\n")))
		require.NoError(t, err)
		errs := config.Validate("file", entries, true)
		if verdicts[i] == "ok" {
			if errs != nil {
				t.Errorf("Kafka accepts %s: %v", file, errs[0])
			}
		} else if invalid++; errs != nil {
			found++
		} else {
			t.Logf("only Kafka refuses %s: %s", file, verdicts[i])
		}
	}
	fmt.Printf("interop: Kafka refuses %d of %d files, and the validator %d of those\n", invalid, len(files), found)
	assert.GreaterOrEqual(t, 10*found, 9*invalid)
}
