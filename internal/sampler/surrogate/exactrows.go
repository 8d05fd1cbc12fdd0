package surrogate

// This file moves the rows that the expansion fits poorly out of it. They are the take-all stratum of survey sampling.

import (
	"errors"
	"slices"

	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

const (
	// rayLength is the length of remainderPass.Ray in Newton steps. In an exponential tail each step moves the linear
	// predictor by 1, and a row counts as separated after 4. The rest allows for a prior that shortens the steps.
	rayLength = 30
	// probePenalty is the fraction of the penalty that the probes keep, to bound the directions that no row depends on.
	probePenalty = 1e-3
	// minPrecision is the curvature below which a difference of Hessians is taken for rounding error, as under a flat prior.
	minPrecision = 1e-10
	// maxExactBytes is a resource bound on the exact rows, which every chain and the run's directory hold.
	maxExactBytes = 8 << 20
)

// expansionOf returns the expansion of some rows about the values x.
func expansionOf(x []float64, rows quadratic) *bundle.Expansion {
	return &bundle.Expansion{Centre: x, Value: rows.Value, Gradient: rows.Gradient, Positions: rows.Hessian.Positions, Entries: rows.Hessian.Entries}
}

// stratify returns the expansion about a maximum, with the exact rows that make a kernel fastest. warn is as for Of.
func (f *optimizer) stratify(at *iterate, each *tensor.Func, kernel costModel, warn func(error)) (_ *bundle.Expansion, err error) {
	pass, err := f.probes(at)
	if err != nil {
		return nil, err
	}
	if pass.Program, err = remainderProgram(each, f.rows.curvature.Program.Shared); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, pass.Program.Compiled.Close()) }()
	all, worst, err := f.rows.grade(pass, nil)
	if err != nil {
		return nil, err
	}
	options := strataOf(all.Grades, f.rows.maxExactRows(), len(at.rows.Hessian.Entries))
	best := cheapest(kernel, options)
	x := expansionOf(at.x, at.rows)
	if best.exact > 0 {
		pass.Collect = best.grade
		x, err = f.withExactRows(at, pass, worst)
		if errors.Is(err, errUnbounded) {
			options = options[len(options)-1:]
			best = options[0]
			x, err = expansionOf(at.x, at.rows), nil
		}
		if err != nil {
			return nil, err
		}
	}
	if drawback := kernel.drawback(options); drawback != nil && warn != nil {
		warn(drawback)
	}
	x.Subsample = best.neededRows()
	return x, nil
}

// probes returns a pass, without its program, whose probes follow the Laplace approximation at a maximum. Hierarchical
// priors are not in the objective. They would narrow the posterior, but also move it away from the centre by as much.
func (f *optimizer) probes(at *iterate) (*remainderPass, error) {
	var precision *cholesky
	for share := probePenalty; share < 2 && (precision == nil || !precision.definite); share *= 10 {
		var err error
		if precision, err = f.solver.factor(at.all.Hessian, vec.Scale(slices.Clone(f.penalty), share)); err != nil {
			return nil, err
		}
	}
	pull := vec.Plus(at.all.Gradient, 1, vec.Multiply(slices.Clone(at.x), f.penalty))
	pass := &remainderPass{Centre: at.x, Ray: vec.Scale(precision.solve(pull), rayLength), Collect: numGrades}
	random := vec.Random{Stream: rng.NewStream(0, 0, 0, rng.PurposeSubsample, 0)}
	for range rankingProbes { // signs move every level by its standard deviation, so that none escapes by chance
		pass.Probes = append(pass.Probes, precision.correlate(random.Signs(f.n))...)
	}
	for range testProbes {
		pass.Probes = append(pass.Probes, precision.correlate(random.Normals(f.n))...)
	}
	return pass, nil
}

// maxExactRows returns how many rows may be evaluated exactly.
func (l likelihood) maxExactRows() int {
	size := 8 // of a row's index
	for _, c := range l.table.Columns() {
		size += c.DType.Size() * tensor.NumElements(c.Shape[1:])
	}
	return min(shards.Rows(l.table)/minSpeedup, maxExactBytes/size)
}

// grade makes a pass over the listed shards, or over all for nil. It also returns the highest grade in each shard.
func (l likelihood) grade(remainders *remainderPass, list []int) (all *graded, worst []int, err error) {
	all, worst = &graded{Data: make([][]byte, len(l.table.Columns()))}, make([]int, shards.Count(l.table))
	options := pass.Options{Label: "finding poorly fitted rows", Threads: l.threads, Shards: list}
	err = pass.Fold(l.ctx, l.table, options, remainders, func(shard int, part graded) error {
		for grade := range part.Grades {
			all.Grades[grade].add(&part.Grades[grade])
			if part.Grades[grade].Rows > 0 {
				worst[shard] = grade
			}
		}
		all.Rows = append(all.Rows, part.Rows...)
		for i, data := range part.Data {
			all.Data[i] = append(all.Data[i], data...)
		}
		return nil
	})
	return all, worst, err
}

// withExactRows collects the rows of a pass, and returns the expansion of the others. worst is a result of grade. The
// error is errUnbounded if the others have no maximum, which can happen unless the likelihood is log-concave.
func (f *optimizer) withExactRows(at *iterate, pass *remainderPass, worst []int) (*bundle.Expansion, error) {
	list := slices.DeleteFunc(vec.Indices(len(worst)), func(shard int) bool { return worst[shard] < pass.Collect })
	found, _, err := f.rows.grade(pass, list)
	if err != nil {
		return nil, err
	}
	exact, part, err := f.rows.over(found, at.x)
	if err != nil {
		return nil, err
	}
	precision, err := f.solver.factor(at.all.Hessian.plus(-1, part.Hessian), f.penalty)
	if err != nil {
		return nil, err
	}
	if !precision.definite {
		return nil, errUnbounded
	}
	x := expansionOf(at.x, at.rows.plus(-1, part))
	x.ExactRows, x.ExactData = found.Rows, found.Data
	if f.onPosition && f.n <= maxEigenDim && found.Grades[separatedGrade].Rows > 0 {
		x.Covariance, err = f.separatedCovariance(at, *pass, exact)
	}
	return x, err
}

// over returns the likelihood of some collected rows, and its derivatives at the values x.
func (l likelihood) over(found *graded, x []float64) (_ likelihood, _ quadratic, err error) {
	columns := slices.Clone(l.table.Columns())
	for i := range columns {
		columns[i].Shape = append([]int{len(found.Rows)}, columns[i].Shape[1:]...)
		columns[i].Bytes = found.Data[i]
	}
	l.sums = nil
	if l.table, err = shards.Of(columns); err != nil {
		return l, quadratic{}, err
	}
	sum, err := l.withHessian(x, 1)
	return l, sum, err
}

// separatedCovariance returns the covariance of the Laplace approximation without the separated rows, which are among the
// exact ones, or nil if that is improper. Their likelihood is flat in most of the posterior.
//
// If a reference level is separated, all contrasts lie on a ridge that is thousands of times longer than wide. A
// regularised estimate from warmup can't represent that.
func (f *optimizer) separatedCovariance(at *iterate, pass remainderPass, exact likelihood) ([][]float64, error) {
	pass.Collect = separatedGrade
	separated, _, err := exact.grade(&pass, nil)
	if err != nil {
		return nil, err
	}
	_, part, err := exact.over(separated, at.x)
	if err != nil {
		return nil, err
	}
	precision, err := f.solver.factor(at.all.Hessian.plus(-1, part.Hessian), make([]float64, f.n))
	if err != nil || !precision.definite || slices.Min(precision.d) < minPrecision {
		return nil, err
	}
	out := make([][]float64, f.n)
	for i := range out {
		out[i] = precision.solve(vec.Moved(make([]float64, f.n), i, 1))
		for j := range i {
			out[i][j] = out[j][i]
		}
	}
	return out, nil
}
