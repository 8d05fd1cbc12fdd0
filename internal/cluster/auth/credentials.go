package auth

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// Files in a credentials directory. The first three follow the naming of Kubernetes and cert-manager.
const (
	AuthorityFile = "ca.crt"
	CertFile      = "tls.crt"
	KeyFile       = "tls.key"
	RootFile      = "trust.pem"   // trusted public keys; if absent, runs need no signature
	SigningFile   = "signing.pem" // the submitter's signing key
	RevokedFile   = "revoked.txt" // certificates that a coordinator rejects; see ParseRevocations
)

// Credentials are a process's own certificate and keys, and what it trusts.
type Credentials struct {
	Identity Identity
	Root     *Root       // nil without RootFile
	Signing  *SigningKey // nil without SigningFile

	cert      *certReloader
	authority *x509.CertPool
}

// Load reads a credentials directory. A certificate that is not currently valid is an error, since peers would reject
// it.
func Load(dir string) (*Credentials, error) {
	c := &Credentials{authority: x509.NewCertPool()}
	ca, err := os.ReadFile(filepath.Join(dir, AuthorityFile))
	if err != nil {
		return nil, err
	}
	if !c.authority.AppendCertsFromPEM(ca) {
		return nil, fmt.Errorf("%s has no certificate in PEM form", filepath.Join(dir, AuthorityFile))
	}
	if c.cert, err = newCertReloader(dir); err != nil {
		return nil, fmt.Errorf("the certificate in %s: %w", dir, err)
	}
	leaf := c.cert.latest().Leaf
	if now := time.Now(); now.Before(leaf.NotBefore) || now.After(leaf.NotAfter) {
		return nil, fmt.Errorf("the certificate in %s holds from %s to %s: make a new one", dir, leaf.NotBefore.Format(time.DateTime), leaf.NotAfter.Format(time.DateTime))
	}
	if c.Identity, err = IdentityOf(leaf); err != nil {
		return nil, fmt.Errorf("%w (in %s)", err, dir)
	}
	if text, err := optional(filepath.Join(dir, RootFile)); err != nil {
		return nil, err
	} else if text != nil {
		if c.Root, err = ParseRoot(text); err != nil {
			return nil, fmt.Errorf("%w (in %s)", err, dir)
		}
	}
	if text, err := optional(filepath.Join(dir, SigningFile)); err != nil {
		return nil, err
	} else if text != nil {
		if c.Signing, err = ParseSigningKey(text); err != nil {
			return nil, fmt.Errorf("%w (in %s)", err, dir)
		}
	}
	return c, nil
}

// Until returns the certificate's expiry time.
func (c *Credentials) Until() time.Time { return c.cert.latest().Leaf.NotAfter }

// Revocations reads the current list of revoked certificates from the credentials' directory.
func (c *Credentials) Revocations() (*Revocations, error) { return readRevocations(c.cert.dir) }

// optional returns a file's contents, or nil if it does not exist.
func optional(path string) ([]byte, error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return text, nil
}

// ClientTLS returns the configuration for connecting to the cluster's NATS servers.
func (c *Credentials) ClientTLS() *tls.Config {
	t := c.base()
	t.VerifyConnection = c.requireRole(Coordinator, Server)
	return t
}

// ServerTLS returns the configuration for accepting parties of any role.
func (c *Credentials) ServerTLS() *tls.Config {
	t := c.base()
	t.ClientAuth, t.ClientCAs = tls.RequireAndVerifyClientCert, c.authority
	return t
}

// PageTLS returns the configuration for serving the dashboard. Browsers have no certificates; they authenticate through
// links.
func (c *Credentials) PageTLS() *tls.Config {
	t := c.base()
	t.MinVersion, t.NextProtos = tls.VersionTLS12, []string{"http/1.1"}
	return t
}

// PeerTLS returns the configuration for connections between coordinators. Both sides accept only coordinator
// certificates.
func (c *Credentials) PeerTLS() *tls.Config {
	t := c.ServerTLS()
	t.VerifyConnection = c.requireRole(Coordinator)
	return t
}

func (c *Credentials) base() *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13, RootCAs: c.authority,
		GetCertificate:       func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return c.cert.latest(), nil },
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return c.cert.latest(), nil },
	}
}

// requireRole returns a check that the peer's verified certificate has one of the given roles.
func (c *Credentials) requireRole(roles ...Role) func(tls.ConnectionState) error {
	return func(s tls.ConnectionState) error {
		id, err := IdentityOf(s.PeerCertificates[0])
		if err != nil {
			return err
		}
		for _, r := range roles {
			if id.Role == r {
				return nil
			}
		}
		return fmt.Errorf("the other side, %s, is a %s: want a %s", id.Name, id.Role, roles[0])
	}
}

// Refused explains why a cluster rejected these credentials, which may be nil, and wraps the cause.
func (c *Credentials) Refused(cause error) error {
	if c == nil {
		return fmt.Errorf("wants credentials: --certs DIR, or DREY_CERTS in the environment (%w)", cause)
	}
	return fmt.Errorf("rejects these credentials, or they do not trust it: both need unrevoked certificates from the same authority (drey certs) (%w)", cause)
}
