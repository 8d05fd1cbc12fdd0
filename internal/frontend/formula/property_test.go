package formula

import (
	"flag"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/pkg/model"
)

var formulas = flag.Int("formulas", 4, "random formulas that TestInvariance fits, each in six ways")

// glm is a generalized linear model, written out independently of the package.
type glm struct {
	family string
	size   float64 // trials, or the typical exposure; 0 for none
	// levels are the range of the linear predictor's mean, and spread is about its standard deviation.
	levels   [2]float64
	spread   float64
	mean     func(eta float64) float64
	variance func(mean float64) float64 // for a size and a dispersion of 1
	draw     func(r *rand.Rand, mean, size float64) float64
}

func same(x float64) float64              { return x }
func one(float64) float64                 { return 1 }
func square(x float64) float64            { return x * x }
func bernoulliVariance(p float64) float64 { return p * (1 - p) }

// drawCount counts the events of a Poisson process.
func drawCount(r *rand.Rand, rate, exposure float64) (n float64) {
	for time := r.ExpFloat64(); time < rate*exposure; time += r.ExpFloat64() {
		n++
	}
	return n
}

// drawSuccesses skips from one success to the next, by geometric waiting times.
func drawSuccesses(r *rand.Rand, p, trials float64) (n float64) {
	for at := 0.0; ; n++ {
		if at += math.Floor(r.ExpFloat64()/-math.Log1p(-p)) + 1; at > trials {
			return n
		}
	}
}

// drawGamma has the shape 10.
func drawGamma(r *rand.Rand, mean, _ float64) (sum float64) {
	for range 10 {
		sum += r.ExpFloat64()
	}
	return mean * sum / 10
}

func drawNormal(sd float64) func(*rand.Rand, float64, float64) float64 {
	return func(r *rand.Rand, mean, _ float64) float64 { return mean + sd*r.NormFloat64() }
}

var glms = []glm{
	{"gaussian", 0, [2]float64{30, 40}, 0.5, same, one, drawNormal(0.3)},
	{"poisson", 1e6, [2]float64{-13, -10}, 0.7, math.Exp, same, drawCount},
	{"bernoulli", 0, [2]float64{-1, 1}, 2, logistic, bernoulliVariance, drawSuccesses},
	{"binomial", 1e4, [2]float64{-8, -5}, 1.5, logistic, bernoulliVariance, drawSuccesses},
	{"gamma", 0, [2]float64{-12, 12}, 2, math.Exp, square, drawGamma},
	{"binomial(probit)", 50, [2]float64{-1.5, 1.5}, 0.5, below, bernoulliVariance, drawSuccesses},
	{"binomial(cloglog)", 1e3, [2]float64{-6, -3}, 1, cloglog, bernoulliVariance, drawSuccesses},
	{"gaussian", 0, [2]float64{-1e6, 1e6}, 1e4, same, one, drawNormal(2e4)},
	{"poisson", 0, [2]float64{2, 6}, 0.7, math.Exp, same, drawCount},
	{"gaussian", 0, [2]float64{0, 1e-2}, 1e-3, same, one, drawNormal(1e-4)},
}

// problem is a random formula with data from it.
type problem struct {
	glm
	terms  []string // G stands for the factor g in some coding
	data   model.Data
	design [][]float64 // by row. The last column is w, which no other term has.
	y      []float64   // divided by the size
	sizes  []float64
}

func randomProblem(r *rand.Rand, family glm) problem {
	const rows = 600
	p := problem{glm: family, terms: []string{"x", "z", "G", "h"}}
	for _, term := range []string{"x:z", "G:x", "G:h", "I(x^2)"} {
		if r.IntN(2) == 0 {
			p.terms = append(p.terms, term)
		}
	}
	var x, z, w, y, beta []float64
	var g, h []string
	correlation, level := []float64{0, 0.5, 0.99}[r.IntN(3)], family.levels[0]+r.Float64()*(family.levels[1]-family.levels[0])
	for i := range rows {
		gi, hi := min(r.IntN(4), 2), r.IntN(2) // unbalanced
		x, w = append(x, r.Float64()*3-1.5+0.3*float64(gi)), append(w, r.NormFloat64())
		z = append(z, correlation*x[i]+math.Sqrt(1-correlation*correlation)*r.NormFloat64())
		g, h = append(g, "abc"[gi:gi+1]), append(h, "uv"[hi:hi+1])
		b, c, v := float64(gi%2), float64(gi/2), float64(hi)
		columns := map[string][]float64{
			"x": {x[i]}, "z": {z[i]}, "G": {b, c}, "h": {v}, "x:z": {x[i] * z[i]}, "G:x": {b * x[i], c * x[i]}, "G:h": {b * v, c * v}, "I(x^2)": {x[i] * x[i]},
		}
		row := []float64{1}
		for _, term := range p.terms {
			row = append(row, columns[term]...)
		}
		row = append(row, w[i])
		for len(beta) < len(row) {
			beta = append(beta, family.spread*r.NormFloat64()/math.Sqrt(float64(len(row))))
		}
		size := math.Max(1, math.Round(family.size*(0.5+r.Float64())))
		y = append(y, family.draw(r, family.mean(level+inner(row, beta)), size))
		p.design, p.y, p.sizes = append(p.design, row), append(p.y, y[i]/size), append(p.sizes, size)
	}
	p.data = model.Data{"y": y, "x": x, "z": z, "w": w, "g": g, "h": h, "n": p.sizes}
	return p
}

// maximumLikelihood returns the linear predictor of each row with its standard error, and the last coefficient, by iteratively reweighted least squares
// (McCullagh & Nelder 1989, section 2.5).
func (p problem) maximumLikelihood() (eta, se []float64, last float64) {
	k := len(p.design[0])
	low, high := p.levels[0]-10*p.spread, p.levels[1]+10*p.spread
	for range 60 { // it starts where the mean is that of the data
		if middle := (low + high) / 2; p.mean(middle) < momentsOf(p.y).mean {
			low = middle
		} else {
			high = middle
		}
	}
	eta, se = slices.Repeat([]float64{low}, len(p.y)), make([]float64, len(p.y))
	for range 100 {
		information, score, pearson := make([][]float64, k), make([]float64, k), 0.0
		for j := range information {
			information[j] = make([]float64, k)
		}
		for i, row := range p.design {
			h := 1e-5 * p.spread
			mean, slope := p.mean(eta[i]), (p.mean(eta[i]+h)-p.mean(eta[i]-h))/(2*h)
			weight := p.sizes[i] * slope * slope / p.variance(mean)
			for j, x := range row {
				information[j] = along(information[j], row, weight*x)
			}
			residual := (p.y[i] - mean) / slope
			score, pearson = along(score, row, weight*residual), pearson+weight*residual*residual
		}
		dispersion := 1.0
		if p.family == "gaussian" || p.family == "gamma" {
			dispersion = pearson / float64(len(p.y)-k)
		}
		l, _ := cholesky(information)
		score = forward(l, score)
		steps, longest := make([]float64, len(eta)), p.spread
		for i, row := range p.design {
			whitened := forward(l, row)
			steps[i], se[i] = inner(whitened, score), math.Sqrt(dispersion*inner(whitened, whitened))
			longest = max(longest, math.Abs(steps[i]))
		}
		length := p.spread / longest
		eta, last = along(eta, steps, length), last+length*score[k-1]/l[k-1][k-1]
	}
	return eta, se, last
}

// variant is a way to write a problem's model.
type variant struct {
	name, text string
	data       model.Data
}

// variants returns the same model in several ways. slope is the estimate of w's coefficient.
func (p problem) variants(r *rand.Rand, slope float64) []variant {
	left, exposure := "y", ""
	if strings.HasPrefix(p.family, "binomial") {
		left = "y | trials(n)"
	} else if p.size > 0 {
		exposure = " + offset(log(n))"
	}
	coding := []string{"g", "C(g, sum)", "C(g, helmert)", "relevel(g, 'c')"}[r.IntN(4)]
	text := func(more string) string {
		return fmt.Sprintf("%s ~ %s%s + %s; family %s", left, strings.ReplaceAll(strings.Join(p.terms, " + "), "G", coding), exposure, more, p.family)
	}
	changed := func(shift, factor float64) model.Data {
		data := maps.Clone(p.data)
		for _, name := range []string{"x", "w"} {
			x := p.data[name].([]float64)
			data[name] = along(slices.Repeat([]float64{shift}, len(x)), x, factor)
		}
		return data
	}
	shifted := changed(20+280*r.Float64(), 1) // as years are: up to 300 standard deviations from 0
	return []variant{
		{"plain", text("w"), p.data},
		{"shifted", text("w"), shifted},
		{"rescaled", text("w"), changed(0, math.Pow(10, 8*r.Float64()-4))},
		{"no intercept", text("w + 0"), shifted},
		{"term in an offset", text(fmt.Sprintf("offset(%v * w)", slope)), shifted},
		{"offset beside its term", text(fmt.Sprintf("w + offset(%v * w)", 4*p.spread)), p.data},
	}
}

// distances returns, for each variant of a random problem, the distance of its fitted values from the maximum
// likelihood ones and from the first variant's: the maximum over rows, in standard errors. more is appended to each
// formula.
func distances(t *testing.T, seed int, more string) (all []variant, fromML, fromFirst []float64) {
	r := rand.New(rand.NewPCG(testseed.Shift(uint64(seed)), 50))
	p := randomProblem(r, glms[seed%len(glms)])
	want, se, slope := p.maximumLikelihood()
	all = p.variants(r, slope)
	var first []float64
	for _, v := range all {
		eta := laplaceOf(t, v.text+more, v.data).mode["eta"]
		if first == nil {
			first = eta
		}
		ml, same := 0.0, 0.0
		for i, x := range eta {
			exposure := 0.0
			if p.family == "poisson" {
				exposure = math.Log(p.sizes[i])
			}
			ml, same = max(ml, math.Abs(x-exposure-want[i])/se[i]), max(same, math.Abs(x-first[i])/se[i])
		}
		fromML, fromFirst = append(fromML, ml), append(fromFirst, same)
	}
	return all, fromML, fromFirst
}

// mostPull is how far default priors may move a fitted value, in standard errors. A coefficient is within 0.4 standard deviations of its prior's mean, and
// the prior of p of them has at most p/6.25 of one normal row's information. That bounds the pull at 0.16·p/√n: 0.08 for 13 coefficients and 600 rows,
// and three times as much for binary rows, which have a ninth of the information where the probability is 1/8.
const mostPull = 0.25

// TestInvariance: with informative data the default priors leave the fitted values at those of maximum likelihood, however the model is written.
func TestInvariance(t *testing.T) {
	worst := 0.0
	for seed := range *formulas {
		all, fromML, fromFirst := distances(t, seed, "")
		for k, v := range all {
			if worst = max(worst, fromML[k], fromFirst[k]); !(fromML[k] < mostPull && fromFirst[k] < mostPull) {
				t.Errorf("seed %d, %s, %s: fitted values are %.2f standard errors from maximum likelihood, and %.2f from the plain formula's",
					seed, v.name, v.text, fromML[k], fromFirst[k])
			}
		}
	}
	t.Logf("%d formulas: fitted values differ by at most %.3f standard errors", *formulas, worst)
}

// TestInvarianceFails checks that the same comparison detects that Bambi's priors override the data.
func TestInvarianceFails(t *testing.T) {
	if _, fromML, _ := distances(t, 0, "; prior bambi"); !(slices.Max(fromML) > 4*mostPull) {
		t.Errorf("fitted values are %.2f standard errors from maximum likelihood", fromML)
	}
}
