// Package dashboard serves a page that shows runs while they go: their convergence, their draws, and the workers that make them.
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

// Config is what a page is told.
type Config struct {
	Listen string // HOST:PORT; port 0 is any free one
	URL    string // where people reach it, if that is elsewhere, behind a proxy; "": at Listen
	Source Source
	Place  string      // what the runs are those of, for people
	Doors  *Doors      // nil: whoever reaches the page may do everything
	TLS    *tls.Config // nil: none
	Log    *slog.Logger
}

// Server serves a page until Close.
type Server struct {
	cfg   Config
	http  http.Server
	url   string
	hosts map[string]bool // names that requests may be for, where there are no doors
	busy  chan struct{}   // one for each request that reads draws
	reels reels
	done  chan error
}

// Times of requests, and how many read draws at once: the coordinator has other things to do.
const (
	headerTime = 5 * time.Second
	bodyTime   = 20 * time.Second
	idleTime   = 2 * time.Minute
	farewell   = time.Second
	readers    = 2
)

//go:embed files
var files embed.FS

// Serve begins to serve.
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
	if err := s.allow(cfg.Listen); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	s.http = http.Server{
		Handler: s.guard(s.routes()), ReadHeaderTimeout: headerTime, ReadTimeout: bodyTime, IdleTimeout: idleTime, MaxHeaderBytes: 1 << 16,
		ErrorLog: slog.NewLogLogger(cfg.Log.Handler(), slog.LevelDebug),
	}
	go func() { s.done <- s.http.Serve(l) }()
	return s, nil
}

// addressOf returns the URL of a listener. One that listens everywhere is reached by this machine's own name.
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
	mux.HandleFunc("POST /api/enter", s.enter)
	mux.Handle("POST /api/leave", s.inside(s.leave))
	mux.Handle("POST /api/link", s.inside(s.share))
	mux.Handle("GET /api/overview", s.inside(s.overview))
	mux.Handle("GET /api/runs/{run}", s.inside(s.run))
	mux.Handle("POST /api/runs/{run}", s.inside(s.order))
	mux.Handle("GET /api/runs/{run}/names", s.inside(s.names))
	mux.Handle("GET /api/runs/{run}/trace", s.inside(s.trace))
	mux.Handle("GET /api/runs/{run}/picture/{kind}", s.inside(s.draw))
	return mux
}

// URL returns where people reach the page.
func (s *Server) URL() string { return s.url }

// Link returns a link that lets somebody in, or where nobody needs one the page's address.
func (s *Server) Link(ctx context.Context, who Visitor) (string, error) {
	if s.cfg.Doors == nil {
		return s.url + "/", nil
	}
	key, err := s.cfg.Doors.Link(ctx, who)
	if err != nil {
		return "", err
	}
	return s.url + "/#key=" + url.PathEscape(key), nil
}

// Close ends the server.
func (s *Server) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), farewell)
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

// passing reports whether an error may be gone at the next attempt.
func passing(err error) bool { return transport.KindOf(err) == transport.Unavailable }
