package regress

import (
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// panel is the joint distribution of the rows of several series.
type panel struct {
	by                           model.Groups
	time, mean, coefficients, sd tensor.Value
	initial                      tensor.Value // [groups, lags]: the residuals before a group's first row, latest first
	continued                    bool         // initial need not be 0
}

// Panel is Autoregressive with one series per group: brms's ar(time, group). The rows of a group must be in time order,
// but groups may be interleaved. If all new rows of a group are later than its fitted rows, predictions continue from
// its last residuals.
func Panel(by model.Groups, time, mean, coefficients, sd tensor.Value) dist.Distribution {
	initial := tensor.In(coefficients, tensor.Full(0.0, by.Len(), coefficients.Dim(0)))
	return panel{by, time, mean.BroadcastTo(by.Dim(0)), coefficients, sd.BroadcastTo(by.Dim(0)), initial, false}
}

func (panel) Batch() []int             { return nil }
func (d panel) Event() []int           { return []int{d.by.Dim(0)} }
func (panel) Support() dist.Constraint { return dist.RealVector }
func (d panel) By() model.Groups       { return d.by }

// scan visits the rows in order, carrying each group's lagged values in kept, [groups, lags]. Each row pushes next(its
// group's lags, its x). scan returns the final lags, the lags that each row found and the value that it pushed.
func (d panel) scan(kept, x tensor.Value, next func(found, x tensor.Value) tensor.Value) (end, found, added tensor.Value) {
	type row struct{ Group, X tensor.Value }
	type result struct{ Found, Added tensor.Value }
	lags := kept.Dim(1)
	end, out := tensor.Scan(kept, row{d.by.Value, x}, func(kept tensor.Value, r row) (tensor.Value, result) {
		found := kept.At(r.Group)
		added := next(found, r.X)
		latest := tensor.Concat(0, added.Reshape(1), found).Slice(0, 0, lags)
		return kept.Scatter(0, r.Group.Reshape(1), latest.Reshape(1, lags)), result{found, added}
	})
	return end, out.Found, out.Added
}

func pushInput(_, x tensor.Value) tensor.Value { return x }

func (d panel) LogProb(x tensor.Value) tensor.Value { return d.StepLogProb(x).Sum() }

// StepLogProb scans the indices of the residuals instead of their values. That depends only on the data, so it runs once.
func (d panel) StepLogProb(x tensor.Value) tensor.Value {
	rows, n := d.by.Dim(0), d.initial.Size()
	places := tensor.In(x, tensor.Iota(tensor.I32, 0, rows+n))
	_, before, _ := d.scan(places.Slice(0, rows, rows+n).Reshape(d.initial.Shape()...), places.Slice(0, 0, rows), pushInput)
	errors := x.Sub(d.mean)
	expected := tensor.Concat(0, errors, d.initial.Reshape(n)).At(before).Dot(d.coefficients)
	return dist.Normal(expected, d.sd).LogProb(errors)
}

func (d panel) Sample(k rng.Key, sample ...int) tensor.Value {
	if len(sample) > 0 {
		tensor.Fail("regress.Panel", "draws of shape %v: all rows are drawn once", sample)
	}
	return d.path(k.Normal(d.by.Dim(0)).Mul(d.sd))
}

func (d panel) Mean() tensor.Value {
	if !d.continued {
		return d.mean
	}
	return d.path(tensor.ZerosLike(d.mean))
}

// path returns the series that result from the given innovations.
func (d panel) path(noise tensor.Value) tensor.Value {
	_, _, errors := d.scan(d.initial, noise, func(found, noise tensor.Value) tensor.Value { return found.Dot(d.coefficients).Add(noise) })
	return errors.Add(d.mean)
}

// Given continues each group from its last residuals in x, unless one of its new rows is not later than those. New
// groups are numbered after the old ones.
func (d panel) Given(old dist.Distribution, x tensor.Value) dist.Distribution {
	was := old.(panel)
	zeros := tensor.In(x, tensor.Full(0.0, d.by.Len()))
	last, _, _ := was.scan(d.initial, x.Sub(was.mean), pushInput)
	until := zeros.Scatter(0, was.by.Value, was.time)
	overlaps := zeros.ScatterAdd(0, d.by.Value, d.time.Le(until.At(d.by.Value)).Float()).Gt(0.0)
	d.initial, d.continued = tensor.Select(overlaps.ExpandDims(-1), 0.0, last), true
	return d
}
