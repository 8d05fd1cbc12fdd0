package cli

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"os"

	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/daemon/config"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/view/progress"
)

// pageFlag is --page of drey run, which may have a value: HOST:PORT.
type pageFlag struct{ listen string }

// String implements pflag.Value.
func (p *pageFlag) String() string { return p.listen }

// Set implements pflag.Value.
func (p *pageFlag) Set(listen string) error {
	p.listen = listen
	return nil
}

// Type implements pflag.Value. Help shows no value of a bool.
func (p *pageFlag) Type() string { return "bool" }

// anywhere stands for the usual place of a page.
const anywhere = "HOST:PORT"

func (p *pageFlag) add(f *pflag.FlagSet) {
	f.VarPF(p, "page", "", "show a live dashboard in the browser; --page=HOST:PORT sets its address").NoOptDefVal = anywhere
}

func (p *pageFlag) wanted() bool { return p.listen != "" }

// servePage serves a page of the runs in a folder, at a HOST:PORT or the usual place, and says where.
func (c *command) servePage(listen, folder string) (config.Pages, error) {
	if c.Daemons.Page == nil {
		return nil, usage("--page: this program has no dashboard: use drey run . --page")
	}
	if listen == anywhere {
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

// paged is a run that a page shows, or none.
type paged struct {
	ctx   context.Context // that of the run, which the page can end
	outer context.Context
	page  config.Pages // nil: none
	c     *command
}

// paged has a page show the run that is about to begin, if it is wanted.
func (c *command) paged(ctx context.Context, flag *pageFlag, cfg *plan.Config, show *display) (*paged, error) {
	out := &paged{ctx: ctx, outer: ctx, c: c}
	if !flag.wanted() {
		return out, nil
	}
	var err error
	if out.page, err = c.servePage(flag.listen, runsDir); err != nil {
		return nil, err
	}
	var stop context.CancelCauseFunc
	out.ctx, stop = context.WithCancelCause(ctx)
	take := out.page.Show(config.Running{Dir: cfg.Dir, Rule: cfg.StopRule(), Stop: func() { stop(errInterrupted) }})
	update := show.update
	show.update = func(p progress.Run) {
		take(p.Status, p.Share())
		if update != nil {
			update(p)
		}
	}
	cfg.Figures = true
	return out, nil
}

// end ends the page: at a terminal once the person there has seen enough of it.
func (p *paged) end(err error) error {
	if p.page == nil {
		return err
	}
	if file, ok := p.c.Err.(*os.File); ok && terminal(file) && os.Getenv(untilEOFVariable) == "" && p.outer.Err() == nil {
		if err != nil {
			p.c.explain(p.c.Err, err)
		}
		p.c.note("serving the dashboard until you press Ctrl+C")
		<-p.outer.Done()
	}
	return errors.Join(err, p.page.Close())
}
