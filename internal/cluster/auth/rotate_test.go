package auth_test

import (
	"strings"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/auth"
)

// shelf keeps credentials in memory.
type shelf map[string]map[string][]byte

func (s shelf) Read(name string) (map[string][]byte, error) { return s[name], nil }

func (s shelf) Write(name string, files map[string][]byte) error {
	s[name] = files
	return nil
}

// TestKeep checks that existing credentials are kept unless they lack a host or are about to expire, and that new ones
// come from the same authority, which running processes trust.
func TestKeep(t *testing.T) {
	s, now := shelf{}, time.Now()
	keep := func(hosts []string, now time.Time, want string) {
		t.Helper()
		written, err := auth.Keep(s, hosts, now, time.Hour)
		must(t, err)
		if got := strings.Join(written, " "); got != want {
			t.Errorf("written: %q, want %q", got, want)
		}
	}
	keep([]string{"drey"}, now, "authority coordinator worker client viewer")
	known := string(s["worker"][auth.AuthorityFile])
	keep([]string{"drey"}, now, "")
	s["coordinator"][auth.RevokedFile] = []byte("ann")
	keep([]string{"drey", "127.0.0.1"}, now, "coordinator")
	if string(s["coordinator"][auth.RevokedFile]) != "ann" {
		t.Error("a new certificate has undone the revocations")
	}
	delete(s, "client")
	keep([]string{"drey"}, now, "client")
	s["worker"] = s["viewer"]
	keep([]string{"drey"}, now, "worker")
	for name, files := range s {
		if name != auth.AuthorityDir && string(files[auth.AuthorityFile]) != known {
			t.Errorf("%s knows another authority", name)
		}
	}
	keep([]string{"drey"}, now.AddDate(11, 0, 0), "authority coordinator worker client viewer")

	// The authority's key is kept elsewhere, or other tools make the certificates.
	delete(s, auth.AuthorityDir)
	delete(s, "viewer")
	keep([]string{"another"}, now, "")
}
