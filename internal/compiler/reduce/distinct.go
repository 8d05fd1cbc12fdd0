package reduce

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// distinctRows evaluates addends once per distinct row of the data, weighted by frequency.
type distinctRows struct {
	data    []tensor.Value
	of      []addend
	groups  groups
	weights []emitter // by addend
	skips   []bool    // by addend: whether some weights are zero
}

// distinctRowsOf deduplicates the rows of addends. Addends that read the same data are handled together; handling the
// others separately gives each fewer distinct rows. left holds the addends for which more than half of the rows are
// distinct, or that mix rows.
func (w *rewriter) distinctRowsOf(r *rowwise, all []addend) (out []*distinctRows, left []addend) {
	for _, a := range all {
		if !r.groupingOf(a.rest).rowwise {
			left = append(left, a)
			continue
		}
		data := union(r.indices(a.factor), r.inputsOf(a.rest).data...)
		same := func(k *distinctRows) bool {
			return len(k.data) == len(data) && len(union(k.data, data...)) == len(data)
		}
		if i := slices.IndexFunc(out, same); i >= 0 {
			out[i].of = append(out[i].of, a)
		} else {
			out = append(out, &distinctRows{data: data, of: []addend{a}})
		}
	}
	out = slices.DeleteFunc(out, func(k *distinctRows) bool {
		many := !k.count(r)
		if many {
			left = append(left, k.of...)
		}
		return many
	})
	return out, left
}

// count finds the distinct rows. It returns false if they are more than half of all rows.
func (k *distinctRows) count(r *rowwise) bool {
	data := make([][]uint64, len(k.data))
	for i, v := range k.data {
		if p := r.longBasis(v); p != nil { // its covariate tells the rows apart
			v = p.x
		}
		data[i] = r.array(v).Bits
	}
	if mostlyDistinct(r.rows, data) {
		return false
	}
	k.groups = groups{count: 1, data: map[tensor.Value]emitter{}}
	for _, bits := range data {
		each := len(bits) / r.rows
		for at := range each {
			if !k.groups.refine(r.rows, func(i int) uint64 { return bits[i*each+at] }, r.rows/2) {
				return false
			}
		}
	}
	return true
}

// expectedCollisions is the number of equal pairs that mostlyDistinct expects to sample if half of the rows are
// distinct. The probability of finding none is then exp(-expectedCollisions).
const expectedCollisions = 40

// mostlyDistinct reports whether a random sample of rows has no duplicates (a birthday test). It avoids a full
// comparison, which would dominate the startup time.
func mostlyDistinct(rows int, data [][]uint64) bool {
	some := int(math.Sqrt(2 * expectedCollisions * float64(rows)))
	if some >= rows/4 {
		return false
	}
	seen := make(map[uint64]int, some)
	for n := range some {
		i := int(mix(uint64(n+1)) % uint64(rows))
		key := uint64(0)
		for _, bits := range data {
			each := len(bits) / rows
			for _, b := range bits[i*each : (i+1)*each] {
				key = mix(key ^ b)
			}
		}
		if was, ok := seen[key]; ok && was != i {
			return false
		}
		seen[key] = i
	}
	return true
}

// mix is a step of SplitMix64 (Steele, Lea & Flood 2014).
func mix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// store adds the distinct rows and their weights to the new program's data.
func (k *distinctRows) store(w *rewriter, r *rowwise) {
	first := k.groups.first()
	for _, v := range k.data {
		if p := r.longBasis(v); p != nil {
			k.groups.data[v] = w.add(p.basisAt(rowsOf(r.array(p.x), r.rows, first), v.DType()))
			continue
		}
		k.groups.data[v] = w.add(rowsOf(r.array(v), r.rows, first))
	}
	for _, a := range k.of {
		sums, x := make([]compensatedSum, k.groups.count), make([]float64, k.groups.count)
		for i := range r.rows {
			sums[k.groups.groupOf(i)].addProduct(a.factor.coef.at(i), a.factor.by)
		}
		for i, s := range sums {
			x[i] = s.value()
		}
		k.weights, k.skips = append(k.weights, w.array(x, len(x))), append(k.skips, slices.Contains(x, 0))
	}
}

// rowsOf returns the listed rows of an array.
func rowsOf(a *tensor.Array, rows int, which []int32) *tensor.Array {
	each := len(a.Bits) / rows
	out := &tensor.Array{DType: a.DType, Shape: append([]int{len(which)}, a.Shape[1:]...)}
	for _, i := range which {
		out.Bits = append(out.Bits, a.Bits[int(i)*each:int(i+1)*each]...)
	}
	return out
}

func (k *distinctRows) emit(r *rowwise, e *emission) tensor.Value {
	var sum tensor.Value
	p := k.groups.picked(r, e)
	for i, a := range k.of {
		if k.weights[i] == nil {
			continue
		}
		v, weights := p.leaf(leaf{v: a.rest, at: a.at}), k.weights[i](e)
		if k.skips[i] {
			v = tensor.Select(weights.Ne(0.0), v, 0.0) // v may be NaN
		}
		if f := p.product(term{by: 1, of: a.factor.of}); f.IsValid() {
			v = v.Mul(f)
		}
		sum = plus(sum, v.Mul(weights).Sum())
	}
	return sum
}

// costly reports whether a row of v needs a function such as exp, which costs tens of additions.
func (r *rowwise) costly(v tensor.Value) bool {
	c, ok := r.costs[v]
	if ok {
		return c
	}
	n := v.Node()
	if !r.isFixed(v) && !r.groupingOf(v).grouped {
		c = isCostly(n.Op)
		by, _ := byRow(n)
		for i, in := range n.In {
			c = c || by[i] && r.costly(in)
		}
	}
	r.costs[v] = c
	return c
}

// without rebuilds v, a Value of the old program, with the addends in taken replaced by zeros.
func (r *rowwise) without(e *emission, v tensor.Value, taken []tensor.Value) tensor.Value {
	if slices.Contains(taken, v) {
		return tensor.In(e.shared[v], tensor.ZerosLike(e.shared[v]))
	}
	operands := r.within[v]
	if len(operands) == 0 {
		return e.shared[v]
	}
	n := v.Node()
	in := make([]tensor.Value, len(n.In))
	for i, x := range n.In {
		if in[i] = e.shared[x]; slices.Contains(operands, i) {
			in[i] = r.without(e, x, taken)
		}
	}
	return tensor.Emit(n.Op, n.Attr, in...)
}
