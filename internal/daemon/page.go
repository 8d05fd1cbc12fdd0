package daemon

import (
	"context"
	"log/slog"
	"net"
	"sync/atomic"

	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell"
	"github.com/drey-sampler/drey/internal/daemon/config"
	"github.com/drey-sampler/drey/internal/dashboard"
	"github.com/drey-sampler/drey/pkg/transport"
)

// anyPort is where a page is served whose usual place another one has.
const anyPort = "127.0.0.1:0"

// pages is the coordinator's page, which is served once the shell is there.
type pages struct {
	none   atomic.Bool
	server atomic.Pointer[dashboard.Server]
}

// link returns a link to the page, as shell.Config.Page wants it.
func (p *pages) link(ctx context.Context, who transport.PartyID, change bool) (string, error) {
	s := p.server.Load()
	switch {
	case p.none.Load():
		return "", transport.Errorf(transport.NotFound, "page", "the coordinator that leads serves no page: it was started with --page none")
	case s == nil:
		return "", transport.Errorf(transport.Unavailable, "page", "the page is not served yet")
	}
	return s.Link(ctx, dashboard.Visitor{Name: who.Name(), Change: change})
}

// serve begins to serve the page of the cluster at a URL, if the coordinator is to have one.
func (p *pages) serve(c *process, open *parts, t transport.Transport, sh *shell.Shell, url string, log *slog.Logger) error {
	if c.Page == "" {
		p.none.Store(true)
		return nil
	}
	cluster, err := dashboard.NewCluster(t, transport.PartyID(c.ID), sh, c.run)
	if err != nil {
		return err
	}
	open.add(cluster.Close)
	cfg := dashboard.Config{Listen: c.Page, URL: c.PageURL, Source: cluster, Place: url, Log: log}
	host, _, _ := net.SplitHostPort(c.Page)
	if c.Credentials != nil {
		cfg.Doors = dashboard.NewDoors(t.Objects(transport.Outcome), false)
		if c.PageURL == "" && !loopback(host) { // else a proxy speaks to browsers
			cfg.TLS = c.Credentials.PageTLS()
		}
	} else if !loopback(host) {
		log.Warn("whoever reaches the page may do everything there: give --certs", "page", c.Page)
	}
	s, err := dashboard.Serve(cfg)
	if err != nil && c.Page == config.DefaultPage { // by another coordinator of this machine
		cfg.Listen = anyPort
		s, err = dashboard.Serve(cfg)
	}
	if err != nil {
		return err
	}
	open.add(s.Close)
	p.server.Store(s)
	log.Info("the page that shows runs", "at", s.URL())
	return nil
}
