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

// Files of a directory of credentials; the first three have the names that Kubernetes and cert-manager give them.
const (
	AuthorityFile = "ca.crt"
	CertFile      = "tls.crt"
	KeyFile       = "tls.key"
	RootFile      = "trust.pem"   // public keys whose signatures count; not there: runs need none
	SigningFile   = "signing.pem" // of who submits
)

// Credentials are what a process shows, and what it wants to be shown.
type Credentials struct {
	Identity Identity
	Root     *Root       // nil without RootFile
	Signing  *SigningKey // nil without SigningFile

	cert      *renewed
	authority *x509.CertPool
}

// Load reads a directory of credentials. A certificate that does not hold now is an error: the other sides would refuse it.
func Load(dir string) (*Credentials, error) {
	c := &Credentials{authority: x509.NewCertPool()}
	ca, err := os.ReadFile(filepath.Join(dir, AuthorityFile))
	if err != nil {
		return nil, err
	}
	if !c.authority.AppendCertsFromPEM(ca) {
		return nil, fmt.Errorf("%s has no certificate in PEM form", filepath.Join(dir, AuthorityFile))
	}
	if c.cert, err = newRenewed(dir); err != nil {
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

// Until returns when the certificate ceases to hold.
func (c *Credentials) Until() time.Time { return c.cert.latest().Leaf.NotAfter }

// optional returns the text of a file, nil if there is none.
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

// ClientTLS returns what connects to the NATS servers of the cluster.
func (c *Credentials) ClientTLS() *tls.Config {
	t := c.base()
	t.VerifyConnection = c.asks(Coordinator, Server)
	return t
}

// ServerTLS returns what listens for parties of all roles.
func (c *Credentials) ServerTLS() *tls.Config {
	t := c.base()
	t.ClientAuth, t.ClientCAs = tls.RequireAndVerifyClientCert, c.authority
	return t
}

// PageTLS returns what a page is served with: browsers have no certificates, and are let in by links.
func (c *Credentials) PageTLS() *tls.Config {
	t := c.base()
	t.MinVersion, t.NextProtos = tls.VersionTLS12, []string{"http/1.1"}
	return t
}

// PeerTLS returns what coordinators listen and dial with among themselves: nobody else's certificate is taken on either side.
func (c *Credentials) PeerTLS() *tls.Config {
	t := c.ServerTLS()
	t.VerifyConnection = c.asks(Coordinator)
	return t
}

func (c *Credentials) base() *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13, RootCAs: c.authority,
		GetCertificate:       func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return c.cert.latest(), nil },
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return c.cert.latest(), nil },
	}
}

// asks returns a check that the other side, whose certificate has been verified, has one of some roles.
func (c *Credentials) asks(roles ...Role) func(tls.ConnectionState) error {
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

// Refused returns what to say of a cluster that did not let in who has these credentials, nil for none: what it wants, and the cause.
func (c *Credentials) Refused(cause error) error {
	if c == nil {
		return fmt.Errorf("wants credentials: --certs DIR, or DREY_CERTS in the environment (%w)", cause)
	}
	return fmt.Errorf("does not take these credentials, or they do not know it: they have to be of its authority, as drey certs makes them all at once (%w)", cause)
}
