package daemon

import (
	"log/slog"

	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell"
	"github.com/drey-sampler/drey/internal/provision/autoscale"
	"github.com/drey-sampler/drey/internal/provision/kube"
)

// newScaler returns the autoscaler, or nil if autoscaling is disabled.
func (c *process) newScaler(log *slog.Logger) (*autoscale.Scaler, error) {
	if c.Scale == "" {
		return nil, nil
	}
	api, err := kube.Own()
	if err != nil {
		return nil, err
	}
	return autoscale.New(c.Scale, api, log), nil
}

// demand returns a function that reports the work pending in a shell's runs.
func demand(sh *shell.Shell) func() ([]autoscale.Work, bool) {
	return func() (out []autoscale.Work, leads bool) {
		runs, leads := sh.Demand()
		for _, r := range runs {
			out = append(out, autoscale.Work(r))
		}
		return out, leads
	}
}

// hasDemand returns a function that reports whether any of a shell's runs needs workers.
func hasDemand(sh *shell.Shell) func() bool {
	return func() bool {
		runs, _ := sh.Demand()
		return len(runs) > 0
	}
}
