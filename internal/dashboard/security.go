package dashboard

import (
	"cmp"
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

// contentSecurityPolicy allows only resources from this server, and no inline scripts.
const contentSecurityPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

// hostname returns this machine's name, or the loopback address.
func hostname() string {
	if name, err := os.Hostname(); err == nil && name != "" {
		return name
	}
	return "127.0.0.1"
}

// allowHosts records the host names that requests may use.
func (s *Server) allowHosts(listen string) error {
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

// guard sets security headers, and rejects unknown hosts and cross-origin requests.
func (s *Server) guard(next http.Handler) http.Handler {
	var origins http.CrossOriginProtection
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", contentSecurityPolicy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cross-Origin-Resource-Policy", "same-origin")
		h.Set("Cache-Control", "no-cache")
		if !s.hostAllowed(r.Host) {
			writeError(w, transport.Errorf(transport.Refused, "page", "this dashboard does not serve the host %q: use its address, %s, or start drey with --page-url", r.Host, s.url))
			return
		}
		if err := origins.Check(r); err != nil {
			writeError(w, transport.Errorf(transport.Refused, "page", "cross-origin request refused: %w", err))
			return
		}
		next.ServeHTTP(w, r)
	})
}

// hostAllowed reports whether a request's Host is acceptable. Without sign-in, only known names are, to prevent DNS
// rebinding. With sign-in, an attacking site has no key.
func (s *Server) hostAllowed(host string) bool {
	if s.cfg.Sessions != nil {
		return true
	}
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	host = strings.Trim(strings.ToLower(host), "[]")
	return s.hosts[host] || net.ParseIP(host) != nil
}

type visitorKey struct{}

// visitor returns the user who made a request.
func visitor(r *http.Request) Visitor {
	v, _ := r.Context().Value(visitorKey{}).(Visitor)
	return v
}

// bearerToken returns a request's session key. It is not a cookie, because browsers send cookies to every port of a
// host, which may be other people's servers.
func bearerToken(r *http.Request) string {
	out, _ := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	return out
}

// stamp returns the stamp that a visitor's session must have.
func (s *Server) stamp(who Visitor) string {
	if s.cfg.Stamp == nil {
		return ""
	}
	return s.cfg.Stamp(cmp.Or(who.Party, transport.PartyID(who.Name)))
}

// authenticated wraps a handler that requires a session.
func (s *Server) authenticated(next func(http.ResponseWriter, *http.Request) error) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		who := Visitor{Change: true}
		if s.cfg.Sessions != nil {
			var err error
			who, err = s.cfg.Sessions.Visitor(r.Context(), bearerToken(r))
			if errors.Is(err, errInvalidKey) || err == nil && who.Stamp != s.stamp(who) {
				writeJSON(w, http.StatusUnauthorized, errorResponse{"this dashboard needs a sign-in link: drey page creates one"})
				return
			} else if err != nil {
				writeError(w, err)
				return
			}
		}
		if err := next(w, r.WithContext(context.WithValue(r.Context(), visitorKey{}, who))); err != nil {
			writeError(w, err)
		}
	})
}
