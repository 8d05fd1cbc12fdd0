// Package coreset chooses a weighted subsample of a table, whose log likelihood has nearly the curvature of all rows.
//
// A uniform subsample would miss rare levels, rare events and outliers. So each variable's values are divided into strata,
// and a row is kept with a probability that suffices for the smallest of its strata. The weights are then raked until
// each stratum has its true size (Deming & Stephan 1940). That takes two passes, and needs no parameter values.
// Rows that only a combination of variables sets apart are in no small stratum. A third pass adds them, by their leverage.
//
// The result depends only on the rows and their order.
package coreset

import (
	"context"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/rng"
)

const (
	// A stratum gets half as many rows as there are for each value, within these bounds. With minQuota, its curvature is right
	// to about a fifth.
	minQuota, maxQuota = 20, 200
	// rakingSweeps suffice unless variables are nearly nested, where the remaining error is harmless.
	rakingSweeps = 12
)

// Coreset is a weighted subsample.
type Coreset struct {
	Columns []dataset.Column // the table's, in its order
	Weights []float64        // the number of rows that each stands for
	Rows    []int            // their indices in the table

	strata *strata // nil unless the weights are raked
}

// Choose returns about size rows of a table, and more if it has many small strata. values is the number of values that the
// rows depend on, which bounds the codes of factors.
func Choose(ctx context.Context, table shards.Table, size, values, threads int) (*Coreset, error) {
	strata, err := stratify(ctx, table, values+1, threads)
	if err != nil {
		return nil, err
	}
	s := &selector{
		Strata: strata,
		Rate:   float64(size) / float64(shards.Rows(table)),
		Quota:  float64(min(max(size/values/2, minQuota), maxQuota)),
	}
	c, err := s.run(ctx, table, threads)
	if err != nil {
		return nil, err
	}
	c.strata = strata
	c.rake()
	return c, nil
}

// Uniform returns about size rows without regard to their values, and so the same ones whichever columns a table has.
func Uniform(ctx context.Context, table shards.Table, size, threads int) (*Coreset, error) {
	return (&selector{Rate: float64(size) / float64(shards.Rows(table))}).run(ctx, table, threads)
}

func (s *selector) run(ctx context.Context, table shards.Table, threads int) (*Coreset, error) {
	c := &Coreset{}
	for i, column := range table.Columns() {
		c.Columns = append(c.Columns, dataset.Column{Name: fmt.Sprint("subsample:", i), DType: column.DType, Shape: slices.Clone(column.Shape)})
	}
	o := pass.Options{Label: "subsampling the rows", Threads: threads}
	return c, pass.Fold(ctx, table, o, s, func(_ int, kept selection) error {
		c.append(kept)
		return nil
	})
}

func (c *Coreset) append(s selection) {
	c.Weights = append(c.Weights, s.Weights...)
	c.Rows = append(c.Rows, s.Rows...)
	for i, elements := range s.Columns {
		c.Columns[i].Bytes = append(c.Columns[i].Bytes, elements...)
		c.Columns[i].Shape[0] = len(c.Weights)
	}
}

// selector is the pass that keeps each row independently (Poisson sampling).
type selector struct {
	Strata *strata // nil for a uniform sample
	Rate   float64 // the least probability
	Quota  float64 // the least expected number of rows from a stratum
}

// selection has the rows that are kept of a shard, and the inverses of their probabilities.
type selection struct {
	Columns [][]byte
	Weights []float64
	Rows    []int
}

func init() { pass.Register(&selector{}) }

// Open implements pass.Mapper.
func (s *selector) Open() (apply func(*shards.Shard) (selection, error), release func() error, _ error) {
	return s.apply, func() error { return nil }, nil
}

func (s *selector) apply(x *shards.Shard) (selection, error) {
	rates := slices.Repeat([]float64{s.Rate}, x.Rows)
	if s.Strata != nil {
		for variable, labels := range s.Strata.labels(x.Columns) {
			for row, label := range labels {
				rates[row] = max(rates[row], s.Quota/float64(s.Strata.Sizes[variable][label]))
			}
		}
	}
	out := selection{Columns: make([][]byte, len(x.Columns))}
	random := rng.NewStream(0, uint32(x.First/shards.Size), 0, rng.PurposeInit, 0)
	for row, rate := range rates {
		if float64(random.Uint32()) >= rate*(1<<32) {
			continue
		}
		out.Weights = append(out.Weights, 1/min(rate, 1))
		out.Rows = append(out.Rows, x.First+row)
		for i, c := range x.Columns {
			width := len(c.Bytes) / x.Rows
			out.Columns[i] = append(out.Columns[i], c.Bytes[row*width:][:width]...)
		}
	}
	return out, nil
}

// rake scales the weights, one variable at a time, until they add up to the size of each stratum. Each row stands for
// itself, so only its weight beyond 1 is scaled.
func (c *Coreset) rake() {
	s := c.strata
	if s == nil {
		return
	}
	var margins []margin
	for variable, labels := range s.labels(c.Columns) {
		m := margin{labels: slices.Clone(labels), absent: slices.Clone(s.Sizes[variable])}
		for _, label := range labels {
			m.absent[label]--
		}
		margins = append(margins, m)
	}
	for range rakingSweeps {
		for _, m := range margins {
			m.scale(c.Weights)
		}
	}
}

// margin is one variable of a coreset.
type margin struct {
	labels []int32 // the stratum of each row
	absent []int   // by stratum, the table's rows that are not in the coreset
}

// scale makes the weights add up to the size of each stratum.
func (m margin) scale(weights []float64) {
	represented := make([]float64, len(m.absent))
	for row, label := range m.labels {
		represented[label] += weights[row] - 1
	}
	for row, label := range m.labels {
		if represented[label] > 0 {
			weights[row] = 1 + (weights[row]-1)*float64(m.absent[label])/represented[label]
		}
	}
}
