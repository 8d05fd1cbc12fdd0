package daemon

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator/replica"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/warmup"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/sampler/job"
	"github.com/drey-sampler/drey/pkg/transport"
)

// linker is shell.Config.Page.
type linker = func(ctx context.Context, who transport.PartyID, change bool) (string, error)

// shell returns what does the machine's decisions, and keeps draws by itself. led is called when this coordinator begins to lead.
func (c *process) shell(r *replica.Replica, t transport.Transport, log *slog.Logger, led func(), link linker) (*shell.Shell, error) {
	// On the disk that has room for runs; what is there now is of a process that was killed.
	scratch := filepath.Join(c.Dir, "fetching")
	if err := os.RemoveAll(scratch); err != nil {
		return nil, err
	}
	keeps := sink.Config{Path: c.run, Scratch: scratch, Inputs: t.Objects(transport.Inputs), Figures: true, Log: log}
	cfg := shell.Config{
		Name: transport.PartyID(r.ID()), Version: c.Version, Machine: r, Transport: t, Decide: warmup.Decide, Verify: verify(&c.Common),
		Check: job.Check, SharedRows: job.SharedRows, OnLead: led, Keep: c.Keep, Page: link, Log: log,
	}
	if len(c.Peers) > 1 {
		keeps.Group = &sink.Group{Name: cfg.Name, Transport: t, Members: shell.Parties(r)}
		cfg.Membership = r
	}
	if c.limits != nil {
		cfg.Limits = c.limits.now
	}
	var err error
	if c.scaler, err = c.scales(log); err != nil {
		return nil, err
	}
	if c.scaler != nil {
		cfg.Coming = c.scaler.Coming
	}
	if cfg.Sink, err = sink.New(keeps); err != nil {
		return nil, err
	}
	return shell.New(cfg)
}

// follow takes part in the group until ctx ends. A coordinator that has no place in it ends with the reason.
func (c *process) follow(ctx context.Context, sh *shell.Shell, r *replica.Replica, t transport.Transport, log *slog.Logger) error {
	following, end := context.WithCancel(ctx)
	var joining sync.WaitGroup
	if c.scaler != nil {
		joining.Go(func() { c.scaler.Run(following, demand(sh)) })
	}
	var refused error
	if len(c.Peers) > 1 {
		joining.Go(func() {
			if refused = c.join(following, r, t, log); refused != nil {
				end()
			}
		})
	}
	err := sh.Follow(following, r)
	end()
	joining.Wait()
	return errors.Join(refused, err)
}

// joinTime is how long a request to join may take: the group agrees three times on who is in it.
const joinTime = 10 * time.Second

// join asks the coordinator that leads for this one's place in the group, again and again until somebody who leads has given it. One that
// has it already asks too: another may have got it while this one was away. An error says why it was refused.
func (c *process) join(ctx context.Context, r *replica.Replica, t transport.Transport, log *slog.Logger) error {
	request := &transport.Join{Command: transport.Command{Party: transport.PartyID(r.ID())}, Address: at(*c.self(), 0)}
	for pause := firstPause; ; pause = min(2*pause, lastPause) {
		once, cancel := context.WithTimeout(ctx, joinTime)
		_, err := transport.Ask[*transport.Done](once, t, request)
		cancel()
		switch {
		case ctx.Err() != nil:
			return nil
		case err == nil:
			log.Info("joined the group", "as", r.ID())
			return nil
		case transport.KindOf(err) != transport.Unavailable:
			return err
		case !slices.Contains(r.Members(), r.ID()):
			log.Warn("not in the group yet", "reason", err.Error())
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return nil
		}
	}
}
