package daemon

import (
	"context"
	"time"

	"github.com/drey-sampler/drey/internal/view/convergence"
	"github.com/drey-sampler/drey/pkg/transport"
)

// convergencePatience is how long a list of runs waits for the diagnostics of a run that it is the first to show.
const convergencePatience = time.Second

// convergence implements shell.Config.Convergence.
func (c *process) convergence(ctx context.Context, runs []transport.RunSummary) []transport.RunConvergence {
	stored := make([]convergence.Run, len(runs))
	for i, r := range runs {
		if r.State.Ended() {
			stored[i] = convergence.Run{Dir: c.runDir(r.Run), Committed: r.Committed}
		}
	}
	return c.diagnostics.Lookup(ctx, stored, convergencePatience)
}
