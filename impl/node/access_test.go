package node

import (
	"cmp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/impl/sasl"
	"github.com/quorate/quorate/internal/shared/tlstest"
)

func TestNoNodeStartsSecuredButOpen(t *testing.T) {
	authority := tlstest.NewAuthority(t, "authority")
	key, chain := authority.Issue("node", "127.0.0.1")
	with := func(auth ClientAuth) *TLS {
		keys, err := NewTLS(TLSConfig{Key: key, Chain: chain, Authorities: authority.PEM, ClientAuth: auth})
		require.NoError(t, err)
		return keys
	}
	unset, required := with(0), with(ClientAuthRequired)
	plain := &sasl.Server{Mechanisms: []string{sasl.Plain}}
	scram := &sasl.Server{Mechanisms: []string{sasl.Plain, "SCRAM-SHA-512"}}
	public := func(keys *TLS, login *sasl.Server) []Listener {
		return []Listener{{Name: "B", Listen: "192.0.2.1:0", TLS: keys, SASL: login}}
	}
	const anonymous, everyUser = "clients without a certificate", "every SCRAM user"
	for name, c := range map[string]struct {
		Config
		refusal string
	}{
		"TLS alone":                   {Config{TLS: unset}, anonymous},
		"a further listener":          {Config{TLS: required, Listeners: []Listener{{Name: "B", TLS: unset}}}, "listener B has TLS"},
		"SCRAM":                       {Config{TLS: required, SASL: scram}, everyUser},
		"certificates":                {Config{TLS: required}, ""},
		"open on purpose":             {Config{TLS: with(ClientAuthNone)}, ""},
		"listed users":                {Config{TLS: unset, SASL: plain}, ""},
		"super users":                 {Config{SASL: scram, SuperUsers: []string{"User:a"}}, ""},
		"on the way from no login":    {Config{Listeners: []Listener{{Name: "B", Listen: "127.0.0.1:0", SASL: scram}}}, ""},
		"plain only for this machine": {Config{Listen: "127.0.0.1:0", Listeners: public(unset, nil)}, anonymous},

		"requested":                      {Config{TLS: with(ClientAuthRequested)}, anonymous},
		"requested with super users":     {Config{TLS: with(ClientAuthRequested), SuperUsers: []string{"User:a"}}, ""},
		"TLS beside a private listener":  {Config{Listen: "10.0.0.1:0", Listeners: public(unset, nil)}, anonymous},
		"TLS beside plain everywhere":    {Config{Listen: ":0", Listeners: public(unset, nil)}, anonymous},
		"super users for the plain one":  {Config{Listen: ":0", Listeners: public(unset, nil), SuperUsers: []string{"User:ANONYMOUS"}}, anonymous},
		"on the way to TLS":              {Config{Listen: ":0", Listeners: public(required, nil)}, ""},
		"SCRAM beside a private address": {Config{Listen: "10.0.0.1:0", Listeners: public(nil, scram)}, everyUser},
		"SCRAM beside plain everywhere":  {Config{Listen: "0.0.0.0:0", Listeners: public(nil, scram)}, ""},
		"SCRAM at the plain address":     {Config{Listen: "192.0.2.1:1", Listeners: public(nil, scram)}, ""},
	} {
		if c.refusal == "" {
			c.Listen = cmp.Or(c.Listen, "127.0.0.1:0")
			assert.NoError(t, c.CheckAccess(), name)
			continue
		}
		if c.Listen != "" { // nothing may listen at these addresses
			assert.ErrorContains(t, c.CheckAccess(), c.refusal, name)
			continue
		}
		c.Listen = loopback.Addr(t)
		c.Dir, c.Voters = t.TempDir(), []Voter{{Addr: c.Listen}}
		_, err := Start(c.Config)
		assert.ErrorContains(t, err, c.refusal, name)
	}
}
