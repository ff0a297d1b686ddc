//go:build interop

package interop

import (
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/kafkatest/kafkajars"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

const decidedByController = `[dD]eleteTopics|[cC]reatePartitions|(?:incrementalA|IncrementalA|a|A)lterConfigs|[eE]lectLeaders|` +
	`(?:[aA]lter|[lL]ist)PartitionReassignments|(?:[cC]reate|[dD]elete)Acls|[aA]lterClientQuotas|[aA]lterUserScramCredentials|` +
	`(?:[cC]reate|[rR]enew|[eE]xpire)DelegationToken|[uU]pdateFeatures|[uU]nregister(?:Broker|Controller)|(?:[aA]dd|[rR]emove)RaftVoter`

var (
	// asksController matches a call of the admin client, a request or a tool that the controller decides. Tests of brokers
	// create topics too, so that counts only as a bare request or through the tool.
	asksController = regexp.MustCompile(` (?:\w*Admin(?:Client)?\.(?:` + decidedByController + `|describeMetadataQuorum) |` +
		`(?:` + decidedByController + `|CreateTopics|DescribeQuorum|BrokerRegistration|AllocateProducerIds)Request|` +
		`(?:Feature|Config|Acl|ReassignPartitions|LeaderElection|MetadataQuorum)Command[.$]|TopicService\.(?:create|alter|delete)|` +
		`TopicCommand\$TopicService\.(?:create|alter|delete))`)
	// readsIdleController matches calls for the state that the JVM's controller has of its own, and not from kraftd's log.
	readsIdleController = regexp.MustCompile(` (?:ControllerServer\.(?:controllerApisHandlerPool|metrics|quorumControllerMetrics)|` +
		`SharedServer\.snapshotEmitter|RaftManager\.raftLog|Kafka(?:RaftManager|RaftClient)\.shutdown|` +
		`QuotaFactory\$QuotaManagers\.clientQuotaCallbackPlugin) `)
)

// TestSuiteSubjects reads the code of Kafka's tests, and counts those that send the controller a request of their own.
func TestSuiteSubjects(t *testing.T) {
	testlevel.Require(t, testlevel.Release)
	if kafka.version != suiteRelease {
		t.Skip("only counts Kafka's tests, of " + suiteRelease)
	}
	tests, err := kafkajars.GetTests(t.Context(), kafka.version, func(error) {})
	require.NoError(t, err)
	classPath := strings.Join(slices.Concat(kafka.jars, tests.Jars), ":")
	args := slices.Concat(javaFlags, []string{"-cp", classPath, "testdata/Subjects.java"}, suiteLines(t, "classes.txt"))
	out, err := exec.Command(kafka.java, args...).Output()
	require.NoError(t, err)

	reasons := suiteExceptions(t)
	methods, asking, listed := 0, 0, 0
	for line := range strings.Lines(string(out)) {
		line = strings.TrimSpace(line) + " "
		method, _, _ := strings.Cut(line, " ")
		if methods++; asksController.MatchString(line) {
			if asking++; reasons[method] != "" {
				listed++
			}
		}
		if readsIdleController.MatchString(line) {
			assert.NotEmpty(t, reasons[method], "%s says nothing about kraftd", method)
		}
	}
	fmt.Printf("interop: %d of %d methods send the controller a request; exceptions.txt lists %d of those\n", asking, methods, listed)
	require.Positive(t, asking)
}
