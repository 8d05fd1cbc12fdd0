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

// largeRows is the number of rows from which the choice of kernel matters. Below it, NUTS takes at most a minute.
const largeRows = 100_000

// slowHours is the run time, at one pass per draw, above which an approximate kernel is suggested.
const slowHours = 1

// largeDataAdvice reports the cost of a pass over large data, and the best kernel for them. It returns nothing if there
// are few rows, or sufficient statistics replace them.
func largeDataAdvice(ctx context.Context, p *plan.Plan) ([]string, error) {
	run := p.Run
	if run.Surrogate == nil {
		n := 0
		for _, c := range run.Read {
			if len(c.Shape) > 0 {
				n = max(n, c.Shape[0])
			}
		}
		if n < largeRows {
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
	return []string{recommendKernel(s.Rows, s.Values.Out[0].Shape[0], seconds, p.Config.Chains*p.Config.Draws, p.Config.ShareRows == plan.Yes)}, nil
}

// passSeconds measures one pass over a run's external rows.
func passSeconds(ctx context.Context, p *plan.Plan, run *model.Reduced) (seconds float64, err error) {
	rows, err := chain.NewPass(p.Engine, run.Surrogate, run.Columns, nil, p.Config.Threads())
	if err != nil {
		return 0, err
	}
	defer rows.Close()
	at := [][]float64{make([]float64, run.Surrogate.Values.Out[0].Shape[0])}
	for range 2 { // the first pass allocates memory
		begin := time.Now()
		if _, err := rows.Sums(ctx, mapreduce.Gradient, at); err != nil {
			return 0, err
		}
		seconds = time.Since(begin).Seconds()
	}
	return seconds, nil
}

// recommendKernel recommends a kernel, given the rows, the number of values that they depend on, and the seconds per
// pass.
func recommendKernel(rows, reach int, seconds float64, draws int, shared bool) string {
	line := fmt.Sprintf("a pass over %d rows takes %.2g s, and depends on the parameters through %d values", rows, seconds, reach)
	if shared {
		line += "; all cores, or workers, share it"
	}
	if reach > surrogate.MaxValues {
		return line + ": use nuts"
	}
	line += ": --kernel surrogate needs about one pass per exact draw, and nuts a few dozen"
	if hours := seconds * float64(draws) / 3600; hours > slowHours {
		line += fmt.Sprintf("; %d draws would take %.2g hours, and --kernel hmcecs approximates them in minutes", draws, hours)
	}
	return line
}
