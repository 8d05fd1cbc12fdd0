package density

// This file completes a subsample with the rows that could make a mode of their own.

import (
	"errors"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/rows/coreset"
	"github.com/drey-sampler/drey/internal/rows/rowprogram"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// originSpread is the distance from the origin at which leverages are measured. At the origin itself, a factor of a product
// has no gradient. Further away, an unscaled predictor saturates the link function.
const originSpread = 1e-6

// addInfluential adds those rows of a cut's table to a subsample, and reports whether it has them all. values is the cut's
// program in f64, which takes the given columns.
func (o Options) addInfluential(set *coreset.Coreset, c *reduce.Cut, table shards.Table, values *tensor.Func, columns []dataset.Column) (all bool, err error) {
	if values.Body.Contains(tensor.OpWhile) { // it may not end, and no watchdog is here
		return false, nil
	}
	l := coreset.Likelihood{Shared: compiled.Data(sharedColumns(c))}
	if l.At, err = nearOrigin(values, columns); err != nil {
		return false, err
	}
	each, err := c.Each(rowprogram.BlockRows)
	if err != nil {
		return false, err
	}
	if l.Each, err = PromoteFunc(each, len(c.Shared)+len(c.Columns)); err != nil {
		return false, err
	}
	return set.AddInfluential(o.Context, table, l, o.Threads)
}

// nearOrigin evaluates a function of the position near 0.
func nearOrigin(f *tensor.Func, columns []dataset.Column) (_ []float64, err error) {
	s, err := compiled.Open(engines.Host(), f, columns)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	random := vec.Random{Stream: rng.NewStream(0, 0, 0, rng.PurposeInit, 0)}
	out, err := s.Call(vec.Vector(vec.Scale(random.Normals(f.In[0].Shape[0]), originSpread)))
	if err != nil {
		return nil, err
	}
	return out[0].Float64s(), nil
}
