package doctor

import "testing"

// A broker asks for an internal topic with the replication factor that it started with. So its restart ends the fault,
// unless the refusals continue.
func TestRestartCuresInternalTopic(t *testing.T) {
	lines := map[string]string{
		"refusal": "WARN Auto topic creation failed for __consumer_offsets with error 'INVALID_REPLICATION_FACTOR'",
		"request": "INFO Sent auto-creation request for Set(__consumer_offsets) to the active controller.",
	}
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
	for kind, line := range lines {
		for _, c := range cases {
			t.Run(kind+"/"+c.name, func(t *testing.T) {
				s := newScene("1, 2, 3")
				for range maxExcerpt { // in an excerpt, a single refusal is a finding
					s.at(20, 5, "INFO [BrokerServer id=#] Another line")
				}
				s.repeat(40, 56, 4, line)
				s.at(57, c.restarted, "INFO [BrokerServer id=#] Transition from STARTED to SHUTTING_DOWN")
				s.at(58, c.restarted, "INFO [BrokerServer id=#] shut down completed")
				s.startBroker(60, c.restarted, "1, 2, 3", "advertised.listeners = PLAINTEXT://b#:9092")
				s.repeat(60, c.lastAfter, 4, line)
				expect(t, s.examine(t), c.want, "")
			})
		}
	}
}
