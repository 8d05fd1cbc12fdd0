package bundle

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Drawn splits the results of Predictive or Prior into the site values and the rest. Each of the rest is the largest
// draw, float[], of a site with integer data, for CheckDrawn.
func (b *Bundle) Drawn(f *tensor.Func) (sites, rest []tensor.Param) {
	n := len(f.Out)
	for n > 0 && b.Manifest.Site(f.Out[n-1].Name) == nil {
		n--
	}
	return f.Out[:n], f.Out[n:]
}

// CheckDrawn returns an error if a draw is NaN or overflows its site's type. result is an element of Drawn's rest, and
// largest is its value.
func (b *Bundle) CheckDrawn(result tensor.Param, largest float64) error {
	site := b.Manifest.Site(strings.TrimPrefix(result.Name, DrawnPrefix))
	dtype := tensor.ParseDType(site.DType)
	limit := math.Exp2(float64(dtype.Bits()))
	switch {
	case dtype == tensor.Bool:
		limit = 2
	case dtype.IsSigned():
		limit /= 2
	}
	const remedy = "let the data be floats (with no dtype)"
	switch {
	case math.IsNaN(largest):
		return fmt.Errorf("model %s: site %q: %s can't be drawn where a parameter is infinite, NaN or out of its domain, and %s has no NaN to say so: %s",
			b.Manifest.Model, site.Name, site.Distribution, dtype, remedy)
	case largest >= limit:
		return fmt.Errorf("model %s: site %q: the draw %v does not fit %s: %s", b.Manifest.Model, site.Name, largest, dtype, remedy)
	}
	return nil
}

// TakesRun reports whether Predictive, as built by CompilePredictions, takes the original run's columns after its own.
func (b *Bundle) TakesRun() bool {
	return slices.ContainsFunc(b.Predictive.In, func(p tensor.Param) bool {
		return len(p.Name) > len(BeforePrefix) && p.Name[:len(BeforePrefix)] == BeforePrefix
	})
}
