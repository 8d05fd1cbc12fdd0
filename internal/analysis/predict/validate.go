package predict

import (
	"fmt"
	"math"
	"sync/atomic"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// drawn watches the draws of a predictive program for values that are none.
type drawn struct {
	bundle  *model.Bundle
	results []tensor.Param // of the program, that are sites
	largest []tensor.Param // those after them: see model.Bundle.Drawn
	missing []atomic.Int64 // draws of each site that have a NaN; random sites of floats alone are counted
	total   atomic.Int64
}

func newDrawn(b *model.Bundle, program *tensor.Func) *drawn {
	d := &drawn{bundle: b}
	d.results, d.largest = b.Drawn(program)
	d.missing = make([]atomic.Int64, len(d.results))
	return d
}

// inspect looks at a draw. An error says that a site can't hold what was drawn.
func (d *drawn) inspect(draw *chain.Evaluator) error {
	d.total.Add(1)
	for i, out := range d.results {
		site := d.bundle.Manifest.Site(out.Name)
		if out.DType.IsFloat() && (site.Distribution != "" || site.Generated) && hasNaN(draw.Raw(i), out.DType) {
			d.missing[i].Add(1)
		}
	}
	for i, out := range d.largest {
		if err := d.bundle.CheckDrawn(out, out.DType.Float(draw.Raw(len(d.results)+i))); err != nil {
			return err
		}
	}
	return nil
}

// tell tells notice, which may be nil, of draws that are NaN.
func (d *drawn) tell(notice func(line string)) {
	for i, out := range d.results {
		if n := d.missing[i].Load(); n > 0 && notice != nil {
			site := d.bundle.Manifest.Site(out.Name)
			why := "a parameter of " + site.Distribution + " is infinite, NaN or out of its domain"
			if site.Generated {
				why = "an argument of a _rng function is out of its domain, the program rejects the draw, or it computes a NaN"
			}
			notice(fmt.Sprintf("site %q: %d of %d draws have NaN, where %s", site.Name, n, d.total.Load(), why))
		}
	}
}

func hasNaN(b []byte, dtype tensor.DType) bool {
	for ; len(b) > 0; b = b[dtype.Size():] {
		if math.IsNaN(dtype.Float(b)) {
			return true
		}
	}
	return false
}
