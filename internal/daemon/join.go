package daemon

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"sync"

	"github.com/drey-sampler/drey/internal/cluster/auth"
	"github.com/drey-sampler/drey/internal/cluster/backup"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/replica"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/warmup"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/provision"
	"github.com/drey-sampler/drey/internal/sampler/job"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// linker is the type of shell.Config.Page.
type linker = func(ctx context.Context, who transport.PartyID, change bool) (string, error)

// shell creates the coordinator's shell and sink. led is called when this coordinator becomes the leader.
func (c *process) shell(r *replica.Replica, t transport.Transport, log *slog.Logger, led func(), link linker) (*shell.Shell, error) {
	// Use the disk that has room for runs. Anything already there was left by a killed process.
	scratch := filepath.Join(c.Dir, "fetching")
	if err := os.RemoveAll(scratch); err != nil {
		return nil, err
	}
	backups, err := backup.Open(filepath.Join(c.Dir, "objects"), store.OS{})
	if err != nil {
		return nil, err
	}
	keeps := sink.Config{Path: c.runDir, Inputs: backups.Over(t.Objects(transport.Inputs)), Figures: true, Log: log}
	keeps.Files.FS = runFiles{fence: r.Fence(), reserve: c.reserve}
	cfg := shell.Config{
		Name: transport.PartyID(r.ID()), Version: c.Version, Machine: r, Transport: t, Backups: backups, Decide: warmup.Decide, Verify: verify(&c.Common),
		ReadModes: job.WarmupModes,
		Check:     job.Check, SharedRows: job.SharedRows, OnLead: led, Keep: c.Keep, Page: link, Restricted: auth.IsUser, Log: log,
	}
	cfg.Autoscales = c.Scale != ""
	if len(c.Peers) > 1 {
		keeps.Group = &sink.Group{Name: cfg.Name, Transport: t, Members: shell.Parties(r), CaughtUp: r.CaughtUp}
		cfg.Membership = r
	}
	if c.limits != nil {
		cfg.Limits = c.limits.current
	}
	if c.scaler, err = c.newScaler(log); err != nil {
		return nil, err
	}
	if c.scaler != nil {
		cfg.Coming, cfg.Groups = c.scaler.Coming, c.scaler.Groups
	} else if c.Slurm != "" {
		c.slurm = provision.NewResubmitter(c.Slurm, log)
		cfg.Coming = func(string) (string, bool) { return c.slurm.Coming(), false }
	}
	if c.archiver, err = c.newArchiver(t, scratch, log); err != nil {
		return nil, err
	}
	if c.archiver != nil {
		cfg.Archived = c.archiver.archived
	}
	if cfg.Sink, err = sink.New(keeps); err != nil {
		return nil, err
	}
	return shell.New(cfg)
}

// follow takes part in the group until ctx ends. It returns an error if the group does not admit this coordinator.
func (c *process) follow(ctx context.Context, sh *shell.Shell, r *replica.Replica, t transport.Transport, log *slog.Logger) error {
	following, end := context.WithCancel(ctx)
	var joining sync.WaitGroup
	if c.scaler != nil {
		joining.Go(func() { c.scaler.Run(following, loadOf(sh)) })
	}
	if c.slurm != nil {
		joining.Go(func() { c.slurm.Run(following, hasDemand(following, sh)) })
	}
	if c.archiver != nil {
		joining.Go(func() { c.archiver.run(following, func() bool { return sh.Stats().Leads }) })
	}
	var refused error
	if len(c.Peers) > 1 {
		joining.Go(func() {
			if refused = shell.Join(following, t, r, r.ID(), peerAddress(*c.self(), 0), log); refused != nil {
				end()
			}
		})
	}
	err := sh.Follow(following, r)
	end()
	joining.Wait()
	return errors.Join(refused, err)
}
