package mapreduce

import (
	"context"

	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Program is the log likelihood of a plate's rows as a function of the P numbers through which parameters reach them.
type Program struct {
	// Density: (values f[P], rows i32[], shared…, columns…) → f[], the log likelihood of the first so many rows of a shard. The
	// columns have the same number of rows each, the most that a shard has; those beyond the first ones count nothing, whatever they hold.
	Density *tensor.Func
	// Shared are data that are the same for all rows, with their elements.
	Shared []dataset.Column
	// Columns are names of a table's columns: the last parameters of Density.
	Columns []string
	// Often is the order that most passes are of.
	Often Order
}

// Width returns P.
func (p *Program) Width() int { return p.Density.In[0].Shape[0] }

// Height returns the most rows that a shard has.
func (p *Program) Height() int { return p.Density.In[len(p.Density.In)-1].Shape[0] }

// Order says what is summed: the derivatives up to an order.
type Order int

// The orders.
const (
	Value Order = iota
	Gradient
	Hessian
)

// Sum is what rows add at a position.
type Sum struct {
	Value    float64
	Gradient []float64 // P; nil for Value
	Hessian  []float64 // P·P, row by row; nil but for Hessian
}

// Add adds the sum of other rows. The order of the additions decides the last bits: that of shards is the one to take.
func (s *Sum) Add(t *Sum) {
	s.Value += t.Value
	for i, x := range t.Gradient {
		s.Gradient[i] += x
	}
	for i, x := range t.Hessian {
		s.Hessian[i] += x
	}
}

// Pass goes over all rows of a table, on this machine or on many.
type Pass interface {
	// Sums returns the sums over all rows at each position, which has Width numbers. They depend on the program, the rows and that position
	// alone, to the bit. An error says that there is no answer, not that a density is infinite or NaN, which are numbers like others.
	// Any number of goroutines may call it at once.
	Sums(ctx context.Context, order Order, positions [][]float64) ([]Sum, error)
	// Close frees what passes hold; nobody calls Sums any more.
	Close() error
}
