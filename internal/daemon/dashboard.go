package daemon

import (
	"context"
	"log/slog"
	"net"
	"sync/atomic"

	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell"
	"github.com/drey-sampler/drey/internal/dashboard"
	"github.com/drey-sampler/drey/internal/provision/config"
	"github.com/drey-sampler/drey/pkg/transport"
)

// anyPort is the dashboard's fallback address when its default port is taken.
const anyPort = "127.0.0.1:0"

// clusterDashboard is the coordinator's dashboard, which starts after the shell.
type clusterDashboard struct {
	none   atomic.Bool
	server atomic.Pointer[dashboard.Server]
}

// link implements shell.Config.Page.
func (p *clusterDashboard) link(ctx context.Context, who transport.PartyID, change bool) (string, error) {
	s := p.server.Load()
	switch {
	case p.none.Load():
		return "", transport.Errorf(transport.NotFound, "page", "the coordinator that leads serves no page: it was started with --page none")
	case s == nil:
		return "", transport.Errorf(transport.Unavailable, "page", "the page is not served yet")
	}
	return s.LinkFor(ctx, who, change)
}

// serve starts the dashboard for the cluster at url, unless it is disabled.
func (p *clusterDashboard) serve(c *process, open *closers, t transport.Transport, sh *shell.Shell, url string, log *slog.Logger) error {
	if c.Page == "" {
		p.none.Store(true)
		return nil
	}
	cluster, err := dashboard.NewCluster(t, transport.PartyID(c.ID), sh, c.runDir)
	if err != nil {
		return err
	}
	open.add(cluster.Close)
	cfg := dashboard.Config{Listen: c.Page, URL: c.PageURL, Source: cluster, Place: url, Log: log}
	host, _, _ := net.SplitHostPort(c.Page)
	if c.Credentials != nil {
		cfg.Sessions = dashboard.NewSessions(t.Objects(transport.Outcome), false)
		cfg.MayChange, cfg.Stamp = sh.MayChange, c.access.stamp
		if c.PageURL == "" && !loopback(host) { // otherwise a proxy terminates TLS
			cfg.TLS = c.Credentials.PageTLS()
		}
	} else if !loopback(host) {
		log.Warn("serving the dashboard without authentication: use --certs", "page", c.Page)
	}
	s, err := dashboard.Serve(cfg)
	if err != nil && c.Page == config.DefaultPage { // taken by another coordinator on this machine
		cfg.Listen = anyPort
		s, err = dashboard.Serve(cfg)
	}
	if err != nil {
		return err
	}
	open.add(s.Close)
	p.server.Store(s)
	log.Info("serving the dashboard", "at", s.URL())
	return nil
}
