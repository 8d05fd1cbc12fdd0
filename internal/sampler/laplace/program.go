package laplace

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/sampler/sparse"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/grad"
)

// This file traces the maps of globalmap.go and localmap.go, and their gradients, for the chains.

// tracer builds a Map. Arrays that grow with the model become data columns, so that programs stay small.
type tracer struct {
	*pilot
	coordinates *tensor.Func
	columns     []dataset.Column
	features    []feature // those in use, sorted by shape
	renumbered  []int     // the index in features of each of the local map's
	entries     int       // of N, after pruning
	levels      []int     // from sparse.Schedule
}

// trace returns the pilot's map as programs. states are the chains' starting points.
func (c *pilot) trace(run *bundle.Reduced, coordinates *tensor.Func, states [][]float64) (*Map, error) {
	t := &tracer{pilot: c, coordinates: coordinates}
	if c.standard != nil {
		t.coordinates, t.columns = c.standard.coordinates, slices.Clone(c.standard.columns)
	}
	t.selectFeatures()
	t.addColumns(states)
	return newMap(run, t.columns, t.forward, t.pullback)
}

func (t *tracer) parts() map[string]expansions {
	return map[string]expansions{"mean": t.local.mean, "log_sd": t.local.logSD, "lower": t.local.lower}
}

var partNames = []string{"mean", "log_sd", "lower"}

func (t *tracer) selectFeatures() {
	used := make([]bool, len(t.local.features))
	for _, parts := range t.parts() {
		for _, part := range parts {
			for _, term := range part.terms {
				used[term[0]], used[term[1]], used[term[2]] = true, true, true
			}
		}
	}
	t.features, t.renumbered = []feature{{}}, make([]int, len(used))
	for s := linear; s <= sech; s++ {
		for i, f := range t.local.features {
			if used[i] && f.shape == s {
				t.features, t.renumbered[i] = append(t.features, f), len(t.features)
			}
		}
	}
}

func (t *tracer) addColumns(states [][]float64) {
	add := func(name string, a *tensor.Array) {
		t.columns = append(t.columns, dataset.ColumnOf(columnPrefix+name, a))
	}
	add(startsColumn, matrix(states))
	if len(t.z) == 0 {
		return
	}
	kept := t.local.keptEntries()
	order, levels := sparse.Schedule(len(t.z), permuted(t.layout.Row, kept), permuted(t.layout.Col, kept))
	order, t.levels, t.entries = permuted(kept, order), levels, len(kept)
	for _, name := range partNames {
		for i, part := range t.parts()[name] {
			rows := slices.Clone(part.coefficients)
			if name == "lower" {
				for j := range rows {
					rows[j] = permuted(rows[j], order)
				}
			}
			if len(rows) > 0 && len(rows[0]) > 0 {
				add(fmt.Sprint(name, i), matrix(rows))
			}
		}
	}
	if len(order) > 0 {
		add("row", integers(permuted(t.layout.Row, order)))
		add("col", integers(permuted(t.layout.Col, order)))
	}
	if len(t.local.directions) > 0 {
		add("directions", matrix(t.local.directions))
	}
	back := make([]int32, len(t.order))
	for i, at := range t.order {
		back[at] = int32(i)
	}
	add("order", integers(t.order))
	add("back", integers(back))
}

func permuted[T any](x []T, order []int32) []T {
	out := make([]T, len(order))
	for i, k := range order {
		out[i] = x[k]
	}
	return out
}

func matrix(rows [][]float64) *tensor.Array {
	return tensor.ArrayOf(tensor.F64, []int{len(rows), len(rows[0])}, slices.Concat(rows...))
}

func vector(x []float64) *tensor.Array { return tensor.ArrayOf(tensor.F64, []int{len(x)}, x) }

func integers[T int | int32](x []T) *tensor.Array {
	values := make([]float64, len(x))
	for i, v := range x {
		values[i] = float64(v)
	}
	return tensor.ArrayOf(tensor.I32, []int{len(x)}, values)
}

func column(env bundle.Env, name string) tensor.Value { return env.Data[columnPrefix+name] }

// forward is Map.forward. It saves v, sd, y, w and N for pullback.
func (t *tracer) forward(env bundle.Env, args []tensor.Value) []tensor.Value {
	q, k := args[0], len(t.transformed)
	v, logDet := t.globalMap(q)
	var saved []tensor.Value
	if len(t.z) > 0 {
		features := t.featureValues(v)
		logSD := t.expand(env, "log_sd", features)
		sd := logSD.Exp()
		y := traceStretch(env, t.local.stretches, q.Slice(0, k, q.Dim(0))).Mul(sd)
		w := y
		saved = []tensor.Value{sd, y}
		if t.entries > 0 {
			lower := t.expand(env, "lower", features)
			w = sparse.Substitute(y, lower, column(env, "col"), column(env, "row"), t.levels, true)
			saved = append(saved, w, lower)
		}
		v, logDet = join(v, t.expand(env, "mean", features).Add(w)), logDet.Add(logSD.Sum())
		if !slices.IsSorted(t.order) {
			v = v.Take(column(env, "back"), 0)
		}
	}
	position := v
	if t.coordinates != nil {
		changed := env.Apply(t.coordinates, v)
		position, logDet = changed[0], logDet.Add(changed[1])
	}
	return append([]tensor.Value{position, logDet, v}, saved...)
}

// pullback is Map.pullback.
func (t *tracer) pullback(env bundle.Env, args []tensor.Value) []tensor.Value {
	q, gradient, v, k := args[0], args[1], args[2], len(t.transformed)
	if t.coordinates != nil {
		gradient = pullCoordinates(env, t.coordinates, v, gradient)
	}
	if !slices.IsSorted(t.order) {
		gradient = gradient.Take(column(env, "order"), 0)
	}
	toVectors := map[string]tensor.Value{}
	toZ := q.Slice(0, k, q.Dim(0))
	if len(t.z) > 0 {
		a := gradient.Slice(0, k, q.Dim(0))
		toVectors["mean"] = a
		if t.entries > 0 {
			row, col := column(env, "row"), column(env, "col")
			a = sparse.Substitute(a, args[6], row, col, t.levels, false)
			toVectors["lower"] = args[5].Take(row, 0).Mul(a.Take(col, 0)).Neg()
		}
		toVectors["log_sd"], toZ = a.Mul(args[4]).Add(1.0), traceStretch(env, t.local.stretches, a.Mul(args[3]))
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
	return []tensor.Value{join(toU, toZ)}
}

// join concatenates vectors, which may be empty.
func join(parts ...tensor.Value) tensor.Value {
	var kept []any
	for _, p := range parts {
		if p.Size() > 0 {
			kept = append(kept, p)
		}
	}
	return tensor.Concat(0, kept...)
}

// globalMap is globalMap.at for the first elements of q.
func (t *tracer) globalMap(q tensor.Value) (theta, logDet tensor.Value) {
	m, k, wide := t.global, len(t.transformed), len(t.global.paths)
	u, logDet := q.Slice(0, 0, k), tensor.In(q, 0.0)
	if k == 0 {
		return u, logDet
	}
	u, theta = u.Mul(vector(m.gain)).Add(vector(m.shift)), tensor.In(q, vector(m.centre))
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
		theta, logDet = theta.Add(integrals.Reshape(wide*knots).MatMul(matrix(slopes))), values.Mul(matrix(rises)).Sum(1).Log().Sum()
		if wide < k {
			logScale := values.Reshape(wide * knots).MatMul(matrix(logScales))
			narrow, logDet = narrow.Mul(logScale.Exp()), logDet.Add(logScale.Sum())
		}
	}
	if wide < k {
		theta = theta.Add(narrow.MatMul(matrix(m.root)))
	}
	return theta, logDet
}

// hats is hat for each element of u and each knot.
func hats(u tensor.Value) (values, integrals tensor.Value) {
	var positions, atZero []float64
	for j := range knots {
		positions, atZero = append(positions, float64(j-lastKnot)), append(atZero, hatArea(clamp(float64(lastKnot-j), -1, 1)))
	}
	u = u.ExpandDims(1)
	inside := u.Clamp(-float64(lastKnot), float64(lastKnot))
	x := inside.Sub(vector(positions)).Clamp(-1.0, 1.0)
	values = tensor.Sub(1.0, x.Abs())
	return values, x.Sub(x.Mul(x.Abs()).Mul(0.5)).Sub(vector(atZero)).Add(u.Sub(inside).Mul(values))
}

// featureValues is featureValues for the features in use.
func (t *tracer) featureValues(theta tensor.Value) tensor.Value {
	parts := []tensor.Value{tensor.In(theta, vector([]float64{1}))}
	for s := linear; s <= sech; s++ {
		var axes []int
		var centres, slopes []float64
		for _, f := range t.features {
			if f.shape == s {
				axes, centres, slopes = append(axes, f.axis), append(centres, f.centre), append(slopes, f.slope)
			}
		}
		if len(axes) == 0 {
			continue
		}
		x := theta.Take(integers(axes), 0).Sub(vector(centres)).Mul(vector(slopes))
		switch s {
		case exponential:
			x = x.Exp()
		case logistic:
			x = x.Sigmoid()
		case softplus:
			x = x.Softplus()
		case sech:
			e := x.Abs().Neg().Exp()
			x = e.Mul(2.0).Div(e.Square().Add(1.0))
		}
		parts = append(parts, x)
	}
	return join(parts...)
}

// terms returns the values of a part's terms.
func (t *tracer) terms(part expansion, features tensor.Value) tensor.Value {
	product := tensor.In(features, 1.0)
	for k := range len(term{}) {
		var factors []int
		for _, term := range part.terms {
			factors = append(factors, t.renumbered[term[k]])
		}
		product = product.Mul(features.Take(integers(factors), 0))
	}
	return product
}

// expand is expansions.at.
func (t *tracer) expand(env bundle.Env, name string, features tensor.Value) tensor.Value {
	var parts []tensor.Value
	for i, part := range t.parts()[name] {
		if len(part.terms) == 0 {
			parts = append(parts, tensor.In(features, tensor.Zeros(tensor.F64, part.size)))
		} else {
			parts = append(parts, t.terms(part, features).MatMul(column(env, fmt.Sprint(name, i))))
		}
	}
	return join(parts...)
}

// contract returns the product of expand's result with a vector, in the order that is cheapest to differentiate.
func (t *tracer) contract(env bundle.Env, name string, features, with tensor.Value) tensor.Value {
	total, from := tensor.In(features, 0.0), 0
	for i, part := range t.parts()[name] {
		if len(part.terms) > 0 {
			coefficients := column(env, fmt.Sprint(name, i))
			products := coefficients.MatMul(with.Slice(0, from, from+coefficients.Dim(1)))
			total = total.Add(t.terms(part, features).Mul(products).Sum())
		}
		from += part.size
	}
	return total
}

// traceStretch is the stretch of a localMap or an affineMap, whose directions are a column.
func traceStretch(env bundle.Env, stretches []float64, z tensor.Value) tensor.Value {
	if len(stretches) == 0 {
		return z
	}
	directions := column(env, "directions")
	return z.Add(directions.MatMul(z).Mul(vector(stretches)).MatMul(directions))
}
