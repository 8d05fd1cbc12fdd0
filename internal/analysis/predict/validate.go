package predict

import (
	"fmt"
	"math"
	"sync/atomic"

	"github.com/drey-sampler/drey/internal/analysis/perdraw"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// validator checks predictive draws for NaN and for values that their site's type cannot hold.
type validator struct {
	bundle  *model.Bundle
	results []tensor.Param // the outputs that are sites
	largest []tensor.Param // the outputs after those: see model.Bundle.Drawn
	missing []atomic.Int64 // by site, the draws with a NaN; only random floating-point sites are counted
	total   atomic.Int64
}

func newValidator(b *model.Bundle, program *tensor.Func) *validator {
	d := &validator{bundle: b}
	d.results, d.largest = b.Drawn(program)
	d.missing = make([]atomic.Int64, len(d.results))
	return d
}

// inspect checks one draw. It fails if a site cannot hold a value.
func (d *validator) inspect(draw perdraw.Lane) error {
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

// reportNaN tells notice, which may be nil, how many draws have NaN.
func (d *validator) reportNaN(notice func(line string)) {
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
