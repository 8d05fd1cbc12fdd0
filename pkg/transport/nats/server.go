// Package nats embeds a NATS server with JetStream, and connects to it or to an external one through package
// natsclient.
//
// This package is part of drey's implementation, and not meant for users.
//
// Stored messages survive a server restart. JetStream does not sync files before acknowledging, so a power failure may
// lose the last two minutes of messages. Workers then resend or recompute blocks, and coordinators restore objects.
package nats

import (
	"cmp"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/drey-sampler/drey/pkg/transport"
)

// ServerConfig configures an embedded server.
type ServerConfig struct {
	Name     string      // among the servers of a cluster; default "drey"
	StoreDir string      // directory for streams and objects; created if missing
	Listen   string      // HOST:PORT, of which port 0 is any free one; "" for connections within the process only
	TLS      *tls.Config // for the listener; nil for none. With ClientAuth set, clients need certificates
	// Admit authorises each external connection. An error rejects the connection and is logged. nil admits everyone
	// with all permissions.
	Admit   func(Claim) (*Permissions, error)
	Cluster *Cluster     // the servers that replicate streams; nil for a single server
	Log     *slog.Logger // receives the server's log, including rejections; nil discards it
}

// Claim holds the credentials that a connection presents.
type Claim struct {
	User, Password string
	TLS            *tls.ConnectionState // nil without TLS
	From           net.Addr
}

// Permissions are the subjects that a connection may publish and subscribe to, NATS's wildcards allowed. Neither is empty; a
// nil *Permissions stands for all subjects.
type Permissions struct {
	Publish, Subscribe []string
	Reply              bool // allow replies to received requests, even on subjects outside Publish
}

// Cluster configures replication between servers, so that stored messages survive the loss of one.
type Cluster struct {
	Listen string      // HOST:PORT for the other servers
	Peers  []string    // HOST:PORT of all servers, optionally including this one
	TLS    *tls.Config // on both sides of a connection; nil for none
}

// Server is an embedded NATS server. It restarts itself when a full disk has space again.
type Server struct {
	cfg    ServerConfig // with the ports actually bound
	secret string       // authenticates in-process connections
	full   atomic.Bool  // the disk has filled since the last start
	stop   chan struct{}
	done   chan struct{}

	mu     sync.Mutex // guards the fields below
	server *server.Server
	gate   *gate // of server; nil without Admit
}

// startTimeout limits the server's startup. It usually takes 20 ms, longer with many streams on a slow disk.
const startTimeout = time.Minute

// maxStore is large enough for streams to reserve their limits. The disk is the real bound: when it is full, writes
// fail.
const maxStore = 1 << 50

// maxMemory limits in-memory streams. drey has none, but NATS itself uses a little.
const maxMemory = 64 << 20

// Start starts a server and waits until it is ready.
func Start(cfg ServerConfig) (*Server, error) {
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	out := &Server{cfg: cfg, secret: rand.Text(), stop: make(chan struct{}), done: make(chan struct{})}
	if err := out.launch(); err != nil {
		return nil, err
	}
	out.cfg.settle(out.server)
	go out.watchDisk()
	return out, nil
}

// launch starts the underlying server and waits until it is ready.
func (s *Server) launch() error {
	opts, err := s.cfg.options()
	if err != nil {
		return err
	}
	if err := s.cfg.free(); err != nil {
		return err
	}
	var g *gate
	if s.cfg.Admit != nil {
		g = &gate{secret: s.secret, admit: s.cfg.Admit, log: s.cfg.Log, admitted: map[uint64]Claim{}}
		opts.CustomClientAuthentication = g
	}
	next, err := server.NewServer(opts)
	if err != nil {
		return transport.Errorf(transport.Invalid, "start server", "%w", err)
	}
	s.full.Store(false)
	next.SetLogger(newLines(s.cfg.Log, &s.full), false, false)
	next.Start()
	if !next.ReadyForConnections(startTimeout) {
		next.Shutdown()
		next.WaitForShutdown()
		return transport.Errorf(transport.Unavailable, "start server",
			"it is not ready after %v: its log says why", startTimeout)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.server, s.gate = next, g
	return nil
}

// settle records the bound ports, so that a restart reuses them.
func (cfg *ServerConfig) settle(s *server.Server) {
	if cfg.Listen != "" {
		cfg.Listen = s.Addr().String()
	}
	if cfg.Cluster != nil {
		cluster := *cfg.Cluster
		cluster.Listen = s.ClusterAddr().String()
		cfg.Cluster = &cluster
	}
}

// free checks that the server can start, since the server itself would time out without a reason.
func (cfg *ServerConfig) free() error {
	err := os.MkdirAll(cfg.StoreDir, 0o755)
	if err == nil {
		var f *os.File
		if f, err = os.CreateTemp(cfg.StoreDir, "writable-*"); err == nil {
			err = errors.Join(f.Close(), os.Remove(f.Name()))
		}
	}
	if err != nil {
		return transport.Errorf(transport.Invalid, "start server", "%w: choose a writable directory", err)
	}
	addresses := []string{cfg.Listen}
	if cfg.Cluster != nil {
		addresses = append(addresses, cfg.Cluster.Listen)
	}
	for _, a := range addresses {
		if a == "" {
			continue
		}
		l, err := net.Listen("tcp", a)
		if err != nil {
			return transport.Errorf(transport.Invalid, "start server", "%w: choose a free address on this machine", err)
		}
		if err := l.Close(); err != nil {
			return transport.Errorf(transport.Invalid, "start server", "%w", err)
		}
	}
	return nil
}

// maxPayload is the NATS payload limit: a message and its headers.
const maxPayload = transport.MaxMessage + 64<<10

// tlsSeconds is the TLS handshake timeout. NATS's default of 2 s is too short on a busy machine.
const tlsSeconds = 5

// pingInterval is how long a cluster peer may be silent before it is pinged.
const pingInterval = 3 * time.Second

func (cfg *ServerConfig) options() (*server.Options, error) {
	if cfg.StoreDir == "" {
		return nil, transport.Errorf(transport.Invalid, "start server", "StoreDir is empty: name a directory for its streams")
	}
	opts := &server.Options{
		ServerName: cmp.Or(cfg.Name, "drey"), NoSigs: true, NoLog: true, JetStream: true, StoreDir: cfg.StoreDir, MaxPayload: maxPayload,
		JetStreamMaxMemory: maxMemory, JetStreamMaxStore: maxStore, DontListen: cfg.Listen == "",
	}
	var err error
	if cfg.Listen != "" {
		if opts.Host, opts.Port, err = listenAddress(cfg.Listen); err != nil {
			return nil, err
		}
	}
	if cfg.TLS != nil {
		opts.TLS, opts.TLSConfig, opts.TLSVerify = true, cfg.TLS, cfg.TLS.ClientAuth == tls.RequireAndVerifyClientCert
		opts.TLSTimeout = tlsSeconds
	}
	if c := cfg.Cluster; c != nil {
		opts.Cluster = server.ClusterOpts{Name: "drey", TLSConfig: c.TLS, TLSTimeout: tlsSeconds, PingInterval: pingInterval, NoAdvertise: true}
		if opts.Cluster.Host, opts.Cluster.Port, err = listenAddress(c.Listen); err != nil {
			return nil, err
		}
		for _, peer := range c.Peers {
			opts.Routes = append(opts.Routes, &url.URL{Scheme: "nats-route", Host: peer})
		}
	}
	return opts, nil
}

// listenAddress reads HOST:PORT.
func listenAddress(text string) (host string, port int, err error) {
	host, name, err := net.SplitHostPort(text)
	if err != nil {
		return "", 0, transport.Errorf(transport.Invalid, "start server", "%q is not HOST:PORT: %w", text, err)
	}
	n, err := strconv.ParseUint(name, 10, 16)
	if err != nil {
		return "", 0, transport.Errorf(transport.Invalid, "start server", "%q is not HOST:PORT: a port is a number of at most 65535", text)
	}
	if n == 0 {
		return host, server.RANDOM_PORT, nil
	}
	return host, int(n), nil
}

// URL returns where clients connect, "" if the server does not listen.
func (s *Server) URL() string {
	if s.cfg.Listen == "" {
		return ""
	}
	return s.current().ClientURL()
}

func (s *Server) current() *server.Server {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.server
}

// InProcessConn returns an in-process connection to the current server instance.
func (s *Server) InProcessConn() (net.Conn, error) { return s.current().InProcessConn() }

// Current returns an error until the server's replicas have caught up with the cluster. A server that lost its disk
// does not count in elections until then.
func (s *Server) Current() error {
	if h := s.current().Healthz(nil); h.StatusCode != http.StatusOK {
		return transport.Errorf(transport.Unavailable, "server", "its stream replicas are out of date: %s", h.Error)
	}
	return nil
}

// Close stops the server and waits until its files are closed.
func (s *Server) Close() error {
	close(s.stop)
	<-s.done
	s.current().Shutdown()
	s.current().WaitForShutdown()
	return nil
}
