package workload

import (
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/internal/shared/proxy"
	"github.com/quorate/quorate/internal/shared/tlstest"
)

// Config is the configuration of a node of any library.
type Config struct {
	ID     int      // from 1
	Addrs  []string // the address at which peers reach each node
	Listen string
	Dir    string
	Disk   Disk
	// Keystore and Truststore are PEM files for mutual TLS, or empty.
	Keystore, Truststore string
	State, Value         int           // the sizes of a snapshot and of a value, in bytes
	Apply                time.Duration // the machine's time for a command
	Observer             bool          // the node is not among Addrs, and does not vote
	Timeout              time.Duration // the least silence before an election; 0 means the library's default
	Trace                string        // the trace directory, or empty for no trace
	// CheckEvery, if not nil, replaces the default pause between two background checks of a Quorate node.
	CheckEvery *time.Duration
	// Adjust, if not nil, changes the configuration of a node of impl/replicated in this process.
	Adjust func(*replicated.Config) `json:"-"`
}

// Prepare sets up the addresses, links and certificates of a quorum in dir. Call release even after an error.
func (w Workload) Prepare(dir string, voters int) (nodes []Config, release func(), err error) {
	var held []func()
	release = func() {
		for _, f := range held {
			f()
		}
	}
	c := Config{Addrs: make([]string, voters), Disk: Disk{Delay: w.Flush}, State: w.State, Value: w.Size, Apply: w.Apply}
	if w.TLS {
		if err := c.writeCertificates(dir); err != nil {
			return nil, release, err
		}
	}
	for i := range voters {
		addr, free, err := loopback.Hold()
		if err != nil {
			return nil, release, err
		}
		held = append(held, free)
		c.ID, c.Dir = i+1, filepath.Join(dir, strconv.Itoa(i+1))
		c.Listen, c.Addrs[i] = addr, addr
		if w.Delay > 0 {
			link, err := proxy.Start(addr, proxy.Delay(w.Delay))
			if err != nil {
				return nil, release, err
			}
			c.Addrs[i], held = link.Addr, append(held, link.Close)
		}
		nodes = append(nodes, c)
	}
	return nodes, release, nil
}

func (c *Config) writeCertificates(dir string) error {
	c.Keystore, c.Truststore = filepath.Join(dir, "node.pem"), filepath.Join(dir, "ca.pem")
	authority := tlstest.NewAuthority(panicking{}, "ca")
	key, chain := authority.Issue("node", "127.0.0.1")
	if err := os.WriteFile(c.Keystore, []byte(key+chain), 0o600); err != nil {
		return err
	}
	return os.WriteFile(c.Truststore, []byte(authority.PEM), 0o600)
}

// panicking stands in for a test. Making a key fails only if the system has no random numbers.
type panicking struct{}

func (panicking) Helper()           {}
func (panicking) Fatal(args ...any) { panic(args) }
