package formula

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/text/phrase"
)

// Smooths with mgcv's own bases and penalties: s(x, bs = "cr"), s(x, bs = "cc") and te(). See regress.TensorSmooth.

// The bases of a smooth's covariate.
const (
	defaultSpline = "tp" // see knots.go; it stands in for mgcv's thin plate splines, P-splines and B-splines
	cubicSpline   = "cr"
	cyclic        = "cc"
)

// maxTensorSize limits the number of basis functions of te().
const maxTensorSize = 1000

// perCovariate returns an argument of a smooth that has one value, or one for each of n covariates, as n values. They
// are nil if it is absent.
func perCovariate(given *node, n int) []*node {
	if given == nil {
		return make([]*node, n)
	}
	all := given.elements()
	if len(all) == 1 {
		return slices.Repeat(all, n)
	} else if len(all) != n {
		fail(given.at, "%s has %d values for %s", given.key, len(all), phrase.Count(n, "column"))
	}
	return all
}

// basisOf interprets an element of the bs argument of the smooth in.
func basisOf(bs, in *node) string {
	switch name := cmp.Or(bs, &node{op: "text", name: "tp"}).word(); {
	case name == "re":
		fail(bs.at, `bs = "re" is not supported with several columns or by: write (1 | a:b), or (0 + x | g) for slopes`)
	case name == cyclic && !in.isCall("te") && len(smoothCovariates(in)) > 1:
		fail(bs.at, `bs = "cc" is not supported in %s() of several columns: use te(x, z, bs = c("cc", "cr"))`, in.name)
	case name == cyclic:
		return cyclic
	case !slices.Contains([]string{defaultSpline, "bs", "ps", cubicSpline}, name):
		rejectListed(unsupportedBases, bs.at, "bs = %q", name)
		fail(bs.at, `unknown basis %s: the bases are "tp", "ps", "bs", "cr", "cc" and "re"`, bs)
	case in.isCall("te") || name == cubicSpline && len(smoothCovariates(in)) == 1:
		return cubicSpline
	}
	return defaultSpline
}

// margin returns the regress.Margin of a smooth's i-th covariate. As in mgcv, the knots are evenly spaced quantiles of
// its distinct values, together with the ends if two knots are given.
func (b *builder) margin(s smooth, i int, n *node) expr {
	x, k := s.covariates[i], s.sizes[i]
	e, distinct := b.sortedValues(x, n, 3)
	var knots []float64
	if given := s.knotsOf(x); given != nil {
		if knots = slices.Compact(slices.Sorted(slices.Values(b.constants(given)))); len(knots) != 2 && len(knots) != k {
			fail(given.at, "want the two ends as knots, or %d different knots since k is %[1]d", k)
		}
		if slices.ContainsFunc(given.elements(), (*node).isInfinite) ||
			s.bases[i] == cyclic && (distinct[0] < b.stored32(knots[0]) || distinct[len(distinct)-1] > b.stored32(knots[len(knots)-1])) {
			fail(given.at, "the knots must be finite, and those of a cyclic spline must enclose %s, which is from %v to %v", x,
				distinct[0], distinct[len(distinct)-1])
		}
	}
	if len(knots) != k {
		distinct = slices.Compact(slices.Sorted(slices.Values(append(b.withAtLeast(k, e, distinct), knots...))))
		if len(distinct) < k {
			fail(n.at, "%s has %d knots, but %s has only %d distinct values: lower k", n, k, x, len(distinct))
		}
		knots = make([]float64, k)
		for j := range knots {
			knots[j] = numeric.Quantile(distinct, float64(j)/float64(k-1))
		}
	}
	if s.bases[i] != cyclic {
		return call("regress.CubicMargin", e, knots)
	}
	if s.knotsOf(x) == nil {
		b.note(fmt.Sprintf("the cyclic smooth of %s has the same value at %.6g and %.6g; knots = c(start, end) sets another period",
			x, knots[0], knots[k-1]))
	}
	return call("regress.CyclicMargin", e, knots)
}

// knotsOf returns the knots given for a covariate, as knots = c(…) or, like gam's argument, list(x = c(…)).
func (s smooth) knotsOf(x *node) *node {
	if s.knots == nil || !s.knots.isCall("list") {
		if s.knots != nil && len(s.covariates) > 1 {
			fail(s.knots.at, "name the column that the knots are for: knots = list(%s = c(…))", x)
		}
		return s.knots
	}
	names := make([]string, len(s.covariates))
	for i, c := range s.covariates {
		names[i] = c.String()
	}
	return s.knots.arguments(0, names...)[x.String()]
}

// declareTensorSmooth declares the penalised part of a smooth with cubic regression splines. As in mgcv, it sums to
// zero over the rows unless a numeric by variable multiplies it, and each level of a by factor has its own smoothness.
func (b *builder) declareTensorSmooth(p *linearPredictor, s smooth, n *node) {
	var margins []expr
	var names []string
	for i, x := range s.covariates {
		margins, names = append(margins, b.margin(s, i, n)), append(names, x.String())
	}
	basis := covariate{name: n.name + "(" + strings.Join(names, ":") + ")"}
	whole := call("regress.TensorSmooth", margins)
	basis.values = b.compute(whole.then("Basis"), n)
	means := make([]float64, len(basis.values)/b.rows)
	for i, v := range basis.values {
		means[i%len(means)] += v / float64(b.rows)
	}
	for j := range means {
		basis.labels, means[j] = append(basis.labels, fmt.Sprint(j+1)), b.roundToWidth(means[j], 1)
	}
	penalised := b.defineOnce(basis.name+" spline", whole)
	if basis.expr = method(penalised, "Basis"); s.byNumeric == nil {
		basis.expr = method(basis.expr, "Sub", means)
	}
	e := b.smoothTerm(s, n.at, basis)
	name, unit := p.prefix+e.name, s.unit(b, p, e)
	var sds []expr
	for _, along := range names {
		sd := parameter{
			name: "sd_" + name, aliases: []string{"sd_" + name, "sds"}, prior: halfT(4, b.rounded(priorWidth*unit)),
			description: "wiggliness of the smooth", support: positive, unit: unit,
		}
		if len(names) > 1 {
			sd.name, sd.description = sd.name+"_"+along, sd.description+" along "+along
		}
		if s.by != nil {
			sd.plates = (&codedTerm{factors: s.by}).plates()
		}
		sds = append(sds, b.declare(sd))
	}
	b.declareWeights(p, e, method(penalised, "Scales", sds))
}
