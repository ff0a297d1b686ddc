package config

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/ssl"
)

// SSL holds the ssl.* keys of a listener or a client. A key with the prefix listener.name.NAME. takes
// precedence for that listener.
type SSL struct {
	// Keystore (ssl.keystore.location) is a PEM, PKCS12 or JKS file with the private key and its
	// certificates. Alternatively, Key (ssl.keystore.key) and Chain (ssl.keystore.certificate.chain) hold
	// them as PEM text.
	Keystore, Key, Chain string
	// Truststore (ssl.truststore.location) is a PEM, PKCS12 or JKS file with the trusted authorities.
	// Alternatively, Authorities (ssl.truststore.certificates) holds them as PEM text.
	Truststore, Authorities string
	// ClientAuth is ssl.client.auth: none, requested or required. ClientAuthIsDefault is set if the key is missing.
	ClientAuth          string
	ClientAuthIsDefault bool
	// AnyHost is set if ssl.endpoint.identification.algorithm is empty, which disables the host name check.
	AnyHost bool
	// The passwords are ssl.keystore.password, ssl.key.password and ssl.truststore.password.
	KeystorePassword, KeyPassword, TruststorePassword string
	// Protocols is ssl.enabled.protocols, and CipherSuites is ssl.cipher.suites.
	Protocols, CipherSuites string
	// PrincipalRules is ssl.principal.mapping.rules, or empty for DEFAULT.
	PrincipalRules string
	// AllowNewName (ssl.allow.dn.changes) and AllowFewerHosts (ssl.allow.san.changes) apply to dynamic keystores.
	AllowNewName, AllowFewerHosts bool
}

var clientAuth = map[string]ssl.ClientAuth{
	"none": ssl.ClientAuthNone, "requested": ssl.ClientAuthRequested, "required": ssl.ClientAuthRequired,
}

// Load reads the keys and certificates.
func (s SSL) Load() (*ssl.TLS, error) { return ssl.New(s.config()) }

// Replace checks that these stores can replace those of t, and with commit replaces them.
func (s SSL) Replace(t *ssl.TLS, commit bool) error {
	return t.Replace(ssl.Replacement{Stores: s.config(), AllowNewName: s.AllowNewName, AllowFewerHosts: s.AllowFewerHosts, CheckOnly: !commit})
}

func (s SSL) config() ssl.Config {
	var chosen ssl.ClientAuth
	if !s.ClientAuthIsDefault {
		chosen = clientAuth[s.ClientAuth]
	}
	return ssl.Config{
		Keystore: s.Keystore, Key: s.Key, Chain: s.Chain, Truststore: s.Truststore, Authorities: s.Authorities,
		ClientAuth: chosen, AnyHost: s.AnyHost,
		KeystorePassword: s.KeystorePassword, KeyPassword: s.KeyPassword, TruststorePassword: s.TruststorePassword,
		Protocols: s.Protocols, CipherSuites: s.CipherSuites, PrincipalRules: s.PrincipalRules,
	}
}

// ssl reads the ssl.* keys, preferring those with the prefix.
func (r *reader) ssl(prefix string) SSL {
	at := func(key string) string { return r.prefixed(prefix, key) }
	text := func(key string) string { return r.text(at(key), "") }
	s := SSL{
		Keystore: text("ssl.keystore.location"), Key: text("ssl.keystore.key"), Chain: text("ssl.keystore.certificate.chain"),
		Truststore: text("ssl.truststore.location"), Authorities: text("ssl.truststore.certificates"),
		ClientAuth: strings.ToLower(r.text(at("ssl.client.auth"), "none")), ClientAuthIsDefault: text("ssl.client.auth") == "",
		KeystorePassword: text("ssl.keystore.password"), KeyPassword: text("ssl.key.password"), TruststorePassword: text("ssl.truststore.password"),
		Protocols: text("ssl.enabled.protocols"), CipherSuites: text("ssl.cipher.suites"),
		AllowNewName: r.boolean(at("ssl.allow.dn.changes")), AllowFewerHosts: r.boolean(at("ssl.allow.san.changes")),
	}
	if _, ok := clientAuth[s.ClientAuth]; !ok {
		r.refuse(at("ssl.client.auth"), "want none, requested or required")
	}
	for _, store := range []struct {
		kind, file, values string
	}{{"keystore", s.Keystore, s.Key + s.Chain}, {"truststore", s.Truststore, s.Authorities}} {
		if key := at("ssl." + store.kind + ".type"); !slices.Contains([]string{"JKS", "PKCS12", "PEM"}, strings.ToUpper(r.text(key, "JKS"))) {
			r.refuse(key, "want JKS, PKCS12 or PEM: keytool -importkeystore converts other stores")
		}
		if store.file != "" && store.values != "" {
			r.refuse(at("ssl."+store.kind+".location"), "both a file and inline content are set: set only one")
		}
	}
	if (s.Key == "") != (s.Chain == "") {
		r.missing(at("ssl.keystore.key"), "and ssl.keystore.certificate.chain must be set together")
	}
	host := at("ssl.endpoint.identification.algorithm")
	if v, ok := r.values[host]; ok && v.Value == "" {
		r.used[host], s.AnyHost = true, true
	} else if !strings.EqualFold(r.text(host, "https"), "https") {
		r.refuse(host, "want https, or an empty value to disable the host name check")
	}
	if rules := text("ssl.principal.mapping.rules"); rules != "DEFAULT" {
		s.PrincipalRules = rules
	}
	return s
}
