package surrogate

import (
	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/rows/rowprogram"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// priorTerms evaluates the terms outside the rows that depend only on the rows' values, such as their prior. They are
// included in the objective.
//
// Among more than maxEigenDim values, the levels' block of the Hessian is replaced by its row sums, which is exact for
// independent priors. It only guides the search, and is not part of the expansion.
type priorTerms struct {
	*compiled.Evaluator
	dense   []int // the values that get a whole column of the Hessian
	colours []int
}

func newPriorTerms(c *reduce.Cut, columns []dataset.Column, dense []int) (*priorTerms, error) {
	n := c.Values.Out[0].Shape[0]
	if n <= maxEigenDim {
		dense = vec.Indices(n)
	}
	o := &priorTerms{dense: dense, colours: coloursOf(n, dense)}
	gradient, jvp, err := differentiateTwice(c.Own, rowprogram.ParamValues)
	if err != nil {
		return nil, err
	}
	f, err := tensor.Trace("prior", c.Own.Float, c.Own.In, func(args []tensor.Value) []tensor.Value {
		return append(gradient.ApplyWith(nil, args...), hessianColumns(jvp, args, o.colours, len(dense)+1))
	})
	if err != nil {
		return nil, err
	}
	o.Evaluator, err = compiled.NewEvaluator(engines.Host(), f, columns...)
	return o, err
}

// at returns the terms with their gradient and Hessian.
func (o *priorTerms) at(x []float64) (quadratic, error) {
	r, err := o.At(x)
	if err != nil {
		return quadratic{}, err
	}
	hessian, columns := newAssembler(len(x)), r[2].Float64s()
	hessian.addColumns(o.dense, columns)
	for i, sum := range columns[len(o.dense)*len(x):] {
		if o.colours[i] == len(o.dense) {
			hessian.add(i, i, sum)
		}
	}
	return quadratic{Value: r[0].Float64s()[0], Gradient: r[1].Float64s(), Hessian: hessian.sorted()}, nil
}
