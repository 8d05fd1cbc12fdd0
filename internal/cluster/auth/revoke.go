package auth

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/transport"
)

// Revocations is a list of revoked certificates. Unlike an X.509 revocation list it needs no signature, so it also
// works where the CA is managed by others. A nil list is empty.
type Revocations struct{ entries []revocation }

// revocation names a certificate.
type revocation struct {
	name   string
	serial *big.Int // nil for all certificates with the name
}

// ParseRevocations parses lines that each have a certificate's common name and, optionally, its serial number in
// hexadecimal. A # starts a comment.
func ParseRevocations(text []byte) (*Revocations, error) {
	out := &Revocations{}
	for i, line := range strings.Split(string(text), "\n") {
		line, _, _ = strings.Cut(line, "#")
		words := strings.Fields(line)
		if len(words) == 0 {
			continue
		}
		entry, ok := revocation{name: words[0]}, len(words) <= 2
		if len(words) == 2 {
			entry.serial, ok = new(big.Int).SetString(strings.ReplaceAll(words[1], ":", ""), 16)
		}
		if !ok || !transport.IsToken(entry.name) {
			return nil, fmt.Errorf("line %d, %.80q: want NAME, or NAME and a serial number in hexadecimal", i+1, strings.TrimSpace(line))
		}
		out.entries = append(out.entries, entry)
	}
	return out, nil
}

// readRevocations reads RevokedFile in a credentials directory. A missing file is an empty list.
func readRevocations(dir string) (*Revocations, error) {
	path := filepath.Join(dir, RevokedFile)
	text, err := optional(path)
	if err != nil {
		return nil, err
	}
	list, err := ParseRevocations(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return list, nil
}

// Contains reports whether a certificate is revoked.
func (r *Revocations) Contains(cert *x509.Certificate) bool {
	return r != nil && slices.ContainsFunc(r.entries, func(e revocation) bool {
		return e.name == cert.Subject.CommonName && (e.serial == nil || e.serial.Cmp(cert.SerialNumber) == 0)
	})
}

// Stamp returns a digest of the entries whose names cover a party, or "" if there are none. Whatever a party was
// granted under another stamp, such as a dashboard session, may stem from a certificate that is now revoked.
func (r *Revocations) Stamp(party transport.PartyID) string {
	if r == nil {
		return ""
	}
	var lines []string
	for _, e := range r.entries {
		if (Identity{Name: e.name}).Covers(party) {
			lines = append(lines, fmt.Sprint(e.name, " ", e.serial))
		}
	}
	if lines == nil {
		return ""
	}
	slices.Sort(lines)
	sum := sha256.Sum256([]byte(strings.Join(slices.Compact(lines), "\n")))
	return hex.EncodeToString(sum[:16])
}

// Revoke adds the certificate in the directory name of a cluster's set to the coordinators' RevokedFile, and returns
// that file's path.
func Revoke(dir, name string) (path string, err error) {
	coordinators := filepath.Join(dir, string(Coordinator))
	path = filepath.Join(coordinators, RevokedFile)
	if _, err := os.Stat(coordinators); err != nil {
		return "", fmt.Errorf("the coordinators' credentials: %w", err)
	}
	cert, err := readCertificate(filepath.Join(dir, name, CertFile))
	if err != nil {
		return "", fmt.Errorf("%w (a line with only a name in %s revokes all certificates of that name)", err, path)
	}
	id, err := IdentityOf(cert)
	if err != nil {
		return "", err
	}
	if id.Role == Coordinator || id.Role == Server {
		return "", fmt.Errorf("the certificate of a %s can't be revoked: create a new set, and restart the cluster with it", id.Role)
	}
	list, err := readRevocations(coordinators)
	if err != nil || list.Contains(cert) {
		return path, err
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return "", err
	}
	// The first newline ends a line that an editor may have left open.
	if _, err := fmt.Fprintf(f, "\n%s %X\n", id.Name, cert.SerialNumber); err != nil {
		_ = f.Close()
		return "", err
	}
	return path, f.Close()
}

func readCertificate(path string) (*x509.Certificate, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode(text)
	if block == nil {
		return nil, fmt.Errorf("%s has no certificate in PEM form", path)
	}
	return x509.ParseCertificate(block.Bytes)
}
