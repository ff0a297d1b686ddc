package doctor

import (
	"strings"
	"testing"
)

var missingTopicLines = map[string]string{
	"refusal": "WARN Auto topic creation failed for __consumer_offsets with error 'INVALID_REPLICATION_FACTOR'",
	"request": "INFO Sent auto-creation request for Set(__consumer_offsets) to the active controller.",
}

const topicCreatedLine = "INFO [QuorumController id=#] Replayed TopicRecord for topic __consumer_offsets with topic ID x."

// newLongScene returns a scene that is too long for an excerpt, in which a single refusal would be a finding.
func newLongScene() scene {
	s := newScene("1, 2, 3")
	for range maxExcerpt {
		s.at(20, 5, "INFO [BrokerServer id=#] Another line")
	}
	return s
}

// restartBroker stops a broker in the three seconds before it starts again.
func (s scene) restartBroker(second, broker int) {
	s.at(second-3, broker, "INFO [BrokerServer id=#] Transition from STARTED to SHUTTING_DOWN")
	s.at(second-2, broker, "INFO [BrokerServer id=#] shut down completed")
	s.startBroker(second, broker, "1, 2, 3", "advertised.listeners = PLAINTEXT://b#:9092")
}

// A broker requests an internal topic with the replication factor that it started with. So its restart ends the fault,
// unless the refusals continue.
func TestRestartEndsRefusalOfInternalTopic(t *testing.T) {
	cases := []struct {
		name      string
		restarted int // the broker that restarts at second 60
		lastAfter int // the second of broker 4's last line after that, or 0
		want      string
	}{
		{"another broker restarts", 5, 0, "internal-topic []"},
		{"no line after the restart", 4, 0, "healthy"},
		{"one line during the start", 4, 60, "healthy"},
		{"the lines continue", 4, 90, "internal-topic []"},
	}
	for kind, line := range missingTopicLines {
		for _, c := range cases {
			t.Run(kind+"/"+c.name, func(t *testing.T) {
				s := newLongScene()
				s.repeat(40, 56, 4, line)
				s.restartBroker(60, c.restarted)
				s.repeat(60, c.lastAfter, 4, line)
				expect(t, s.examine(t), c.want, "")
			})
		}
	}
}

// A restart ends only the refusals of that broker. The lines of all others count together, in whichever file they are.
func TestSeveralBrokersRequestInternalTopic(t *testing.T) {
	const reported = "internal-topic []"
	cases := []struct {
		name  string
		write func(s scene, line string, a, b int)
		want  string
	}{
		{"both continue", func(s scene, line string, a, b int) {
			s.repeat(30, 90, a, line)
			s.restartBroker(40, b)
			s.repeat(41, 91, b, line)
		}, reported},
		{"the restarted one logs the last line", func(s scene, line string, a, b int) {
			s.repeat(30, 90, a, line)
			s.restartBroker(60, b)
			s.repeat(91, 91, b, line)
		}, reported},
		{"only the one with the last line restarts", func(s scene, line string, a, b int) {
			s.repeat(30, 55, a, line)
			s.repeat(56, 56, b, line)
			s.restartBroker(60, b)
		}, reported},
		{"both restart", func(s scene, line string, a, b int) {
			s.repeat(30, 55, a, line)
			s.repeat(30, 55, b, line)
			s.restartBroker(60, a)
			s.restartBroker(70, b)
		}, "healthy"},
		{"each logs two lines", func(s scene, line string, a, b int) {
			s.repeat(30, 32, a, line)
			s.repeat(60, 62, b, line)
		}, reported},
		{"two lines each, minutes apart", func(s scene, line string, a, b int) {
			s.repeat(30, 32, a, line)
			s.repeat(160, 162, b, line)
		}, "healthy"},
		{"the topic is created", func(s scene, line string, a, b int) {
			s.repeat(30, 90, a, line)
			s.repeat(30, 90, b, line)
			s.at(91, 1, topicCreatedLine)
		}, "healthy"},
	}
	for kind, line := range missingTopicLines {
		for order, brokers := range map[string][2]int{"4 and 5": {4, 5}, "5 and 4": {5, 4}} {
			for _, c := range cases {
				t.Run(kind+"/"+order+"/"+c.name, func(t *testing.T) {
					s := newLongScene()
					c.write(s, line, brokers[0], brokers[1])
					expect(t, s.examine(t), c.want, "")
				})
			}
		}
	}
}

// A broker may log a refusal after the topic has been created, since the response was late or the clocks differ.
func TestRefusalAfterCreationOfInternalTopic(t *testing.T) {
	const createdLog = "INFO Created log for partition __consumer_offsets-1 in /d/__consumer_offsets-1 with properties {}"
	refusal := missingTopicLines["refusal"]
	cases := []struct {
		name  string
		write func(s scene)
		want  string
	}{
		{"of the same broker", func(s scene) {
			s.at(91, 1, topicCreatedLine)
			s.at(92, 4, "%s", refusal)
		}, "unknown"}, // its errors continue until the logs end
		{"of another broker", func(s scene) {
			s.at(91, 1, topicCreatedLine)
			s.at(92, 5, "%s", refusal)
		}, "healthy"},
		{"of the broker that has created a partition", func(s scene) {
			s.at(91, 4, createdLog)
			s.at(92, 4, "%s", refusal)
		}, "unknown"},
		{"of another broker, a minute later", func(s scene) {
			s.at(91, 1, topicCreatedLine)
			s.at(150, 5, "%s", refusal)
		}, "healthy"},
		{"for a minute, as after a deletion", func(s scene) {
			s.at(91, 1, topicCreatedLine)
			s.repeat(100, 160, 4, refusal)
		}, "internal-topic []"},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			s := newLongScene()
			s.repeat(30, 90, 4, refusal)
			c.write(s)
			expect(t, s.examine(t), c.want, "")
		})
	}
}

// The controller logs the same refusals as the brokers, but does not say whose request it was.
func TestControllerRefusesInternalTopic(t *testing.T) {
	const (
		reported = "internal-topic []"
		result   = "INFO [QuorumController id=#] CreateTopics result(s): CreatableTopic(name='__consumer_offsets'): INVALID_REPLICATION_FACTOR (error)"
	)
	cases := []struct {
		name  string
		write func(s scene, brokersLine string)
		want  string
	}{
		{"no broker logs a request", func(s scene, _ string) {
			s.repeat(30, 54, 1, result)
			s.restartBroker(60, 4)
		}, reported},
		{"two requests that both sides log", func(s scene, line string) {
			for _, second := range []int{30, 60} {
				s.at(second, 1, result)
				s.at(second, 4, "%s", line)
			}
		}, "healthy"},
		{"the requesters restart in turn", func(s scene, line string) {
			s.repeat(30, 64, 1, result)
			s.repeat(30, 54, 4, line)
			s.repeat(30, 64, 5, line)
			s.restartBroker(60, 4)
			s.restartBroker(70, 5)
		}, "healthy"},
		{"one of two requesters restarts", func(s scene, line string) {
			s.repeat(30, 54, 1, result)
			s.repeat(30, 54, 4, line)
			s.at(54, 5, "%s", line)
			s.restartBroker(60, 4)
		}, reported},
		{"a requester of long ago restarts", func(s scene, line string) {
			s.at(30, 4, "%s", line)
			s.repeat(300, 360, 1, result)
			s.restartBroker(365, 4)
		}, reported},
		{"the requester restarts, and its clock is 20 seconds behind", func(s scene, line string) {
			s.repeat(50, 74, 1, result)
			s.repeat(30, 54, 4, line)
			s.restartBroker(120, 4)
		}, "healthy"},
		{"a broker that asked until a minute before the last refusal restarts", func(s scene, line string) {
			s.repeat(30, 114, 1, result)
			s.repeat(30, 54, 4, line)
			s.restartBroker(120, 4)
		}, reported},
		{"the requester of another topic restarts", func(s scene, line string) {
			s.repeat(30, 54, 1, result)
			s.repeat(30, 54, 4, strings.ReplaceAll(line, "__consumer_offsets", "__transaction_state"))
			s.restartBroker(60, 4)
		}, reported},
		{"the refusals continue after the known requester's restart", func(s scene, line string) {
			s.repeat(30, 80, 1, result) // within 30 seconds of the last request
			s.repeat(30, 54, 4, line)
			s.restartBroker(60, 4)
		}, reported},
	}
	for kind, line := range missingTopicLines {
		for _, c := range cases {
			t.Run(kind+"/"+c.name, func(t *testing.T) {
				s := newLongScene()
				c.write(s, line)
				expect(t, s.examine(t), c.want, "")
			})
		}
	}
}
