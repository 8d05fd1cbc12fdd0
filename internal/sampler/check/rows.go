package check

import (
	"context"
	"fmt"
	"time"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/mapreduce"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/surrogate"
	"github.com/drey-sampler/drey/pkg/model"
)

// many is the number of rows from which on it matters how they are read: below, a run of nuts takes a minute at most.
const many = 100_000

// long is how many hours a run may take with one pass a draw before an approximation is worth naming.
const long = 1

// rows says what a pass over many rows takes, and which kernel reads them best; nothing where there are few, or sums of them do.
func rows(ctx context.Context, p *plan.Plan) ([]string, error) {
	run := p.Run
	if run.Surrogate == nil {
		n := 0
		for _, c := range run.Read {
			if len(c.Shape) > 0 {
				n = max(n, c.Shape[0])
			}
		}
		if n < many {
			return nil, nil
		}
		cut, err := run.Cut("")
		if err != nil {
			return []string{fmt.Sprintf("nuts is the kernel for these %d rows: %v", n, err)}, nil
		}
		if run, err = run.Outside(cut, min(cut.Rows, chain.ShardRows)); err != nil {
			return nil, err
		}
	}
	s := run.Surrogate
	seconds, err := passSeconds(ctx, p, run)
	if err != nil {
		return nil, err
	}
	return []string{choice(s.Rows, s.Values.Out[0].Shape[0], seconds, p.Config.Chains*p.Config.Draws, p.Config.ShareRows == plan.Yes)}, nil
}

// passSeconds returns how long a pass over the rows takes that a run has outside of its chains.
func passSeconds(ctx context.Context, p *plan.Plan, run *model.Reduced) (seconds float64, err error) {
	rows, err := chain.NewPass(p.Engine, run.Surrogate, run.Columns, nil, p.Config.Threads())
	if err != nil {
		return 0, err
	}
	defer rows.Close()
	at := [][]float64{make([]float64, run.Surrogate.Values.Out[0].Shape[0])}
	for range 2 { // the first one finds memory
		begin := time.Now()
		if _, err := rows.Sums(ctx, mapreduce.Gradient, at); err != nil {
			return 0, err
		}
		seconds = time.Since(begin).Seconds()
	}
	return seconds, nil
}

// choice says which kernel is the one for so many rows, which reach numbers see and a pass over takes so many seconds.
func choice(rows, reach int, seconds float64, draws int, shared bool) string {
	line := fmt.Sprintf("a pass over %d rows takes %.2g s, and %d numbers of the parameters reach them", rows, seconds, reach)
	if shared {
		line += "; all cores, or workers, share it"
	}
	if reach > surrogate.MostValues {
		return line + ": use nuts"
	}
	line += ": --kernel surrogate makes exact draws of about one pass each, nuts takes some tens"
	if hours := seconds * float64(draws) / 3600; hours > long {
		line += fmt.Sprintf("; %d draws would take %.2g hours, and --kernel hmcecs approximates them in minutes", draws, hours)
	}
	return line
}
