package surrogate

import (
	"context"
	"fmt"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
)

// Of returns a model's bundle with the rows of its largest plate replaced by an expansion. table has the rows if they are
// streamed, and is otherwise nil. threads is the number of threads for the passes. known is the expansion of a resumed run,
// or nil. start is the unconstrained position at which the search for the centre begins; nil means the origin. warn, if
// not nil, receives the reason why the kernel can't pay on a new expansion.
func Of(
	ctx context.Context, eng engine.Engine, r *bundle.Reduced, table shards.Table, threads int,
	known *bundle.Expansion, start []float64, warn func(error),
) (*bundle.Reduced, error) {
	c, err := r.Cut("")
	if err != nil {
		return nil, err
	}
	return expand(ctx, eng, r, c, table, threads, known, start, delayedAcceptance{}, warn)
}

// Transitions returns the number of transitions on a bundle's expansion between two passes over the rows. It is higher
// if they are cheap: a gradient costs the square of the number of values.
func Transitions(r *bundle.Reduced) int {
	const most, share = 5, 1000
	return min(max(1, share/max(1, len(r.Surrogate.At.Centre))), most)
}

// DefaultRows is the smallest default subsample. With second-order control variates it suffices for most regressions.
const DefaultRows = 1000

// Subsample configures the subsample that estimates the likelihood.
type Subsample struct {
	Plate  string // "" means the largest plate
	Size   int    // rounded up to a multiple of Blocks; 0 means as many as needed, up to half of the plate
	Blocks int    // each draw replaces one block; at most Size
	Proxy  bundle.Proxy
}

// Subsampled is like Of, and adds the program that estimates the log density from a subsample. It fills in
// the defaults in s.
func Subsampled(
	ctx context.Context, eng engine.Engine, r *bundle.Reduced, table shards.Table, threads int,
	known *bundle.Expansion, start []float64, s *Subsample, warn func(error),
) (*bundle.Reduced, error) {
	c, err := r.Cut(s.Plate)
	if err != nil {
		return nil, err
	}
	given := *s
	if err := s.resolveSize(c.Rows, 0); err != nil {
		return nil, err
	}
	if own := r.PlateOf(c); s.Plate == "" {
		s.Plate = own
	} else if table != nil && s.Plate != own {
		return nil, fmt.Errorf("plate %q: the rows that don't fit in memory are those of %q, so the subsample must be from that plate", s.Plate, own)
	}
	var kernel costModel
	if s.Proxy == bundle.Taylor2 {
		kernel = subsampling{size: given.Size}
	}
	out, err := expand(ctx, eng, r, c, table, threads, known, start, kernel, warn)
	if err != nil {
		return nil, err
	}
	s.Size, s.Blocks = given.Size, given.Blocks
	if err := s.resolveSize(c.Rows, out.Surrogate.At.Subsample); err != nil {
		return nil, err
	}
	return out, out.Estimate(c, s.Size, s.Proxy)
}

// resolveSize sets the subsample size for a plate with the given number of rows, of which an estimate needs some.
func (s *Subsample) resolveSize(rows, needed int) error {
	if s.Size == 0 {
		s.Size = min(max(DefaultRows, needed), rows/2)
		s.Blocks = max(1, min(s.Blocks, s.Size))
		s.Size -= s.Size % s.Blocks
	}
	s.Blocks = min(s.Blocks, s.Size)
	switch whole := (s.Size + s.Blocks - 1) / s.Blocks * s.Blocks; { // all blocks have the same size
	case s.Size < 2:
		return fmt.Errorf("a plate of %d rows is too small for a subsample: use nuts, which reads them all", rows)
	case s.Size >= rows:
		return fmt.Errorf("a subsample of %d rows, where there are %d: use nuts, which reads them all", s.Size, rows)
	case whole < rows:
		s.Size = whole
	default: // round down instead
		s.Size -= s.Size % s.Blocks
	}
	return nil
}

// expand expands the rows of a cut. Without a table they are in r's columns. Without a kernel no row is exact. A known
// expansion takes no pass.
func expand(
	ctx context.Context, eng engine.Engine, r *bundle.Reduced, c *reduce.Cut, table shards.Table, threads int,
	known *bundle.Expansion, start []float64, kernel costModel, warn func(error),
) (*bundle.Reduced, error) {
	return r.Expand(c, min(c.Rows, pass.ShardRows), func(s *bundle.Surrogate, columns []dataset.Column) (*bundle.Expansion, error) {
		if known != nil {
			return known, nil
		}
		sums, err := pass.NewPass(eng, s, columns, table, threads)
		if err != nil {
			return nil, err
		}
		defer sums.Close()
		rows := likelihood{ctx: ctx, table: table, threads: threads, sums: sums}
		if table == nil {
			if rows.table, err = shards.Of(named(columns, s.Columns)); err != nil {
				return nil, err
			}
		}
		return fit(r, c, rows, named(columns, s.Shared), start, kernel, warn)
	})
}
