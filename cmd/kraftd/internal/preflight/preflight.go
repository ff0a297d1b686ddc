// Package preflight finds what would change if kraftd replaced a Kafka controller. It only reads files.
package preflight

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/kraftd"
	"github.com/quorate/quorate/internal/shared/charset"
)

// Report is the result of a check.
type Report struct {
	// Safe is set if there are no blockers.
	Safe bool `json:"safe"`
	// Blockers are problems that prevent kraftd from starting or break the cluster, and checks that could not be
	// completed.
	Blockers []string `json:"blockers"`
	// Differences change the controller's behavior without breaking the cluster.
	Differences []string `json:"differences"`
	// Ignored are the other keys that kraftd does not read.
	Ignored []string `json:"ignored"`
	// Checked lists what was read successfully.
	Checked []string `json:"checked"`
}

type checker struct {
	Report
	config *config.Config
	// image is nil if the log could not be read.
	image *image.Image
}

func (c *checker) block(format string, args ...any) {
	c.Blockers = append(c.Blockers, fmt.Sprintf(format, args...))
}

func (c *checker) differ(format string, args ...any) {
	c.Differences = append(c.Differences, fmt.Sprintf(format, args...))
}

// Check checks a configuration, given the errors of [config.Inspect]. If principals is not empty, it lists every
// principal that connects to the controllers.
func Check(cfg *config.Config, errs []error, principals []string) *Report {
	c := &checker{config: cfg, Blockers: []string{}, Differences: []string{}, Ignored: []string{}, Checked: []string{}}
	for _, err := range errs {
		c.block("%v", err)
	}
	c.keys()
	c.encoding()
	if cfg.Broker && !cfg.Controller {
		c.block("process.roles: this node is a broker, and kraftd replaces only controllers")
	}
	if cfg.Controller && cfg.NodeID >= 0 && cfg.MetadataLogDir != "" && cfg.ControllerListener().Name != "" {
		c.start()
		c.metadata()
		c.access(principals)
		c.behaviour()
	} else if cfg.Controller || !cfg.Broker {
		c.block("the keys, the directories and the metadata log were not checked: correct the node's id, roles, listeners and directories first")
	}
	c.Safe = len(c.Blockers) == 0
	return &c.Report
}

// start runs the checks of kraftd start.
func (c *checker) start() {
	refusals, warnings := kraftd.Check(c.config)
	for _, err := range refusals {
		c.block("%v", err)
	}
	for _, w := range warnings {
		if !strings.HasSuffix(w, "is not a key that kraftd knows, and has no effect") {
			c.differ("%s", w)
		}
	}
	const readWrite = 4 | 2
	for _, dir := range kraftd.Directories(c.config) {
		if err := syscall.Access(dir, readWrite); err != nil && err != syscall.ENOENT {
			c.block("%s cannot be written (%v): run kraftd as the directory's owner", dir, err)
		}
	}
}

// nonASCII matches a line of a file, or a KAFKA_ variable, that is not a comment and not plain ASCII.
var nonASCII = regexp.MustCompile(`^\s*[^#!\s].*[^\x00-\x7f]`)

// encoding reports settings that Kafka, which reads ISO 8859-1, and kraftd, which reads UTF-8, would decode differently.
func (c *checker) encoding() {
	const reason = `has characters outside ASCII, which Kafka reads as ISO 8859-1 and kraftd as UTF-8: write what Kafka reads as \uXXXX`
	if c.config.File == config.Environment {
		for _, variable := range os.Environ() {
			if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "KAFKA_") && nonASCII.MatchString(variable) {
				c.block("%s %s", name, reason)
			}
		}
		return
	}
	text, _ := fs.ReadText(c.config.File) // the file was already read successfully
	for i, line := range strings.Split(string(charset.Decode(text)), "\n") {
		if nonASCII.MatchString(line) {
			c.block("%s:%d %s", c.config.File, i+1, reason)
		}
	}
}

// effects describe the keys that change the behavior of a Kafka controller, and that kraftd ignores.
var effects = []struct {
	keys    *regexp.Regexp
	blocker bool
	text    string
}{
	{regexp.MustCompile(`^confluent\.(support|license)\.`), false, "kraftd has no Confluent extensions"},
	{regexp.MustCompile(`^confluent\.`), true, "Confluent Server extends Kafka's records and requests, and kraftd implements only Apache Kafka's. If this node runs the community edition, remove these keys"},
	{regexp.MustCompile(`^(kafka\.)?metrics?\.|\.metrics\.reporter\.`), false, "kraftd runs no metrics reporters: scrape quorate.metrics.listener instead"},
	{regexp.MustCompile(`max\.connections(\.per\.ip(\.overrides)?)?$|max\.connection\.creation\.rate$`), false, "kraftd limits only the total number of connections, with max.connections. Of the other limits it applies only 0"},
	{regexp.MustCompile(`^connections\.max\.idle\.ms$`), false, "kraftd closes idle connections after 10 minutes"},
	{regexp.MustCompile(`^(socket\.request\.max\.bytes|sasl\.server\.max\.receive\.size|queued\.max\.)`), false, "kraftd has fixed size limits (docs/configuration.md)"},
	{regexp.MustCompile(`^early\.start\.listeners$`), false, "kraftd opens all listeners at once"},
	{regexp.MustCompile(`(^|\.)ssl\.(protocol|keymanager\.algorithm|secure\.random\.implementation)$`), false, "kraftd uses Go's TLS, limited by ssl.enabled.protocols"},
	{regexp.MustCompile(`^client\.quota\.callback\.class$`), true, "kraftd cannot run Java plug-ins, and would apply the quotas of the metadata log instead: remove the key from the controllers"},
}

// keys reports the ignored keys, and the defaults that differ.
func (c *checker) keys() {
	rest := slices.Clone(c.config.Ignored)
	for _, e := range effects {
		var matched []string
		rest = slices.DeleteFunc(rest, func(key string) bool {
			if e.keys.MatchString(key) {
				matched = append(matched, key)
			}
			return e.keys.MatchString(key)
		})
		if matched != nil && e.blocker {
			c.block("%s: %s", strings.Join(matched, ", "), e.text)
		} else if matched != nil {
			c.differ("%s: %s", strings.Join(matched, ", "), e.text)
		}
	}
	unknown := slices.DeleteFunc(slices.Clone(c.config.Unknown), func(key string) bool { // drop those that were just described
		return slices.Contains(c.config.Ignored, key) && !slices.Contains(rest, key)
	})
	if len(unknown) > 0 {
		c.block("%s: the effect on Kafka's controller is unknown, and kraftd would ignore it. If it does not restrict access, remove it or list it in quorate.unenforced.keys", strings.Join(unknown, ", "))
	}
	c.Ignored = append(c.Ignored, slices.DeleteFunc(rest, func(key string) bool { return slices.Contains(unknown, key) })...)
	if !c.config.IsSet("controller.quorum.append.linger.ms") {
		c.differ("controller.quorum.append.linger.ms defaults to 0 instead of 25, so commits are faster")
	}
	if c.config.Quorate.MetricsListener == "" {
		c.differ("kraftd has no JMX: set quorate.metrics.listener to serve the controller's metrics to Prometheus")
	}
	for _, l := range c.config.Listeners {
		if l.Protocol.UsesTLS() && c.config.Security[l.Name].SSL.ClientAuth != "none" {
			c.differ("listener %s: kraftd refuses client certificates that are signed with SHA-1 or have a negative serial number, which Java accepts: check those of the brokers and tools", l.Name)
		}
		if s := c.config.Security[l.Name].SASL; s != nil && s.Lifetime > 0 {
			c.differ("connections.max.reauth.ms: listener %s closes a connection after that time, and the client reconnects instead of re-authenticating", l.Name)
		}
	}
}
