package dashboard

import (
	"context"
	"crypto/tls"
	"embed"
	"errors"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"time"

	"github.com/drey-sampler/drey/pkg/transport"
)

// Config configures a Server.
type Config struct {
	Listen   string // HOST:PORT; port 0 is any free one
	URL      string // public address, if behind a proxy; "" for Listen
	Source   Source
	Place    string      // name of the cluster or folder, for display
	Sessions *Sessions   // nil: no sign-in, and everyone has full access
	TLS      *tls.Config // nil: none
	Log      *slog.Logger

	// MayChange, if not nil, returns an error if a party may not change a run. The run's actions are then not offered.
	MayChange func(transport.PartyID, transport.RunID) error
	// Stamp, if not nil, returns a text that changes when a party's credentials are revoked. That ends its sessions.
	Stamp func(transport.PartyID) string
}

// Server serves the dashboard until Close.
type Server struct {
	cfg    Config
	http   http.Server
	url    string
	hosts  map[string]bool // host names accepted without sign-in
	busy   chan struct{}   // semaphore for requests that read draws
	traces traceCaches
	done   chan error
}

// Timeouts, and the number of concurrent readers of draws, which must leave the coordinator time for its own work.
const (
	headerTime   = 5 * time.Second
	bodyTime     = 20 * time.Second
	idleTime     = 2 * time.Minute
	shutdownTime = time.Second
	readers      = 2
)

//go:embed files
var files embed.FS

// Serve starts a server.
func Serve(cfg Config) (*Server, error) {
	l, err := net.Listen("tcp", cfg.Listen)
	if err != nil {
		return nil, err
	}
	if cfg.TLS != nil {
		l = tls.NewListener(l, cfg.TLS)
	}
	s := &Server{cfg: cfg, url: cfg.URL, busy: make(chan struct{}, readers), done: make(chan error, 1)}
	if s.url == "" {
		s.url = addressOf(l.Addr(), cfg.Listen, cfg.TLS != nil)
	}
	if err := s.allowHosts(cfg.Listen); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	s.http = http.Server{
		Handler: s.guard(s.routes()), ReadHeaderTimeout: headerTime, ReadTimeout: bodyTime, IdleTimeout: idleTime, MaxHeaderBytes: 1 << 16,
		ErrorLog: slog.NewLogLogger(cfg.Log.Handler(), slog.LevelDebug),
	}
	go func() { s.done <- s.http.Serve(l) }()
	return s, nil
}

// addressOf returns the URL of a listener, with this machine's name if it listens on all interfaces.
func addressOf(at net.Addr, listen string, secure bool) string {
	scheme := "http"
	if secure {
		scheme = "https"
	}
	host, _, _ := net.SplitHostPort(listen)
	_, port, _ := net.SplitHostPort(at.String())
	if ip := net.ParseIP(host); host == "" || ip != nil && ip.IsUnspecified() {
		host = hostname()
	}
	return scheme + "://" + net.JoinHostPort(host, port)
}

func (s *Server) routes() http.Handler {
	mux := http.NewServeMux()
	static, err := fs.Sub(files, "files")
	if err != nil {
		panic("page: " + err.Error()) // the folder is embedded
	}
	mux.Handle("GET /", http.FileServerFS(static))
	mux.HandleFunc("POST /api/enter", s.signIn)
	mux.Handle("POST /api/leave", s.authenticated(s.signOut))
	mux.Handle("POST /api/link", s.authenticated(s.share))
	mux.Handle("GET /api/overview", s.authenticated(s.overview))
	mux.Handle("GET /api/runs/{run}", s.authenticated(s.run))
	mux.Handle("POST /api/runs/{run}", s.authenticated(s.serveAction))
	mux.Handle("GET /api/runs/{run}/names", s.authenticated(s.names))
	mux.Handle("GET /api/runs/{run}/trace", s.authenticated(s.trace))
	mux.Handle("GET /api/runs/{run}/picture/{kind}", s.authenticated(s.servePlot))
	return mux
}

// URL returns the dashboard's public address.
func (s *Server) URL() string { return s.url }

// LinkFor returns a sign-in link with the rights of a party. It is read-only unless change is true.
func (s *Server) LinkFor(ctx context.Context, party transport.PartyID, change bool) (string, error) {
	who := Visitor{Name: party.Name(), Change: change, Party: party}
	who.Stamp = s.stamp(who)
	return s.Link(ctx, who)
}

// Link returns a sign-in link for who, or the plain address if no sign-in is needed.
func (s *Server) Link(ctx context.Context, who Visitor) (string, error) {
	if s.cfg.Sessions == nil {
		return s.url + "/", nil
	}
	key, err := s.cfg.Sessions.Link(ctx, who)
	if err != nil {
		return "", err
	}
	return s.url + "/#key=" + url.PathEscape(key), nil
}

// Close shuts the server down.
func (s *Server) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), shutdownTime)
	defer cancel()
	if err := s.http.Shutdown(ctx); err != nil {
		err = s.http.Close()
		<-s.done
		return err
	}
	if err := <-s.done; !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// transient reports whether a retry may succeed.
func transient(err error) bool { return transport.KindOf(err) == transport.Unavailable }
