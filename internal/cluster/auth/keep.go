package auth

import (
	"crypto/tls"
	"time"
)

// Keeper has a cluster's credentials by name, each as files: as a Kubernetes cluster has Secrets.
type Keeper interface {
	Read(name string) (files map[string][]byte, err error) // nil without an error: there are none of that name
	Write(name string, files map[string][]byte) error
}

// keptHolds is how long kept certificates are good. They are where nobody but their processes and administrators reads them, and nobody is there
// to renew them.
const keptHolds = 10 * 365 * 24 * time.Hour

// Keep has a keeper keep the credentials of all roles, and those of the authority that made them. It leaves what is there, unless that will not hold
// for some time, or does not name all hosts where coordinators are reached. It leaves all of it where the authority is not there: then somebody else makes
// them. It returns the names of those that it wrote.
func Keep(k Keeper, hosts []string, now time.Time, least time.Duration) (written []string, err error) {
	write := func(name string, files map[string][]byte) error {
		written = append(written, name)
		return k.Write(name, files)
	}
	authority, err := kept(k, now, least, write)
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
		if string(files[AuthorityFile]) == string(own.Cert) && holds(files, role, hosts, now.Add(least)) {
			continue
		}
		pair, err := authority.Issue(now, Identity{role, string(role)}, hosts)
		if err != nil {
			return written, err
		}
		if err := write(string(role), map[string][]byte{CertFile: pair.Cert, KeyFile: pair.Key, AuthorityFile: own.Cert}); err != nil {
			return written, err
		}
	}
	return written, nil
}

// kept returns the authority that is there, or a new one; nil where there are credentials without one.
func kept(k Keeper, now time.Time, least time.Duration, write func(string, map[string][]byte) error) (*Authority, error) {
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
	a, err := NewAuthority(now, keptHolds)
	if err != nil {
		return nil, err
	}
	own, err := a.Pair()
	if err != nil {
		return nil, err
	}
	return a, write(AuthorityDir, map[string][]byte{CertFile: own.Cert, KeyFile: own.Key})
}

// holds reports whether credentials are of a role and good until then, at all hosts if others reach who has them.
func holds(files map[string][]byte, role Role, hosts []string, until time.Time) bool {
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
