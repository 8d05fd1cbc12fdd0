package cli

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"os"

	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/provision/config"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/view/progress"
)

// dashboardFlag is --page of drey run, with an optional value HOST:PORT.
type dashboardFlag struct{ listen string }

// String implements pflag.Value.
func (p *dashboardFlag) String() string { return p.listen }

// Set implements pflag.Value.
func (p *dashboardFlag) Set(listen string) error {
	p.listen = listen
	return nil
}

// Type implements pflag.Value. It returns bool so that help shows no value.
func (p *dashboardFlag) Type() string { return "bool" }

// defaultAddress stands for the dashboard's default address.
const defaultAddress = "HOST:PORT"

func (p *dashboardFlag) add(f *pflag.FlagSet) {
	f.VarPF(p, "page", "", "show a live dashboard in the browser; --page=HOST:PORT sets its address").NoOptDefVal = defaultAddress
}

func (p *dashboardFlag) wanted() bool { return p.listen != "" }

// serveDashboard serves the dashboard of the runs in a folder, and prints its link.
func (c *command) serveDashboard(listen, folder string) (config.Pages, error) {
	if c.Daemons.Page == nil {
		return nil, usage("--page: this program has no dashboard: use drey run . --page")
	}
	if listen == defaultAddress {
		listen = ""
	} else if _, _, err := net.SplitHostPort(listen); listen != "" && err != nil {
		return nil, usage("--page=%s: want HOST:PORT, or --page alone", listen)
	}
	p, err := c.Daemons.Page(config.OwnPage{Listen: listen, Folder: folder, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		return nil, asUsage(err)
	}
	c.note("dashboard: " + p.Link())
	c.browse(p.Link())
	return p, nil
}

// dashboardRun is a local run with its dashboard, if it has one.
type dashboardRun struct {
	ctx   context.Context // the run's context, which the dashboard can cancel
	outer context.Context
	page  config.Pages // may be nil
	c     *command
}

// startDashboard starts the dashboard for a new run, if --page asks for it.
func (c *command) startDashboard(ctx context.Context, flag *dashboardFlag, cfg *plan.Config, show *display) (*dashboardRun, error) {
	out := &dashboardRun{ctx: ctx, outer: ctx, c: c}
	if !flag.wanted() {
		return out, nil
	}
	var err error
	if out.page, err = c.serveDashboard(flag.listen, runsDir); err != nil {
		return nil, err
	}
	var stop context.CancelCauseFunc
	out.ctx, stop = context.WithCancelCause(ctx)
	take := out.page.Show(config.Running{Dir: cfg.Dir, Rule: cfg.Provisional().StopRule(), Stop: func() { stop(errInterrupted) }})
	update := show.update
	show.update = func(p progress.Run) {
		now := config.Progress{Status: p.Status, Warmed: p.Warmed}
		if p.Fit != nil {
			now.Steps, now.Loss = p.Fit.Steps, p.Fit.Loss
		}
		take(now)
		if update != nil {
			update(p)
		}
	}
	cfg.LiveDiagnostics = true
	return out, nil
}

// end closes the dashboard. In a terminal it first waits for Ctrl+C.
func (p *dashboardRun) end(err error) error {
	if p.page == nil {
		return err
	}
	if file, ok := p.c.Err.(*os.File); ok && terminal(file) && os.Getenv(untilEOFVariable) == "" && p.outer.Err() == nil {
		if err != nil {
			p.c.printError(p.c.Err, err)
		}
		p.c.note("serving the dashboard until you press Ctrl+C")
		<-p.outer.Done()
	}
	return errors.Join(err, p.page.Close())
}
