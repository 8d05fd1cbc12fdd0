package bundle

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// CheckData returns an error for the first observation outside the support of its site, given the results of DataCheck.
// It panics if results are not those of DataCheck.
func (b *Bundle) CheckData(results []*tensor.Array) error {
	for i := 0; i < len(b.DataCheck.Out); i += 2 {
		name, ok, y := b.DataCheck.Out[i].Name, results[i], results[i+1]
		site := b.Manifest.Site(name)
		for e, bit := range ok.Bits {
			if bit != 0 {
				continue
			}
			return fmt.Errorf("model %s: observation %s%s is outside the support of %s (%s): %scorrect it, Mask it, or choose another distribution",
				b.Manifest.Model, dataset.ElementName(name, ok.Shape, e), elementText(y, len(ok.Bits), e), site.Distribution, site.Constraint, remedy(site, elementOf(y, len(ok.Bits), e)))
		}
	}
	return nil
}

// CheckStart returns an error for the first invalid initial value, given the results of StartCheck. It panics if
// results are not those of StartCheck.
func (b *Bundle) CheckStart(results []*tensor.Array) error {
	for i := 0; i < len(b.StartCheck.Out); i += 3 {
		name, inside, finite, x := b.StartCheck.Out[i].Name, results[i], results[i+1], results[i+2]
		for e, bit := range inside.Bits {
			if bit == 0 {
				return fmt.Errorf("site %q: the start %s%s is outside the support of %s",
					name, dataset.ElementName(name, inside.Shape, e), elementText(x, len(inside.Bits), e), b.Supports[name])
			}
		}
		if finite.Bits[0] == 0 {
			return fmt.Errorf("site %q: the start lies on the edge of the support of %s, where unconstrained space has no point: give one inside",
				name, b.Supports[name])
		}
	}
	return nil
}

// elementText writes " = x" for element e of n, or " = (x, y)" where it is a short vector.
func elementText(y *tensor.Array, n, e int) string {
	const longest = 8
	numbers := elementOf(y, n, e)
	text := make([]string, len(numbers))
	for i, x := range numbers {
		text[i] = strconv.FormatFloat(x, 'g', -1, 64)
	}
	switch {
	case len(y.Shape) > 0 && len(text) > 1 && len(text) <= longest:
		return " = (" + strings.Join(text, ", ") + ")"
	case len(text) == 1:
		return " = " + text[0]
	}
	return ""
}

// elementOf returns the numbers of element e of n.
func elementOf(y *tensor.Array, n, e int) []float64 {
	size := len(y.Bits) / n
	out := make([]float64, size)
	for i := range out {
		out[i] = tensor.DecodeFloat(y.DType, y.Bits[e*size+i])
	}
	return out
}

// remedy suggests a fix for two common support violations: proportions rounded to few digits, and 1-based categories as
// in Stan. It returns "" otherwise.
func remedy(site *SiteInfo, y []float64) string {
	sum := 0.0
	for _, x := range y {
		if sum += x; x < 0 {
			return ""
		}
	}
	switch {
	case site.Constraint == dist.Simplex.String() && sum > 0:
		return fmt.Sprintf("it sums to %.6g: divide each row by its sum, ", sum)
	case strings.HasPrefix(site.Distribution, "Ordered") || strings.HasPrefix(site.Distribution, "Categorical"):
		return "categories count from 0, so subtract 1 where the data count from 1, "
	}
	return ""
}

// NonFinite explains a non-finite log density, given the results of SiteLogDensity. It names the first non-finite
// element with its value ("obs[3] = -Inf") and likely cause, or returns "" if all are finite.
func (b *Bundle) NonFinite(results []*tensor.Array) string {
	for i, out := range b.SiteLogDensity.Out {
		for e, x := range results[i].Float64s() {
			if math.IsNaN(x) || math.IsInf(x, 0) {
				return b.describeTerm(out, e, x)
			}
		}
	}
	return ""
}

// fromStan reports whether the sites are those of a Stan program, which numbers all elements from 1.
func (b *Bundle) fromStan() bool {
	return !slices.ContainsFunc(b.Manifest.Sites, func(s SiteInfo) bool { return !s.FromOne })
}

// describeTerm describes the element with a row-major index of a result of SiteLogDensity, whose value x is not finite.
func (b *Bundle) describeTerm(out tensor.Param, index int, x float64) string {
	name := dataset.ElementName(out.Name, out.Shape, index)
	switch {
	case b.fromStan() && strings.Contains(out.Name, ": "): // a check, named for its line and what is wrong
		return out.Name
	case b.fromStan() && len(out.Shape) > 0:
		indices := make([]string, len(out.Shape))
		for axis, n := range slices.Backward(out.Shape) {
			indices[axis], index = fmt.Sprint(1+index%n), index/n
		}
		name = out.Name + "[" + strings.Join(indices, ",") + "]"
	}
	return fmt.Sprintf("%s = %v%s", name, x, b.cause(out.Name, x))
}

// cause returns the likely reason why a site's log density is x.
func (b *Bundle) cause(site string, x float64) string {
	s := b.Manifest.Site(site)
	random := s != nil && s.Distribution != ""
	if math.IsInf(x, 1) && random {
		return fmt.Sprintf(", for the density of %s has no bound there: move the value off the edge of the support", s.Distribution)
	}
	if math.IsInf(x, -1) && random {
		return fmt.Sprintf(", for %s can't have that value with the parameters that it gets there: they depend on a variable that should keep it possible, or the value is wrong", s.Distribution)
	}
	if x == x {
		return ""
	}
	if column := b.Gaps[site]; column != "" {
		return fmt.Sprintf(", for data %q have missing elements: use what Impute returns, not Observe", column)
	}
	if !random {
		return ""
	}
	remedy := "the exponential function, Exp() in Go, makes a scale or a rate positive"
	if b.fromStan() {
		remedy = "a lower bound or the exponential function makes a scale or a rate positive"
	}
	switch {
	case strings.HasPrefix(s.Distribution, "Multivariate"):
		remedy = "a covariance is positive definite, which a little more on its diagonal can make it"
	case s.Constraint == dist.NonNegativeInteger.String():
		remedy += ", and where an exposure is 0, multiply the rate by it: its logarithm is infinite"
	}
	return fmt.Sprintf(", as where a parameter of %s is outside of its domain: %s", s.Distribution, remedy)
}
