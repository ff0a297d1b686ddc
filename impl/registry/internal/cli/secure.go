package cli

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/kraftd"
	"github.com/quorate/quorate/impl/ssl"
	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// loadTLS loads the keys and certificates named in a properties file with Kafka's ssl.* keys. It returns nil if
// file is empty.
func loadTLS(file string) (*ssl.TLS, error) {
	if file == "" {
		return nil, nil
	}
	c, err := config.LoadClient(file)
	if err != nil {
		return nil, usageError{err}
	}
	if c.Protocol != config.TLS {
		return nil, usageError{fmt.Errorf("%s: security.protocol is %s, but must be SSL", file, c.Protocol)}
	}
	return kraftd.TLS(c.SSL)
}

// dialer returns a dial function that uses TLS.
func dialer(t *ssl.TLS) func(ctx context.Context, network, addr string) (net.Conn, error) {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		host, _, err := net.SplitHostPort(addr)
		if err != nil {
			return nil, err
		}
		return (&tls.Dialer{Config: t.Client(host)}).DialContext(ctx, network, addr)
	}
}

// clientOf returns a client for registry instances, with TLS if t is not nil.
func clientOf(t *ssl.TLS) *http.Client {
	if t == nil {
		return http.DefaultClient
	}
	return &http.Client{Transport: &http.Transport{DialTLSContext: dialer(t)}}
}

// checkScheme refuses a URL to which clientOf would send its requests without TLS, although t is set.
func checkScheme(url string, t *ssl.TLS) error {
	if t != nil && !strings.HasPrefix(strings.ToLower(url), "https://") {
		return usageError{fmt.Errorf("--tls does not secure %s: use https://", url)}
	}
	return nil
}

// listenerOf adds TLS to a listener if t is not nil. Each connection uses the current certificates.
func listenerOf(l net.Listener, t *ssl.TLS) net.Listener {
	if t == nil {
		return l
	}
	return tls.NewListener(l, &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return t.Server() }})
}

// brokerFlags configure connections to brokers.
type brokerFlags struct{ tls, mechanism, user, password string }

func (f *brokerFlags) add(cmd *cobra.Command) {
	p := cmd.Flags()
	p.StringVar(&f.tls, "brokers-tls", "", "properties file with security.protocol=SSL and ssl.* keys, as for Kafka's clients; enables TLS to the brokers")
	p.StringVar(&f.mechanism, "sasl-mechanism", "", "SASL mechanism for the brokers: PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512")
	p.StringVar(&f.user, "sasl-user", "", "SASL user name for the brokers")
	p.StringVar(&f.password, "sasl-password-file", "", "file that holds the SASL password")
}

func (f *brokerFlags) options() (options []kgo.Opt, err error) {
	t, err := loadTLS(f.tls)
	if err != nil {
		return nil, err
	}
	if t != nil {
		options = append(options, kgo.Dialer(dialer(t)))
	}
	if f.mechanism == "" {
		if f.user != "" || f.password != "" {
			return nil, usageError{errors.New("--sasl-user and --sasl-password-file need --sasl-mechanism")}
		}
		return options, nil
	}
	b, err := fs.ReadText(f.password)
	if err != nil {
		return nil, usageError{fmt.Errorf("--sasl-password-file: %w", err)}
	}
	password := strings.TrimRight(string(b), "\r\n")
	mechanisms := map[string]sasl.Mechanism{
		"PLAIN":         plain.Auth{User: f.user, Pass: password}.AsMechanism(),
		"SCRAM-SHA-256": scram.Auth{User: f.user, Pass: password}.AsSha256Mechanism(),
		"SCRAM-SHA-512": scram.Auth{User: f.user, Pass: password}.AsSha512Mechanism(),
	}
	m := mechanisms[strings.ToUpper(f.mechanism)]
	if m == nil {
		return nil, usageError{fmt.Errorf("--sasl-mechanism is %s, but must be PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512", f.mechanism)}
	}
	return append(options, kgo.SASL(m)), nil
}
