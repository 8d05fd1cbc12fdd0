package cli

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/sampler/plan"
)

// host returns the command line as the host of analyses. name is the command that was called, for messages.
func (c *command) host(name string) *fitted.Host {
	return &fitted.Host{
		Command: c.call(), Notes: c.note, Progress: c.busyWith, Scratch: c.scratch.directory,
		Load: func(in *fitted.Inputs) (plan.Model, error) {
			return c.modelOf(name, place{dir: in.Dir, run: in.Name}, in.Info)
		},
		LoadTraceable: func(in *fitted.Inputs) (plan.Model, error) {
			return c.reopen(name, place{dir: in.Dir, run: in.Name})
		},
		Delegates: func(err error) bool {
			other := new(otherProgram)
			if !errors.As(err, &other) {
				return false
			}
			_, found := packageOfRun(other, nil)
			return found
		},
	}
}

// withRun calls f with the run at a place, and closes it.
func (c *command) withRun(name string, at place, f func(*fitted.Run) error) (err error) {
	r, err := c.host(name).Open(at.dir, at.run)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	return f(r)
}

// opened is fetched for a command that works on the open run.
func (c *clusterFlags) opened(cmd *cobra.Command, args []string, f func(*fitted.Run) error) error {
	return c.fetched(cmd.Context(), args, func(at place) error { return c.open(cmd.Name(), at, f) })
}
