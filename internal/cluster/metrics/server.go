package metrics

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/pprof"
	"runtime"
	"time"
)

// Config configures a Server.
type Config struct {
	Listen   string // HOST:PORT; port 0 picks a free one
	Metrics  *Metrics
	Ready    func() error // returns why the daemon is not ready, or nil
	Profiles bool         // also serve /debug/pprof/, which exposes internals
	Log      *slog.Logger
}

// Server serves /metrics, /healthz (liveness) and /readyz (readiness) over HTTP.
type Server struct {
	http http.Server
	addr string
	done chan error
}

// headerTimeout bounds the time to read a request's headers.
const headerTimeout = 5 * time.Second

// Serve starts a server.
func Serve(cfg Config) (*Server, error) {
	l, err := net.Listen("tcp", cfg.Listen)
	if err != nil {
		return nil, fmt.Errorf("listen for metrics and health: %w", err)
	}
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", cfg.Metrics)
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { answer(w, nil) })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) { answer(w, cfg.Ready()) })
	if cfg.Profiles {
		runtime.MemProfileRate = cmp.Or(runtime.MemProfileRate, 512<<10) // Go's default, which package heap/early turns off
		mux.HandleFunc("GET /debug/pprof/", pprof.Index)
		mux.HandleFunc("GET /debug/pprof/cmdline", pprof.Cmdline)
		mux.HandleFunc("GET /debug/pprof/profile", pprof.Profile)
		mux.HandleFunc("GET /debug/pprof/symbol", pprof.Symbol)
		mux.HandleFunc("GET /debug/pprof/trace", pprof.Trace)
	}
	s := &Server{addr: l.Addr().String(), done: make(chan error, 1)}
	s.http = http.Server{Handler: mux, ReadHeaderTimeout: headerTimeout, ErrorLog: slog.NewLogLogger(cfg.Log.Handler(), slog.LevelDebug)}
	go func() { s.done <- s.http.Serve(l) }()
	return s, nil
}

// answer writes "ok", or the error.
func answer(w http.ResponseWriter, err error) {
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	_, _ = fmt.Fprintln(w, "ok") // ignore clients that have disconnected
}

// Addr returns the address the server listens on.
func (s *Server) Addr() string { return s.addr }

// shutdownGrace is how long requests in progress may take before they are cut off.
const shutdownGrace = time.Second

// Close shuts the server down.
func (s *Server) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), shutdownGrace)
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
