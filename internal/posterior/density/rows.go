package density

// This file offers many rows to fits that work by passes, whether the rows are in memory or streamed.

import (
	"sync"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// minPassRows is the number of rows from which a density has Rows. Below it, thousands of gradients take about a second. A
// resource bound.
const minPassRows = 1 << 16

// Rows is a density that is cut at its sum over rows.
type Rows struct {
	// Pass evaluates the whole density, and reads the rows once for all positions. It is safe for concurrent use.
	Pass func(positions [][]float64) (values []float64, gradients [][]float64, err error)
	// Values is (position f64[D]) → the values through which the rows depend on it, and Rest → the log density without the rows.
	Values, Rest *tensor.Func
}

// offerRows sets Rows, if the pass of w has many. prepare sets the programs of w, and is called on first use.
func (d *Density) offerRows(count int, w *weighted, prepare func() error) {
	d.pass = w.pass
	if count < minPassRows {
		return
	}
	d.Rows = sync.OnceValues(func() (*Rows, error) {
		if err := prepare(); err != nil {
			return nil, err
		}
		return &Rows{Pass: w.pass.at, Values: w.values, Rest: w.rest}, nil
	})
}

// offerRowsInMemory is offerRows for a model m that has the rows of its cut c, of which a gradient reads some. It does
// nothing if sufficient statistics have replaced most of them.
func (d *Density) offerRowsInMemory(m *bundle.Reduced, c *reduce.Cut, read int, o Options) {
	if 2*read < c.Rows {
		return
	}
	w := &weighted{cut: c, pass: &allRows{ctx: o.Context, engine: o.Engine, threads: o.Threads, later: o.LaterOrders}}
	d.offerRows(read, w, func() (err error) {
		if err := w.takePrograms(m); err != nil {
			return err
		}
		w.pass.outside, err = outsideOf(m, c)
		return err
	})
}
