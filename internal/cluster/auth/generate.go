package auth

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/drey-sampler/drey/internal/system/desktop"
)

// trialValidity is the lifetime of generated certificates.
const trialValidity = 365 * 24 * time.Hour

// AuthorityDir is the directory that holds the CA's private key in a generated set. Keep it off the cluster.
const AuthorityDir = "authority"

// WriteTrial writes a full set of credentials like WriteCertificates, and adds a signing key for the client and the
// matching trust root for the coordinator and the worker.
func WriteTrial(dir string, hosts []string, now time.Time) error {
	signing, err := NewSigningKey()
	if err != nil {
		return err
	}
	private, public, err := signing.PEM()
	if err != nil {
		return err
	}
	if err := WriteCertificates(dir, hosts, now); err != nil {
		return err
	}
	return errors.Join(
		write(filepath.Join(dir, string(Client)), SigningFile, private),
		write(filepath.Join(dir, string(Coordinator)), RootFile, public),
		write(filepath.Join(dir, string(Worker)), RootFile, public),
	)
}

// WriteCertificates writes the certificates and keys for a cluster: one directory per role, for Load, and one for the
// CA. hosts are the addresses of the coordinators and servers. dir must be empty or not exist.
func WriteCertificates(dir string, hosts []string, now time.Time) error {
	if entries, err := desktop.ReadDir(dir); err == nil && len(entries) > 0 {
		return fmt.Errorf("%s is not empty: choose another directory", dir)
	}
	authority, err := NewAuthority(now, trialValidity)
	if err != nil {
		return err
	}
	own, err := authority.Pair()
	if err != nil {
		return err
	}
	if err := writePair(filepath.Join(dir, AuthorityDir), own); err != nil {
		return err
	}
	for _, role := range Roles() {
		pair, err := authority.Issue(now, Identity{role, string(role)}, hosts)
		if err != nil {
			return err
		}
		at := filepath.Join(dir, string(role))
		if err := errors.Join(writePair(at, pair), write(at, AuthorityFile, own.Cert)); err != nil {
			return err
		}
	}
	return nil
}

func writePair(dir string, p Pair) error {
	return errors.Join(write(dir, CertFile, p.Cert), write(dir, KeyFile, p.Key))
}

// write writes a file readable only by its owner, since it may be a key.
func write(dir, name string, text []byte) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, name), text, 0o600)
}
