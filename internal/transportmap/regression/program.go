package regression

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/numeric/sparse"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file traces a globalMap and a marginal.LocalMap, and their gradients, for the chains.

// tracer builds a transportmap.Map. Arrays that grow with the model become data columns, so that programs stay small.
type tracer struct {
	*fitter
	coordinates *tensor.Func
	columns     []dataset.Column
	features    []marginal.Feature // those in use, sorted by shape
	renumbered  []int              // the index in features of each of the local map's
	entries     int                // of N, after pruning
	levels      []int              // from sparse.Schedule
}

// trace returns the map as programs. states are the chains' starting points.
func (c *fitter) trace(run *bundle.Reduced, coordinates *tensor.Func, states [][]float64) (*transportmap.Map, error) {
	t := &tracer{fitter: c, coordinates: coordinates}
	if c.Standard != nil {
		t.coordinates, t.columns = c.Standard.Coordinates, slices.Clone(c.Standard.Columns)
	}
	t.selectFeatures()
	t.addColumns(states)
	return transportmap.New(run, t.columns, t.forward, t.pullback)
}

func (t *tracer) parts() map[string]marginal.Expansions {
	return map[string]marginal.Expansions{"mean": t.local.Mean, "log_sd": t.local.LogSD, "lower": t.local.Lower}
}

var partNames = []string{"mean", "log_sd", "lower"}

func (t *tracer) selectFeatures() {
	used := make([]bool, len(t.local.Features))
	for _, parts := range t.parts() {
		for _, part := range parts {
			for _, term := range part.Terms {
				used[term[0]], used[term[1]], used[term[2]] = true, true, true
			}
		}
	}
	t.features, t.renumbered = []marginal.Feature{{}}, make([]int, len(used))
	for s := marginal.Linear; s <= marginal.Sech; s++ {
		for i, f := range t.local.Features {
			if used[i] && f.Shape == s {
				t.features, t.renumbered[i] = append(t.features, f), len(t.features)
			}
		}
	}
}

func (t *tracer) addColumns(states [][]float64) {
	add := func(name string, a *tensor.Array) {
		t.columns = append(t.columns, dataset.ColumnOf(transportmap.ColumnPrefix+name, a))
	}
	add(transportmap.StartsColumn, vec.Matrix(states))
	if len(t.Z) == 0 {
		return
	}
	kept := keptEntries(t.local)
	order, levels := sparse.Schedule(len(t.Z), vec.Permuted(t.Layout.Row, kept), vec.Permuted(t.Layout.Col, kept))
	order, t.levels, t.entries = vec.Permuted(kept, order), levels, len(kept)
	for _, name := range partNames {
		for i, part := range t.parts()[name] {
			rows := slices.Clone(part.Coefficients)
			if name == "lower" {
				for j := range rows {
					rows[j] = vec.Permuted(rows[j], order)
				}
			}
			if len(rows) > 0 && len(rows[0]) > 0 {
				add(fmt.Sprint(name, i), vec.Matrix(rows))
			}
		}
	}
	if len(order) > 0 {
		add("row", vec.Integers(vec.Permuted(t.Layout.Row, order)))
		add("col", vec.Integers(vec.Permuted(t.Layout.Col, order)))
	}
	if len(t.local.Directions) > 0 {
		add("directions", vec.Matrix(t.local.Directions))
	}
	back := make([]int32, len(t.Order))
	for i, at := range t.Order {
		back[at] = int32(i)
	}
	add("order", vec.Integers(t.Order))
	add("back", vec.Integers(back))
}

// forward traces the map's forward program. It saves v, sd, y, w and N for pullback.
func (t *tracer) forward(env bundle.Env, args []tensor.Value) []tensor.Value {
	q, k := args[0], len(t.Transformed)
	v, logDet := t.globalMap(q)
	var saved []tensor.Value
	if len(t.Z) > 0 {
		features := t.featureValues(v)
		logSD := t.expand(env, "log_sd", features)
		sd := logSD.Exp()
		y := transportmap.TraceStretch(env, t.local.Stretches, q.Slice(0, k, q.Dim(0))).Mul(sd)
		w := y
		saved = []tensor.Value{sd, y}
		if t.entries > 0 {
			lower := t.expand(env, "lower", features)
			w = sparse.Substitute(y, lower, transportmap.Column(env, "col"), transportmap.Column(env, "row"), t.levels, true)
			saved = append(saved, w, lower)
		}
		v, logDet = transportmap.Join(v, t.expand(env, "mean", features).Add(w)), logDet.Add(logSD.Sum())
		if !slices.IsSorted(t.Order) {
			v = v.Take(transportmap.Column(env, "back"), 0)
		}
	}
	position := v
	if t.coordinates != nil {
		changed := env.Apply(t.coordinates, v)
		position, logDet = changed[0], logDet.Add(changed[1])
	}
	return append([]tensor.Value{position, logDet, v}, saved...)
}

// pullback traces the map's program for the gradient.
func (t *tracer) pullback(env bundle.Env, args []tensor.Value) []tensor.Value {
	q, gradient, v, k := args[0], args[1], args[2], len(t.Transformed)
	if t.coordinates != nil {
		gradient = marginal.PullCoordinates(env, t.coordinates, v, gradient)
	}
	if !slices.IsSorted(t.Order) {
		gradient = gradient.Take(transportmap.Column(env, "order"), 0)
	}
	toVectors := map[string]tensor.Value{}
	toZ := q.Slice(0, k, q.Dim(0))
	if len(t.Z) > 0 {
		a := gradient.Slice(0, k, q.Dim(0))
		toVectors["mean"] = a
		if t.entries > 0 {
			row, col := transportmap.Column(env, "row"), transportmap.Column(env, "col")
			a = sparse.Substitute(a, args[6], row, col, t.levels, false)
			toVectors["lower"] = args[5].Take(row, 0).Mul(a.Take(col, 0)).Neg()
		}
		toVectors["log_sd"], toZ = a.Mul(args[4]).Add(1.0), transportmap.TraceStretch(env, t.local.Stretches, a.Mul(args[3]))
	}
	if k == 0 {
		return []tensor.Value{toZ}
	}
	_, toU := grad.Of(func(u tensor.Value) tensor.Value {
		theta, total := t.globalMap(u)
		total = total.Add(theta.Mul(gradient.Slice(0, 0, k)).Sum())
		for _, name := range partNames {
			if to, ok := toVectors[name]; ok {
				total = total.Add(t.contract(env, name, t.featureValues(theta), to))
			}
		}
		return total
	}, q.Slice(0, 0, k))
	return []tensor.Value{transportmap.Join(toU, toZ)}
}

// globalMap is globalMap.at for the first elements of q.
func (t *tracer) globalMap(q tensor.Value) (theta, logDet tensor.Value) {
	m, k, wide := t.global, len(t.Transformed), len(t.global.paths)
	u, logDet := q.Slice(0, 0, k), tensor.In(q, 0.0)
	if k == 0 {
		return u, logDet
	}
	u, theta = u.Mul(vec.Vector(m.gain)).Add(vec.Vector(m.shift)), tensor.In(q, vec.Vector(m.centre))
	narrow := u.Slice(0, wide, k)
	if wide > 0 {
		var slopes, logScales, rises [][]float64
		for _, p := range m.paths {
			slopes, logScales, rises = append(slopes, p.slopes[:]...), append(logScales, p.logScales[:]...), append(rises, nil)
			for _, s := range p.slopes {
				rises[len(rises)-1] = append(rises[len(rises)-1], s[p.axis])
			}
		}
		values, integrals := hats(u.Slice(0, 0, wide))
		theta, logDet = theta.Add(integrals.Reshape(wide*knots).MatMul(vec.Matrix(slopes))), values.Mul(vec.Matrix(rises)).Sum(1).Log().Sum()
		if wide < k {
			logScale := values.Reshape(wide * knots).MatMul(vec.Matrix(logScales))
			narrow, logDet = narrow.Mul(logScale.Exp()), logDet.Add(logScale.Sum())
		}
	}
	if wide < k {
		theta = theta.Add(narrow.MatMul(vec.Matrix(m.root)))
	}
	return theta, logDet
}

// hats is hat for each element of u and each knot.
func hats(u tensor.Value) (values, integrals tensor.Value) {
	var positions, atZero []float64
	for j := range knots {
		positions, atZero = append(positions, float64(j-lastKnot)), append(atZero, hatArea(vec.Clamp(float64(lastKnot-j), -1, 1)))
	}
	u = u.ExpandDims(1)
	inside := u.Clamp(-float64(lastKnot), float64(lastKnot))
	x := inside.Sub(vec.Vector(positions)).Clamp(-1.0, 1.0)
	values = tensor.Sub(1.0, x.Abs())
	return values, x.Sub(x.Mul(x.Abs()).Mul(0.5)).Sub(vec.Vector(atZero)).Add(u.Sub(inside).Mul(values))
}

// featureValues is marginal.FeatureValues for the features in use.
func (t *tracer) featureValues(theta tensor.Value) tensor.Value {
	parts := []tensor.Value{tensor.In(theta, vec.Vector([]float64{1}))}
	for s := marginal.Linear; s <= marginal.Sech; s++ {
		var axes []int
		var centres, slopes []float64
		for _, f := range t.features {
			if f.Shape == s {
				axes, centres, slopes = append(axes, f.Axis), append(centres, f.Centre), append(slopes, f.Slope)
			}
		}
		if len(axes) == 0 {
			continue
		}
		x := theta.Take(vec.Integers(axes), 0).Sub(vec.Vector(centres)).Mul(vec.Vector(slopes))
		switch s {
		case marginal.Exponential:
			x = x.Exp()
		case marginal.Logistic:
			x = x.Sigmoid()
		case marginal.Softplus:
			x = x.Softplus()
		case marginal.Sech:
			e := x.Abs().Neg().Exp()
			x = e.Mul(2.0).Div(e.Square().Add(1.0))
		}
		parts = append(parts, x)
	}
	return transportmap.Join(parts...)
}

// terms returns the values of a part's terms.
func (t *tracer) terms(part marginal.Expansion, features tensor.Value) tensor.Value {
	product := tensor.In(features, 1.0)
	for k := range len(marginal.Term{}) {
		var factors []int
		for _, term := range part.Terms {
			factors = append(factors, t.renumbered[term[k]])
		}
		product = product.Mul(features.Take(vec.Integers(factors), 0))
	}
	return product
}

// expand traces the value of marginal.Expansions.
func (t *tracer) expand(env bundle.Env, name string, features tensor.Value) tensor.Value {
	var parts []tensor.Value
	for i, part := range t.parts()[name] {
		if len(part.Terms) == 0 {
			parts = append(parts, tensor.In(features, tensor.Zeros(tensor.F64, part.Size)))
		} else {
			parts = append(parts, t.terms(part, features).MatMul(transportmap.Column(env, fmt.Sprint(name, i))))
		}
	}
	return transportmap.Join(parts...)
}

// contract returns the product of expand's result with a vector, in the order that is cheapest to differentiate.
func (t *tracer) contract(env bundle.Env, name string, features, with tensor.Value) tensor.Value {
	total, from := tensor.In(features, 0.0), 0
	for i, part := range t.parts()[name] {
		if len(part.Terms) > 0 {
			coefficients := transportmap.Column(env, fmt.Sprint(name, i))
			products := coefficients.MatMul(with.Slice(0, from, from+coefficients.Dim(1)))
			total = total.Add(t.terms(part, features).Mul(products).Sum())
		}
		from += part.Size
	}
	return total
}
