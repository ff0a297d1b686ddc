package node

import (
	"github.com/quorate/quorate/impl/lock"
	"github.com/quorate/quorate/impl/ssl"
)

// Aliases of types that moved to other packages.
type (
	// TLS has the keys and certificates of connections.
	TLS = ssl.TLS
	// TLSConfig names the files of keys and certificates.
	TLSConfig = ssl.Config
	// ClientAuth reports whether clients must have a certificate.
	ClientAuth = ssl.ClientAuth
)

// Values of ClientAuth.
const (
	ClientAuthNone      = ssl.ClientAuthNone
	ClientAuthRequested = ssl.ClientAuthRequested
	ClientAuthRequired  = ssl.ClientAuthRequired
)

// NewTLS reads keys and certificates.
func NewTLS(cfg TLSConfig) (*TLS, error) { return ssl.New(cfg) }

// LockDir takes the .lock of a log directory, which goes with the process.
func LockDir(dir string) (unlock func(), err error) { return lock.Dir(dir) }
