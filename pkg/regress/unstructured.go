package regress

import (
	"math"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// MaxTimes is the largest number of time points of [Unstructured]. A pattern of gaps is coded in the bits of an int32.
const MaxTimes = 30

// UnstructuredDist is the joint distribution of repeated measures with an unstructured residual covariance.
type UnstructuredDist struct {
	by               model.Groups
	time, mean, sd   tensor.Value // of each row
	factor           tensor.Value // [times, times]
	groups, patterns int          // patterns is 0 if it is not known
}

// Unstructured returns the distribution of rows that are normal, independent between groups, and correlated within a
// group according to their time points: brms's unstr(time, group), or the mixed model for repeated measures (MMRM;
// Jennrich and Schluchter 1986). factor is the Cholesky factor of the correlation matrix of all time points, and sd
// the standard deviation of each row. Rows may be in any order. A group has at most one row for each time point, and
// the time points that it lacks are marginalised.
//
// A new row for a time point that a fitted group lacks is predicted conditionally on that group's residuals.
func Unstructured(by, time model.Groups, mean, factor, sd tensor.Value) UnstructuredDist {
	if n := time.Len(); n > MaxTimes || factor.Rank() != 2 || factor.Dim(0) != n || factor.Dim(1) != n {
		tensor.Fail("regress.Unstructured", "%d time points and the factor %s: want at most %d, and a row and a column for each",
			n, factor, MaxTimes)
	}
	rows := by.Dim(0)
	return UnstructuredDist{
		by: by, time: time.Value, mean: mean.BroadcastTo(rows), sd: sd.BroadcastTo(rows), factor: tensor.In(by.Value, factor), groups: by.Len(),
	}
}

// WithPatterns declares that the groups have at most n distinct patterns of gaps, so that the density needs n Cholesky
// decompositions instead of one for each group. A gap is a time point that a group lacks before its last row; dropout
// is none. The log density is NaN if there are more patterns.
func (d UnstructuredDist) WithPatterns(n int) UnstructuredDist {
	d.patterns = max(n, 1)
	return d
}

func (UnstructuredDist) Batch() []int             { return nil }
func (d UnstructuredDist) Event() []int           { return []int{d.time.Dim(0)} }
func (UnstructuredDist) Support() dist.Constraint { return dist.RealVector }
func (d UnstructuredDist) Mean() tensor.Value     { return d.mean }

// By returns the group of each row. It implements [model.Panel].
func (d UnstructuredDist) By() model.Groups { return d.by }

func (d UnstructuredDist) times() int { return d.factor.Dim(0) }

// cells returns each row's flat index in a table of groups × times.
func (d UnstructuredDist) cells() tensor.Value { return d.by.Mul(d.times()).Add(d.time) }

// table returns the row in each cell, [groups, times]. An empty cell has the number of rows.
func (d UnstructuredDist) table() tensor.Value {
	rows := d.time.Dim(0)
	empty := tensor.In(d.time, int32(rows)).BroadcastTo(d.groups * d.times())
	return empty.Scatter(0, d.cells(), tensor.In(d.time, tensor.Iota(tensor.I32, 0, rows))).Reshape(d.groups, d.times())
}

// observed returns whether each cell has a row, [groups, times].
func (d UnstructuredDist) observed() tensor.Value { return d.table().Lt(d.time.Dim(0)) }

// residuals returns the standardised residuals of x, [groups, times], with 0 in the empty cells.
func (d UnstructuredDist) residuals(x tensor.Value) tensor.Value {
	return x.Sub(d.mean).Div(d.sd).Pad(0.0, []int{0}, []int{1}).At(d.table())
}

// gaps returns the distinct patterns of gaps, [patterns, times] with 1 for a gap, and the index of each group's
// pattern. They depend only on the data, so they are computed once.
func (d UnstructuredDist) gaps() (patterns, of tensor.Value) {
	seen := d.observed().Convert(tensor.I32)
	each := seen.Eq(0).And(seen.ReverseCumsum(1).Gt(0)).Convert(tensor.I32)
	if d.patterns == 0 || d.patterns >= d.groups {
		return each, tensor.In(seen, tensor.Iota(tensor.I32, 0, d.groups))
	}
	codes := each.Shl(tensor.Iota(tensor.I32, 1, d.groups, d.times())).Sum(1)
	order := codes.Argsort(0)
	sorted := codes.At(order)
	changes := sorted.Slice(0, 1, d.groups).Ne(sorted.Slice(0, 0, d.groups-1)).Convert(tensor.I32)
	of = codes.Scatter(0, order, changes.Cumsum(0).Pad(int32(0), []int{1}, []int{0}))
	return each.Slice(0, 0, d.patterns).Scatter(0, of, each), of
}

// whitening returns the inverse Cholesky factor of the correlations for each pattern, [patterns, times, times], and the
// index of each group's pattern. The row and the column of a gap are those of the identity. Dropout needs no factor of
// its own, since the factor of a leading block is the leading block of the factor.
func (d UnstructuredDist) whitening() (inverse, of tensor.Value) {
	gaps, of := d.gaps()
	n := d.times()
	identity := tensor.In(d.time, tensor.Iota(tensor.I32, 0, n, n)).Eq(tensor.Iota(tensor.I32, 1, n, n)).Float().BroadcastTo(gaps.Dim(0), n, n)
	kept := gaps.ExpandDims(1).Add(gaps.ExpandDims(2)).Eq(0)
	return tensor.Select(kept, d.correlations(), identity).Cholesky().TriangularSolve(identity, true, false), of
}

func (d UnstructuredDist) correlations() tensor.Value { return d.factor.MatMul(d.factor.Transpose()) }

// perGroup multiplies each group's row of x by the matrix of its pattern.
func perGroup(matrices, of, x tensor.Value) tensor.Value {
	if matrices.Dim(0) == 1 {
		return x.MatMul(matrices.At(0).Transpose())
	}
	return matrices.At(of).Mul(x.ExpandDims(1)).Sum(2)
}

func (d UnstructuredDist) LogProb(x tensor.Value) tensor.Value { return d.StepLogProb(x).Sum() }

// StepLogProb returns the log density of each row given its group's rows at earlier time points.
func (d UnstructuredDist) StepLogProb(x tensor.Value) tensor.Value {
	inverse, of := d.whitening()
	innovations := perGroup(inverse, of, d.residuals(x)).Reshape(d.groups * d.times()).At(d.cells())
	pattern := of.At(d.by.Value)
	logDet := inverse.Diagonal().Log().Reshape(inverse.Dim(0) * d.times()).At(pattern.Mul(d.times()).Add(d.time))
	undeclared := tensor.Select(pattern.Lt(inverse.Dim(0)), 0.0, math.NaN())
	return dist.Normal(undeclared, 1.0).LogProb(innovations).Add(logDet).Sub(d.sd.Log())
}

func (d UnstructuredDist) Sample(k rng.Key, sample ...int) tensor.Value {
	return d.rows(d.drawResiduals(k, sample))
}

// drawResiduals draws standardised residuals for all cells, [groups, times].
func (d UnstructuredDist) drawResiduals(k rng.Key, sample []int) tensor.Value {
	if len(sample) > 0 {
		tensor.Fail("regress.Unstructured", "draws of shape %v: all rows are drawn once", sample)
	}
	return k.Normal(d.groups, d.times()).MatMul(d.factor.Transpose())
}

// rows is the inverse of residuals.
func (d UnstructuredDist) rows(residuals tensor.Value) tensor.Value {
	return residuals.Reshape(d.groups * d.times()).At(d.cells()).Mul(d.sd).Add(d.mean)
}

// Given conditions the rows at time points that their group lacks in old on that group's values in x. The other rows
// are replicates. New groups are numbered after the old ones. The result has draws and a mean, but no density.
func (d UnstructuredDist) Given(old dist.Distribution, x tensor.Value) dist.Distribution {
	was := old.(UnstructuredDist)
	if was.groups < d.groups && was.patterns > 0 {
		was.patterns++ // that of a group without rows
	}
	was.groups = d.groups
	return conditionalRows{d, was, x}
}

// conditionalRows is the distribution of the rows of next, given that those of fitted have the values x.
type conditionalRows struct {
	next, fitted UnstructuredDist
	x            tensor.Value
}

func (conditionalRows) Batch() []int             { return nil }
func (d conditionalRows) Event() []int           { return d.next.Event() }
func (conditionalRows) Support() dist.Constraint { return dist.RealVector }

func (conditionalRows) LogProb(tensor.Value) tensor.Value {
	tensor.Fail("regress.Unstructured", "conditional predictions have no density")
	return tensor.Value{}
}

func (d conditionalRows) Sample(k rng.Key, sample ...int) tensor.Value {
	return d.update(d.next.drawResiduals(k, sample))
}

func (d conditionalRows) Mean() tensor.Value {
	return d.update(tensor.In(d.x, tensor.Full(0.0, d.next.groups, d.next.times())))
}

// update turns unconditional residuals u into conditional rows by Matheron's rule: u + R[·,o]·R[o,o]⁻¹·(e[o] − u[o]),
// for the observed time points o and their residuals e (Wilson et al. 2021, arXiv 2011.04026).
func (d conditionalRows) update(u tensor.Value) tensor.Value {
	inverse, of := d.fitted.whitening()
	observed := d.fitted.observed()
	white := perGroup(inverse, of, tensor.Select(observed, d.fitted.residuals(d.x).Sub(u), 0.0))
	solved := perGroup(inverse.SwapAxes(1, 2), of, tensor.Select(observed, white, 0.0))
	return d.next.rows(tensor.Select(observed, u, u.Add(solved.MatMul(d.fitted.correlations()))))
}
