package regress

import (
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// arma is the joint distribution of the rows of series with ARMA residuals. As in brms, residuals r are the moving
// average of an autoregressive state e, which starts at 0: r[t] = e[t] + Σ ma[i]·e[t-i] and e[t] = Σ ar[i]·e[t-i] +
// noise[t].
type arma struct {
	group, time, mean, sd tensor.Value // of each row
	ar, ma                tensor.Value // padded with zeros to the same number of lags
	initial               tensor.Value // [groups, lags]: the states before a group's first row, latest first
	continued             bool         // initial need not be 0
	by                    model.Groups // zero for a single series
}

// ARMA returns the distribution of a series whose residuals follow an ARMA(p, q) process that starts at 0: brms's ma()
// and arma(). ar and ma are vectors of coefficients, and sd is that of the innovations. The rows must be in time order.
// If all new rows are later than the fitted ones, predictions continue the series.
func ARMA(time, mean, ar, ma, sd tensor.Value) dist.Distribution {
	return newARMA(arma{group: tensor.ZerosLike(time).Convert(tensor.I32), time: time, mean: mean, sd: sd, ar: ar, ma: ma}, 1)
}

// PanelARMA is ARMA with one series per group. Groups may be interleaved.
func PanelARMA(by model.Groups, time, mean, ar, ma, sd tensor.Value) dist.Distribution {
	return newARMA(arma{by: by, group: by.Value, time: time, mean: mean, sd: sd, ar: ar, ma: ma}, by.Len())
}

func newARMA(d arma, groups int) arma {
	rows, lags := d.time.Dim(0), max(d.ar.Dim(0), d.ma.Dim(0))
	padded := func(x tensor.Value) tensor.Value {
		return tensor.In(d.time, x).Pad(0.0, []int{0}, []int{lags - x.Dim(0)})
	}
	d.mean, d.sd, d.ar, d.ma = d.mean.BroadcastTo(rows), d.sd.BroadcastTo(rows), padded(d.ar), padded(d.ma)
	d.initial = tensor.In(d.time, tensor.Full(0.0, groups, lags))
	return d
}

func (arma) Batch() []int             { return nil }
func (d arma) Event() []int           { return []int{d.time.Dim(0)} }
func (arma) Support() dist.Constraint { return dist.RealVector }
func (d arma) By() model.Groups       { return d.by }

// sorted returns each row's index after a stable counting sort by group, and its index within its group. They depend
// only on the data, so they are computed once.
func (d arma) sorted() (place, within tensor.Value) {
	none := tensor.In(d.time, tensor.Full(0.0, d.initial.Dim(0))).Convert(tensor.I32)
	sizes, within := tensor.Scan(none, d.group, func(sizes, g tensor.Value) (tensor.Value, tensor.Value) {
		n := sizes.At(g)
		return sizes.Scatter(0, g.Reshape(1), n.Add(1).Reshape(1)), n
	})
	return sizes.Cumsum(0).Sub(sizes).At(d.group).Add(within), within
}

// filter runs the recursion state[t] = x[t] + Σ weights[i]·state[t-i] in each group. It returns the states, and the
// lagged states that each row found, [rows, lags]. Sorting by group keeps the loop's carry, which the gradient stores
// for each row, independent of the number of groups.
func (d arma) filter(x, weights tensor.Value) (states, found tensor.Value) {
	type row struct{ X, First, Initial tensor.Value }
	place, within := d.sorted()
	rows := tensor.In(d.time, tensor.Iota(tensor.I32, 0, d.time.Dim(0)))
	order, lags := rows.Scatter(0, place, rows), weights.Dim(0)
	in := row{x.At(order), within.At(order).Eq(0), d.initial.At(d.group.At(order))}
	_, found = tensor.Scan(tensor.ZerosLike(weights), in, func(kept tensor.Value, r row) (tensor.Value, tensor.Value) {
		kept = tensor.Select(r.First, r.Initial, kept)
		return tensor.Concat(0, kept.Dot(weights).Add(r.X).Reshape(1), kept).Slice(0, 0, lags), kept
	})
	found = found.At(place)
	return found.Dot(weights).Add(x), found
}

func (d arma) LogProb(x tensor.Value) tensor.Value { return d.StepLogProb(x).Sum() }

func (d arma) StepLogProb(x tensor.Value) tensor.Value {
	states, found := d.filter(x.Sub(d.mean), d.ma.Neg())
	return dist.Normal(found.Dot(d.ar), d.sd).LogProb(states)
}

func (d arma) Sample(k rng.Key, sample ...int) tensor.Value {
	if len(sample) > 0 {
		tensor.Fail("regress.ARMA", "draws of shape %v: all rows are drawn once", sample)
	}
	return d.path(k.Normal(d.time.Dim(0)).Mul(d.sd))
}

func (d arma) Mean() tensor.Value {
	if !d.continued {
		return d.mean
	}
	return d.path(tensor.ZerosLike(d.time))
}

// path returns the series that result from the given innovations.
func (d arma) path(noise tensor.Value) tensor.Value {
	states, found := d.filter(noise, d.ar)
	return found.Dot(d.ma).Add(states).Add(d.mean)
}

// Given continues each group from its last states in x, unless one of its new rows is not later than those. New groups
// are numbered after the old ones.
func (d arma) Given(old dist.Distribution, x tensor.Value) dist.Distribution {
	was := old.(arma)
	states, found := was.filter(x.Sub(was.mean), was.ma.Neg())
	after := tensor.Concat(1, states.ExpandDims(1), found).Slice(1, 0, d.initial.Dim(1))
	zeros := tensor.In(x, tensor.Full(0.0, d.initial.Dim(0)))
	until := zeros.Scatter(0, was.group, was.time)
	overlaps := zeros.ScatterAdd(0, d.group, d.time.Le(until.At(d.group)).Float()).Gt(0.0)
	d.initial = tensor.Select(overlaps.ExpandDims(-1), 0.0, d.initial.Scatter(0, was.group, after))
	d.continued = true
	return d
}
