package auth

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/drey-sampler/drey/pkg/transport"
)

// HasAuthority reports whether dir was created by WriteTrial or WriteCertificates.
func HasAuthority(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, AuthorityDir, KeyFile))
	return err == nil
}

// WritePerson adds a credentials directory for a person to a cluster's set. The role is Reader, User or Client. The
// last two get the signing key of all clients.
func WritePerson(dir string, id Identity, now time.Time) error {
	name := id.Name
	if name == "" || !transport.IsToken(string(transport.NewPartyID(name))) {
		return fmt.Errorf("%q is not a valid certificate name: want 1 to %d letters, digits, - and _", name, transport.MaxToken-9)
	}
	at := filepath.Join(dir, name)
	if _, err := os.Stat(at); err == nil {
		return fmt.Errorf("%s is there already: remove it first, or choose another name", at)
	}
	var own Pair
	var err error
	if own.Cert, err = os.ReadFile(filepath.Join(dir, AuthorityDir, CertFile)); err == nil {
		own.Key, err = os.ReadFile(filepath.Join(dir, AuthorityDir, KeyFile))
	}
	if err != nil {
		return fmt.Errorf("the authority that made these certificates: %w", err)
	}
	authority, err := ReadAuthority(own)
	if err != nil {
		return err
	}
	pair, err := authority.Issue(now, id, nil)
	if err != nil {
		return err
	}
	if err := errors.Join(writePair(at, pair), write(at, AuthorityFile, own.Cert)); err != nil {
		return err
	}
	signing, err := optional(filepath.Join(dir, string(Client), SigningFile))
	if err == nil && signing != nil && id.Role != Reader {
		err = write(at, SigningFile, signing)
	}
	return err
}
