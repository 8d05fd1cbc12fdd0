package auth_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/auth"
)

// TestRenewed checks that a process presents the renewed certificate from its directory, and keeps the old one while
// the directory has none.
func TestRenewed(t *testing.T) {
	dir := trial(t)
	worker := filepath.Join(dir, string(auth.Worker))
	c := load(t, dir, auth.Worker)
	shown := func() time.Time {
		t.Helper()
		asked, err := c.ClientTLS().GetClientCertificate(nil)
		must(t, err)
		listening, err := c.ServerTLS().GetCertificate(nil)
		must(t, err)
		if !listening.Leaf.Equal(asked.Leaf) {
			t.Error("the sides of a connection are shown different certificates")
		}
		return asked.Leaf.NotBefore
	}
	first := shown()

	authority := filepath.Join(dir, auth.AuthorityDir)
	cert, err := os.ReadFile(filepath.Join(authority, auth.CertFile))
	must(t, err)
	key, err := os.ReadFile(filepath.Join(authority, auth.KeyFile))
	must(t, err)
	a, err := auth.ReadAuthority(auth.Pair{Cert: cert, Key: key})
	must(t, err)
	pair, err := a.Issue(time.Now().Add(time.Hour), c.Identity, nil)
	must(t, err)
	must(t, errors.Join(os.WriteFile(filepath.Join(worker, auth.CertFile), pair.Cert, 0o600), os.WriteFile(filepath.Join(worker, auth.KeyFile), pair.Key, 0o600)))
	must(t, os.Chtimes(filepath.Join(worker, auth.CertFile), time.Time{}, time.Now().Add(time.Hour))) // file timestamps may be coarse
	second := shown()
	if second.Sub(first) < 59*time.Minute {
		t.Errorf("shown: the certificate from %v on, want the one that is an hour younger", second)
	}
	must(t, os.Remove(filepath.Join(worker, auth.KeyFile)))
	must(t, os.Chtimes(filepath.Join(worker, auth.CertFile), time.Time{}, time.Now().Add(2*time.Hour)))
	if !shown().Equal(second) {
		t.Error("half a certificate has taken the place of a whole one")
	}
	if _, err := auth.ReadAuthority(pair); err == nil {
		t.Error("a worker's certificate is taken for an authority")
	}
}
