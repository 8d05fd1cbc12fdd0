package auth

import (
	"crypto/tls"
	"time"
)

// Keeper stores a cluster's credentials as named sets of files, like Kubernetes Secrets.
type Keeper interface {
	Read(name string) (files map[string][]byte, err error) // nil and no error if the name does not exist
	Write(name string, files map[string][]byte) error
}

// storedValidity is the lifetime of stored certificates. It is long because only their processes and administrators can
// read them, and nobody is there to renew them.
const storedValidity = 10 * 365 * 24 * time.Hour

// Keep ensures that k has credentials for every role and for the CA that issued them. It replaces existing ones only if
// they expire within least or do not cover all of the coordinators' hosts. If there are credentials but no CA, they are
// managed externally and left alone. Keep returns the names it wrote.
func Keep(k Keeper, hosts []string, now time.Time, least time.Duration) (written []string, err error) {
	write := func(name string, files map[string][]byte) error {
		written = append(written, name)
		return k.Write(name, files)
	}
	authority, err := loadOrCreateAuthority(k, now, least, write)
	if err != nil || authority == nil {
		return written, err
	}
	own, err := authority.Pair()
	if err != nil {
		return written, err
	}
	for _, role := range []Role{Coordinator, Worker, Client, Viewer} {
		files, err := k.Read(string(role))
		if err != nil {
			return written, err
		}
		if string(files[AuthorityFile]) == string(own.Cert) && isValid(files, role, hosts, now.Add(least)) {
			continue
		}
		pair, err := authority.Issue(now, Identity{role, string(role)}, hosts)
		if err != nil {
			return written, err
		}
		renewed := map[string][]byte{CertFile: pair.Cert, KeyFile: pair.Key, AuthorityFile: own.Cert}
		if revoked, ok := files[RevokedFile]; ok {
			renewed[RevokedFile] = revoked
		}
		if err := write(string(role), renewed); err != nil {
			return written, err
		}
	}
	return written, nil
}

// loadOrCreateAuthority returns the stored CA or a new one. It returns nil if there are credentials without a CA.
func loadOrCreateAuthority(k Keeper, now time.Time, least time.Duration, write func(string, map[string][]byte) error) (*Authority, error) {
	files, err := k.Read(AuthorityDir)
	if err != nil {
		return nil, err
	}
	if files != nil {
		a, err := ReadAuthority(Pair{Cert: files[CertFile], Key: files[KeyFile]})
		if err != nil || a.cert.NotAfter.After(now.Add(least)) {
			return a, err
		}
	} else if others, err := k.Read(string(Coordinator)); err != nil || others != nil {
		return nil, err
	}
	a, err := NewAuthority(now, storedValidity)
	if err != nil {
		return nil, err
	}
	own, err := a.Pair()
	if err != nil {
		return nil, err
	}
	return a, write(AuthorityDir, map[string][]byte{CertFile: own.Cert, KeyFile: own.Key})
}

// isValid reports whether credentials have the given role, are valid until the given time and, for servers, cover all
// hosts.
func isValid(files map[string][]byte, role Role, hosts []string, until time.Time) bool {
	pair, err := tls.X509KeyPair(files[CertFile], files[KeyFile])
	if err != nil || pair.Leaf.NotAfter.Before(until) {
		return false
	}
	if id, err := IdentityOf(pair.Leaf); err != nil || id.Role != role {
		return false
	}
	for _, h := range hosts {
		if (role == Coordinator || role == Server) && pair.Leaf.VerifyHostname(h) != nil {
			return false
		}
	}
	return true
}
