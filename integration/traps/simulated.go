package main

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"

	"gonum.org/v1/gonum/stat"

	"github.com/drey-sampler/drey/integration/exact"
	"github.com/drey-sampler/drey/integration/internal/sampling"
	"github.com/drey-sampler/drey/internal/frontend/formula"
	"github.com/drey-sampler/drey/internal/frontend/stan"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file has what the simulated targets share. Each has a new data set for every seed, and most are
// large enough for the default to try a transport map.

// problem is a model with one data set.
type problem struct {
	stan, formula string // the model is one of these, or function, or model
	model         func() (*model.Model, error)
	function      func(c *model.Context, noData struct{})
	data          model.Data
	truths        func() []truth // nil if only warnings are checked
	inStan        func() problem // the same posterior as a Stan program, if the model is not one; may be nil
	needsOrigin   bool           // the density is 0 far from it
	table         *part          // the same posterior in Go, which can stream its rows; nil unless there are manyRows
}

// answers returns the truths, if there are any.
func (p problem) answers() []truth {
	if p.truths == nil {
		return nil
	}
	return p.truths()
}

// simulator returns a problem with new data.
type simulator func(r *rand.Rand) problem

func simulated(name string, s simulator) target { return target{name: name, simulate: s} }

// problem returns a target's data set for a seed.
func (t target) problem(seed uint64) problem {
	if t.simulate == nil {
		return t.fixed
	}
	return t.simulate(rand.New(rand.NewPCG(seed, rng.SiteHash(t.name))))
}

// bind returns the model as drey run reads it, in f64 or mixed precision.
func (p problem) bind(precision model.Precision) (m modeldata.Model, err error) {
	switch {
	case p.model != nil:
		if m.Model, err = p.model(); err == nil && precision == model.Mixed {
			m.Model, err = m.Mixed()
		}
	case p.function != nil:
		m.Model, err = model.NewIn(precision, "model", p.function, nil)
	case p.formula != "":
		var f *formula.Formula
		if f, err = formula.Read(p.formula); err == nil {
			m.Model, err = f.New(precision, f.Name(), p.data)
		}
	default:
		var program *stan.Program
		if program, err = stan.Read(p.stan, nil); err == nil {
			m.Model, m.Debugger, err = program.New(precision, "model", p.data)
		}
	}
	return m, err
}

// isFunnel returns plan.Config.Funnel.
func (p problem) isFunnel() (bool, error) {
	if p.formula == "" {
		return false, nil
	}
	f, err := formula.Read(p.formula)
	return err == nil && f.TargetAccept() != 0, err
}

// stanProblem puts a data block before a program. It declares the data, which are vectors and arrays of integers.
func stanProblem(program string, data model.Data, truths func() []truth) problem {
	var declared []string
	for name, value := range data {
		switch x := value.(type) {
		case []float64:
			declared = append(declared, fmt.Sprintf("vector[%d] %s;", len(x), name))
		case []int:
			declared = append(declared, fmt.Sprintf("array[%d] int %s;", len(x), name))
		}
	}
	slices.Sort(declared)
	return problem{stan: "data { " + strings.Join(declared, " ") + " }\n" + program, data: data, truths: truths}
}

// negative returns the truth that a site's first element is negative with the probability p.
func negative(site string, p float64) func() []truth {
	quantity := sampling.Quantity{Name: site + " < 0", Site: site, Of: below(0)}
	return func() []truth { return []truth{{exact.Truth{Quantity: quantity, Mean: p}, true}} }
}

// surelyNear returns the truth that all the mass of a site's first element lies within a reach of some value.
func surelyNear(site string, value, reach float64) func() []truth {
	near := func(x float64) float64 { return below(reach)(math.Abs(x - value)) }
	quantity := sampling.Quantity{Name: fmt.Sprintf("%s within %v of %.3f", site, reach, value), Site: site, Of: near}
	return func() []truth { return []truth{{exact.Truth{Quantity: quantity, Mean: 1}, true}} }
}

// symmetric returns the truth of a site whose first element is as likely to be negative as positive.
func symmetric(site string) func() []truth { return negative(site, 0.5) }

// generate returns f(0), …, f(n-1).
func generate[T any](n int, f func(i int) T) []T {
	out := make([]T, n)
	for i := range out {
		out[i] = f(i)
	}
	return out
}

// normals returns n normal variates with mean zero.
func normals(r *rand.Rand, n int, sd float64) []float64 {
	return generate(n, func(int) float64 { return sd * r.NormFloat64() })
}

// student4 returns a variate of Student's t distribution with 4 degrees of freedom.
func student4(r *rand.Rand) float64 {
	return r.NormFloat64() / math.Sqrt((r.ExpFloat64()+r.ExpFloat64())/2)
}

// blocks returns the group, from 1, of each row of consecutive groups of one size.
func blocks(groups, size int) []int {
	return generate(groups*size, func(i int) int { return i/size + 1 })
}

// cycles returns the position, from 1, of each of those rows within its group.
func cycles(groups, size int) []int {
	return generate(groups*size, func(i int) int { return i%size + 1 })
}

// levels returns groups as the levels of a factor, which sort in the same order.
func levels(group []int) []string {
	return generate(len(group), func(i int) string { return fmt.Sprintf("g%03d", group[i]) })
}

// withEffects returns noise plus a normal effect for each group.
func withEffects(r *rand.Rand, noise []float64, group []int, sd float64) []float64 {
	u := normals(r, slices.Max(group), sd)
	return generate(len(group), func(i int) float64 { return noise[i] + u[group[i]-1] })
}

// defaultScalePrior is a formula's prior for sigma and for the scale of a latent series.
func defaultScalePrior(y []float64) scalePrior {
	s := stat.PopStdDev(y, nil)
	return scalePrior{logDensity: func(u float64) float64 { return u + logStudent(math.Exp(u)/s, 4) }}
}

// seemSlow adds a branch that is never taken. It raises the static bound on a gradient's time above the threshold for a
// map, and spares the suite the minutes that a gradient which is really slow would take.
func seemSlow(c *model.Context, x tensor.Value) {
	c.Factor("never", tensor.Cond(x.Gt(1e100), func() tensor.Value {
		return tensor.Iota(tensor.F64, 0, 20_000).Mul(x).Sin().Sum()
	}, func() tensor.Value { return x.Mul(0) }))
}
