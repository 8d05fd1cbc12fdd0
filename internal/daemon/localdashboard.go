package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/drey-sampler/drey/internal/dashboard"
	"github.com/drey-sampler/drey/internal/provision/config"
	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/memory"
)

// localDashboard is a dashboard for this machine's runs.
type localDashboard struct {
	*dashboard.Folder
	server *dashboard.Server
	bus    transport.Transport
	link   string
}

// ServePage serves a dashboard for this machine's runs until it is closed. Access requires its link, because other
// users may have accounts on the machine.
func ServePage(cfg config.OwnPage) (config.Pages, error) {
	bus, err := memory.New(transport.DefaultLimits())
	if err != nil {
		return nil, err
	}
	conn := bus.Connect()
	place, err := filepath.Abs(cfg.Folder)
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	if host, err := os.Hostname(); err == nil {
		place = fmt.Sprintf("%s on %s", place, host)
	}
	out := &localDashboard{Folder: dashboard.NewFolder(cfg.Folder), bus: conn}
	listen := cmp.Or(cfg.Listen, config.DefaultPage)
	c := dashboard.Config{Listen: listen, Source: out.Folder, Place: place, Sessions: dashboard.NewSessions(conn.Objects(transport.Outcome), true), Log: cfg.Log}
	out.server, err = dashboard.Serve(c)
	if err != nil && cfg.Listen == "" {
		c.Listen = anyPort
		out.server, err = dashboard.Serve(c)
	}
	if err == nil {
		out.link, err = out.server.Link(context.Background(), dashboard.Visitor{Change: true})
	}
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return out, nil
}

// Link implements config.Pages.
func (p *localDashboard) Link() string { return p.link }

// Show implements config.Pages.
func (p *localDashboard) Show(r config.Running) func(config.Progress) {
	take := p.Folder.Show(r.Dir, r.Rule, r.Stop)
	return func(now config.Progress) { take(dashboard.Progress(now)) }
}

// Close implements config.Pages.
func (p *localDashboard) Close() error {
	return errors.Join(p.server.Close(), p.Folder.Close(), p.bus.Close())
}
