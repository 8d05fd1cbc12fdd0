package dashboard

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"

	"github.com/drey-sampler/drey/pkg/transport"
)

// policy lets a page have what this server gives it, and nothing else: no other host is asked for anything, and no text becomes a program.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

// hostname returns this machine's name, or its address for itself.
func hostname() string {
	if name, err := os.Hostname(); err == nil && name != "" {
		return name
	}
	return "127.0.0.1"
}

// allow notes by which names the page may be asked for.
func (s *Server) allow(listen string) error {
	host, _, err := net.SplitHostPort(listen)
	if err != nil {
		return err
	}
	u, err := url.Parse(s.url)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return fmt.Errorf("%q is not a valid dashboard URL: want https://HOST", s.url)
	}
	s.url = strings.TrimSuffix(s.url, "/")
	s.hosts = map[string]bool{"localhost": true, strings.ToLower(host): true, strings.ToLower(hostname()): true, strings.ToLower(u.Hostname()): true}
	return nil
}

// guard refuses what other sites have a browser ask for.
func (s *Server) guard(next http.Handler) http.Handler {
	var origins http.CrossOriginProtection
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", policy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cross-Origin-Resource-Policy", "same-origin")
		h.Set("Cache-Control", "no-cache")
		if !s.meant(r.Host) {
			fail(w, transport.Errorf(transport.Refused, "page", "this dashboard does not serve the host %q: use its address, %s, or start drey with --page-url", r.Host, s.url))
			return
		}
		if err := origins.Check(r); err != nil {
			fail(w, transport.Errorf(transport.Refused, "page", "cross-origin request refused: %w", err))
			return
		}
		next.ServeHTTP(w, r)
	})
}

// meant reports whether a request is for this page. Without doors a browser may have been told by another site that its name is this machine's, so that only
// names count that the page is known to have. With doors such a site has no key.
func (s *Server) meant(host string) bool {
	if s.cfg.Doors != nil {
		return true
	}
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	host = strings.Trim(strings.ToLower(host), "[]")
	return s.hosts[host] || net.ParseIP(host) != nil
}

type visitorKey struct{}

// visitor returns who asks.
func visitor(r *http.Request) Visitor {
	v, _ := r.Context().Value(visitorKey{}).(Visitor)
	return v
}

// key returns the session that a request names. It is no cookie: browsers send those to all ports of a host, which may be others' servers.
func key(r *http.Request) string {
	out, _ := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	return out
}

// inside calls a handler for those who have been let in.
func (s *Server) inside(next func(http.ResponseWriter, *http.Request) error) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		who := Visitor{Change: true}
		if s.cfg.Doors != nil {
			var err error
			if who, err = s.cfg.Doors.Visitor(r.Context(), key(r)); errors.Is(err, errShut) {
				answer(w, http.StatusUnauthorized, problem{"this dashboard needs a sign-in link: drey page creates one"})
				return
			} else if err != nil {
				fail(w, err)
				return
			}
		}
		if err := next(w, r.WithContext(context.WithValue(r.Context(), visitorKey{}, who))); err != nil {
			fail(w, err)
		}
	})
}
