package daemon

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/auth"
	"github.com/drey-sampler/drey/internal/cluster/autoscale"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/replica"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell"
	"github.com/drey-sampler/drey/internal/cluster/metrics"
	"github.com/drey-sampler/drey/internal/daemon/config"
	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/nats"
)

// part is something that is open, to be closed before what was opened earlier.
type part func() error

// parts closes in the opposite order of opening.
type parts []part

func (p *parts) add(f part) { *p = append(*p, f) }

func (p parts) close() error {
	var errs []error
	for i := len(p) - 1; i >= 0; i-- {
		errs = append(errs, p[i]())
	}
	return errors.Join(errs...)
}

// process is a coordinator that runs.
type process struct {
	config.Coordinator
	scaler *autoscale.Scaler // nil: others say how many workers there are
	limits *limits           // nil: there are none
}

// RunCoordinator runs a coordinator until ctx ends, which is no error.
func RunCoordinator(ctx context.Context, told config.Coordinator) (err error) {
	if err := told.Validate(); err != nil {
		return err
	}
	cfg := &process{Coordinator: told}
	var open parts
	defer func() { err = errors.Join(err, open.close()) }()
	registry := metrics.NewMetrics("coordinator", cfg.Version)
	events := metrics.NewEvents(transport.PartyID(cfg.ID))
	log := slog.New(events.Handler(registry.Handler(cfg.Log.Handler()))).With("coordinator", cfg.ID)
	if cfg.Limits != "" {
		if cfg.limits, err = openLimits(cfg.Limits, log); err != nil {
			return err
		}
	}
	state := &readiness{grouped: len(cfg.Peers) > 1}
	if err := serveMetrics(&cfg.Common, &open, registry, state.check, log); err != nil {
		return err
	}
	r, err := cfg.replicate(&open, log)
	if err != nil {
		return err
	}
	if err := r.Assemble(ctx); err != nil {
		if ctx.Err() != nil {
			return nil
		}
		return err
	}
	server, url, err := cfg.serve(&open, log)
	if err != nil {
		return err
	}
	t, err := cfg.connect(ctx, server, transport.PartyID(r.ID()), log.With("url", url))
	if err != nil || t == nil {
		return err
	}
	open.add(t.Close)
	open.add(publish(events, t))
	if err := r.Start(); err != nil {
		return err
	}
	state.server = server
	state.replica.Store(r)
	link := registry.Transport(t)
	pages := &pages{}
	sh, err := cfg.shell(r, link, log, func() {
		state.leads.Store(true)
		log.Info("this coordinator leads", "url", url)
	}, pages.link)
	if err != nil {
		return err
	}
	registry.Watch(func() metrics.Cluster { return census(sh, cfg.Dir) })
	if err := pages.serve(cfg, &open, t, sh, url, log); err != nil {
		return err
	}
	announced := make(chan struct{})
	watching, stop := context.WithCancel(ctx)
	go func() {
		defer close(announced)
		announce(watching, &cfg.Common, state.check, url)
	}()
	open.add(func() error {
		stop()
		<-announced
		return nil
	})
	return cfg.follow(ctx, sh, r, link, log)
}

// census returns how a coordinator's cluster is, for its metrics.
func census(sh *shell.Shell, dir string) metrics.Cluster {
	now := sh.Census()
	out := metrics.Cluster{Leads: now.Leads, Term: now.Term, Workers: now.Workers, Free: room(dir)}
	for _, r := range now.Runs {
		out.Runs = append(out.Runs, metrics.Run(r))
	}
	return out
}

// serveMetrics begins to serve metrics and health, if they are wanted.
func serveMetrics(c *config.Common, open *parts, m *metrics.Metrics, ready func() error, log *slog.Logger) error {
	if c.Observe == "" {
		return nil
	}
	s, err := metrics.Serve(metrics.Config{Listen: c.Observe, Metrics: m, Ready: ready, Profiles: c.Profiles, Log: log})
	if err != nil {
		return err
	}
	open.add(s.Close)
	log.Info("metrics and health", "at", "http://"+s.Addr())
	return nil
}

// verify returns the check of signatures, nil where none is wanted.
func verify(c *config.Common) func(manifest, key, signature []byte) error {
	if c.Credentials == nil || c.Credentials.Root == nil {
		return nil
	}
	return c.Credentials.Root.Verify
}

// serve starts the NATS server, unless there is another; url is where it is reached.
func (c *process) serve(open *parts, log *slog.Logger) (server *nats.Server, url string, err error) {
	if c.NATS != "" {
		return nil, nats.Redacted(c.NATS), nil
	}
	cfg := nats.ServerConfig{StoreDir: filepath.Join(c.Dir, "nats"), Listen: c.Listen, Log: log}
	if c.Credentials != nil {
		cfg.TLS, cfg.Admit = c.Credentials.ServerTLS(), admit
	} else if host, _, _ := net.SplitHostPort(c.Listen); !loopback(host) {
		log.Warn("whoever reaches this address may do everything: give --certs", "listen", c.Listen)
	}
	if self := c.self(); self != nil && len(c.Peers) > 1 {
		// Of what NATS's servers keep, a server takes the part of the one that had its name: that of a coordinator whose disk is lost goes on.
		cfg.Name = "drey-" + self.ID
		cfg.Cluster = &nats.Cluster{Listen: c.bind(self.Port + 1)}
		for _, p := range c.Peers {
			cfg.Cluster.Peers = append(cfg.Cluster.Peers, at(p, 1))
		}
		if c.Credentials != nil {
			cfg.Cluster.TLS = c.Credentials.PeerTLS()
		}
	}
	if server, err = nats.Start(cfg); err != nil {
		return nil, "", err
	}
	open.add(server.Close)
	return server, server.URL(), nil
}

// loopback reports whether a host is this computer's own for itself.
func loopback(host string) bool {
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}

// bind returns where to listen for the other coordinators: at the host of Listen.
func (c *process) bind(port int) string {
	host, _, err := net.SplitHostPort(c.Listen)
	if err != nil {
		host = c.self().Host
	}
	return net.JoinHostPort(host, strconv.Itoa(port))
}

// prepareTime is how long an attempt to make the streams may take: servers of a cluster first elect one of them.
const prepareTime = 20 * time.Second

// connect makes the streams and connects. Until NATS is there it waits; nil without an error if ctx ended before.
func (c *process) connect(ctx context.Context, server *nats.Server, as transport.PartyID, log *slog.Logger) (transport.Transport, error) {
	cfg := nats.Config{URL: c.NATS, Server: server, Party: as}
	if c.Credentials != nil {
		cfg.TLS = c.Credentials.ClientTLS()
	}
	return insist(ctx, log, func(ctx context.Context) (transport.Transport, error) {
		if err := nats.Prepare(ctx, cfg, transport.DefaultLimits(), c.copies()); err != nil {
			return nil, err
		}
		return nats.Connect(ctx, cfg)
	})
}

// Pauses between attempts to reach NATS.
const (
	firstPause = 100 * time.Millisecond
	lastPause  = 2 * time.Second
)

// insist repeats f while what it needs is not there. The result is nil without an error if ctx ended before.
func insist(ctx context.Context, log *slog.Logger, f func(context.Context) (transport.Transport, error)) (transport.Transport, error) {
	var reasons shell.Reasons
	for pause := firstPause; ; pause = min(2*pause, lastPause) {
		once, cancel := context.WithTimeout(ctx, prepareTime)
		t, err := f(once)
		cancel()
		switch {
		case err == nil:
			return t, nil
		case ctx.Err() != nil:
			return nil, nil
		case transport.KindOf(err) != transport.Unavailable:
			return nil, err
		}
		if reason := err.Error(); reasons.Due(reason) {
			log.Warn("waiting for NATS", "reason", reason)
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return nil, nil
		}
	}
}

// replicate opens the coordinator's copy of the machine.
func (c *process) replicate(open *parts, log *slog.Logger) (*replica.Replica, error) {
	cfg := replica.Config{
		Name: c.ID, Dir: filepath.Join(c.Dir, "raft"), TLS: c.peerTLS(), Timeout: cmp.Or(c.LeaderTimeout, config.DefaultLeaderTimeout), Log: log,
	}
	for _, p := range c.Peers {
		cfg.Peers = append(cfg.Peers, replica.Peer{Name: p.ID, Addr: at(p, 0)})
	}
	if len(c.Peers) > 1 {
		cfg.Listen = c.bind(c.self().Port)
	}
	r, err := replica.Open(cfg)
	if err != nil {
		return nil, err
	}
	open.add(r.Close)
	return r, nil
}

// peerTLS returns what coordinators connect to one another with, nil for none.
func (c *process) peerTLS() *tls.Config {
	if c.Credentials == nil {
		return nil
	}
	return c.Credentials.PeerTLS()
}

// run returns the directory of a run.
func (c *process) run(id transport.RunID) string {
	return filepath.Join(c.Dir, "runs", string(id))
}

// self returns the coordinator's own entry of Peers, nil if there is none.
func (c *process) self() *config.Peer {
	for i := range c.Peers {
		if c.Peers[i].ID == c.ID {
			return &c.Peers[i]
		}
	}
	return nil
}

// copies is how many servers keep each stream.
func (c *process) copies() int {
	servers := len(c.Peers)
	if c.NATS != "" {
		servers = strings.Count(c.NATS, ",") + 1
	}
	if servers >= 3 {
		return 3
	}
	return 1
}

// at returns where the others reach a peer: Raft at its port, NATS's servers at the next.
func at(p config.Peer, next int) string { return net.JoinHostPort(p.Host, strconv.Itoa(p.Port+next)) }

// admit decides about connections to the coordinator's NATS server.
func admit(c nats.Claim) (*nats.Permissions, error) {
	s, err := auth.Admit(c.User, c.TLS)
	return (*nats.Permissions)(s), err
}
