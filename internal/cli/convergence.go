package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/transport"
)

// errNotConverged gives the exit status ExitNotConverged.
var errNotConverged = errors.New("did not converge")

func addRequireConvergence(f *pflag.FlagSet, required *bool) {
	f.BoolVar(required, "require-convergence", false, fmt.Sprintf("exit with status %d if the verdict is \"not converged\"", ExitNotConverged))
}

// checkConvergence implements --require-convergence for a final verdict.
func checkConvergence(v verdict.Verdict) error {
	switch {
	case v.Draws == 0:
		return usage("--require-convergence: the run has no draws of a sampler or a fit")
	case v.State() == verdict.Converged:
		return nil
	case v.State() == verdict.NotChecked:
		return fmt.Errorf("--require-convergence: the run has no verdict yet: %s", v.Pending)
	}
	return fmt.Errorf("the run %w (%s): its summary says what to do", errNotConverged, v.Reasons[0].Kind.Title())
}

// checkConvergenceOfEach is checkConvergence for --each.
func checkConvergenceOfEach(all *summary.Each) error {
	var files []string
	for _, f := range all.Fits {
		if f.Summary != nil && checkConvergence(f.Summary.Verdict()) != nil {
			files = append(files, f.Name)
		}
	}
	if files == nil {
		return nil
	}
	return fmt.Errorf("the runs of %s %w: see the problem column of %s", phrase.Some(files, 3), errNotConverged, all.Place)
}

// checkConvergenceOnCluster downloads a run and checks it as drey summary does, if the cluster's verdict is incomplete.
func (c *command) checkConvergenceOnCluster(ctx context.Context, f *clusterFlags, conn *client.Client, run transport.RunID) error {
	return f.withDownload(ctx, conn, run, func(at runLocation) error {
		return c.withCheckedRun(ctx, at.dir, nil, func(r *fitted.Run) error {
			s, err := r.Screen(defaultProb)
			if err != nil {
				return err
			}
			return checkConvergence(s.Verdict())
		})
	})
}
