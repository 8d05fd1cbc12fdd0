package pass

import (
	"context"

	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Program is the log likelihood of a plate's rows as a function of the P values through which they depend on the
// parameters.
type Program struct {
	// Density is (values f[P], rows i32[], shared…, columns…) → f[], the log likelihood of the first rows rows of a
	// shard. All columns have the height of the largest shard; the padding is ignored, whatever it holds.
	Density *tensor.Func
	// AnyRows is Density for a device, in the form of reduce.Cut.Pattern. Without it the host sums the rows.
	AnyRows *tensor.Func
	// Shared holds the data that are the same for all rows.
	Shared []dataset.Column
	// Columns names the table columns that are the last parameters of Density.
	Columns []string
	// Often is Value if passes seldom ask for more. The other orders then compile sooner, and run slower.
	Often Order
}

// Width returns P.
func (p *Program) Width() int { return p.Density.In[0].Shape[0] }

// Height returns the maximum number of rows in a shard.
func (p *Program) Height() int { return p.Density.In[len(p.Density.In)-1].Shape[0] }

// plain returns a copy that package task can encode.
func (p *Program) plain() *Program {
	out := *p
	out.Shared = nil
	out.AnyRows = nil // peers sum on their hosts
	for _, c := range p.Shared {
		out.Shared = append(out.Shared, dataset.Column{Name: c.Name, DType: c.DType, Shape: c.Shape, Bytes: c.Bytes})
	}
	return &out
}

// MinSharedSeconds is the bound on a gradient's time above which rows are shared by default. A pass then takes about 5
// ms, and a round trip to another worker up to 1 ms.
const MinSharedSeconds = 0.05

// Order says what a pass computes.
type Order int

// The orders.
const (
	Value    Order = iota
	Gradient       // with the value
	// Force is the gradient alone, in 32 bits. It suits leapfrog steps, which are reversible and keep volume for any force
	// that is a function of the position. A program that needs 64 bits gives ErrNoForce.
	Force
)

// Sum is the contribution of some rows at one position.
type Sum struct {
	Value    float64   // 0 for Force
	Gradient []float64 // P; nil for Value
}

// Pass sums over all rows of a table, on one machine or on many.
type Pass interface {
	// Sums returns the sums over all rows at each position, a vector of length Width. On the embedded engine their
	// bits depend only on the program, the rows and that position. An infinite or NaN density is a result, not an error.
	// Sums is safe for concurrent use.
	Sums(ctx context.Context, order Order, positions [][]float64) ([]Sum, error)
	// Close releases the resources of the pass. Sums must not be called afterwards.
	Close() error
}
