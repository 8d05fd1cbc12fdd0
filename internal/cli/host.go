package cli

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
)

// host returns the command line as the host of analyses. name is the command that was called, for messages.
func (c *command) host(name string) *fitted.Host {
	return &fitted.Host{
		Command: c.call(), Notes: c.notef, Progress: c.busyContext, Scratch: c.tempDirs.directory,
		Load: func(in *fitted.Inputs) (modeldata.Model, error) {
			return c.modelOf(name, runLocation{dir: in.Dir, run: in.Name}, in.Info)
		},
		LoadTraceable: func(in *fitted.Inputs) (modeldata.Model, error) {
			return c.reopen(name, runLocation{dir: in.Dir, run: in.Name})
		},
		LoadOutline: func(in *fitted.Inputs) (modeldata.Model, error) { return c.outlineOf(in.Info, in.Dir) },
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

// withRun opens the run at a location, calls f with it, and closes it.
func (c *command) withRun(name string, at runLocation, f func(*fitted.Run) error) (err error) {
	r, err := c.host(name).Open(at.dir, at.run)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	r.Origin = c.originOf(at.dir)
	return f(r)
}

// withOpenRun is withDirectory for a command that works on the open run.
func (c *clusterFlags) withOpenRun(cmd *cobra.Command, args []string, f func(*fitted.Run) error) error {
	return c.withDirectory(cmd.Context(), args, func(at runLocation) error { return c.open(cmd.Name(), at, f) })
}
