package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/transport"
)

// errNotConverged gives the exit status ExitNotConverged.
var errNotConverged = errors.New("did not converge")

func addRequireConvergence(f *pflag.FlagSet, required *bool) {
	f.BoolVar(required, "require-convergence", false, fmt.Sprintf("exit with status %d if the run fails a convergence diagnostic", ExitNotConverged))
}

// checkConvergence implements --require-convergence, by the label of the run's verdict.
func checkConvergence(s *results.Summary) error { return checkLabel(s.Verdict().Label()) }

// checkLabel is checkConvergence for the label of a final verdict.
func checkLabel(label string) error {
	switch label {
	case verdict.LabelConverged, verdict.LabelApproximate:
		return nil
	case "":
		return usage("--require-convergence: the run has no draws of a sampler or a fit")
	case verdict.LabelNotConverged:
		return fmt.Errorf("the run %w: its summary says why", errNotConverged)
	default:
		return fmt.Errorf("the run %w (%s): its summary says what to do", errNotConverged, label)
	}
}

// checkConvergenceOfEach is checkConvergence for --each.
func checkConvergenceOfEach(all *summary.Each) error {
	var files []string
	for _, f := range all.Fits {
		if f.Summary != nil && checkConvergence(f.Summary) != nil {
			files = append(files, f.Name)
		}
	}
	if files == nil {
		return nil
	}
	return fmt.Errorf("the runs of %s %w: see the problem column of %s", phrase.Some(files, 3), errNotConverged, all.Place)
}

// checkConvergenceOnCluster downloads a run's draws for checkConvergence, if the cluster has no final verdict.
func (c *command) checkConvergenceOnCluster(ctx context.Context, f *clusterFlags, conn *client.Client, run transport.RunID) error {
	f.excerpt = &transport.Excerpt{Sampling: true, Warmup: true, Stats: true}
	return f.withDownload(ctx, conn, run, func(at runLocation) error {
		return c.withRun("watch", at, func(r *fitted.Run) error {
			s, err := r.Screen(defaultProb)
			if err != nil {
				return err
			}
			return checkConvergence(s)
		})
	})
}
