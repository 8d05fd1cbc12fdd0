package reduce

import (
	"fmt"
	"maps"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Sum returns a program that sums at most height rows: (values f[P], rows i32[], shared…, columns…) → f[]. The columns
// are padded to height, and only the first rows rows count. It looks splines up, and so computes no basis for them.
func (c *Cut) Sum(height int) (*tensor.Func, error) { return c.trace("rows", height, false) }

// Each is like Sum, but returns the contribution of each row, f[height]. Its splines stay products with their bases, so that
// its only lookups are those of the model.
func (c *Cut) Each(height int) (*tensor.Func, error) { return c.trace("each_row", height, true) }

// sumParams returns the parameters of Sum.
func (c *Cut) sumParams(height int) []tensor.Param {
	in := []tensor.Param{c.cut.valuesParam(), {Name: "rows", DType: tensor.I32}}
	for i, a := range c.Shared {
		in = append(in, tensor.Param{Name: fmt.Sprint("shared:", i), DType: a.DType, Shape: a.Shape})
	}
	for i, a := range c.Columns {
		shape := append([]int{height}, a.Shape[1:]...)
		in = append(in, tensor.Param{Name: fmt.Sprint("column:", i), DType: a.DType, Shape: shape, Finite: c.isFinite(i)})
	}
	return in
}

func (c *Cut) trace(name string, height int, each bool) (*tensor.Func, error) {
	k := c.cut
	f, err := tensor.Trace(name, k.f.Float, c.sumParams(height), func(args []tensor.Value) []tensor.Value {
		return []tensor.Value{k.sum(args, height, each)}
	})
	if err != nil {
		return nil, err
	}
	f.Out[0].Name = "log_likelihood"
	return simplify.Run(f), nil
}

// rowEmission is the state of tracing Sum or Each.
type rowEmission struct {
	*cut
	height int
	each   bool       // return the rows without summing them
	env    tensor.Env // Values shared by all rows
	made   map[tensor.Value]tensor.Value
	counts tensor.Value // bool[height], the mask of rows that count; invalid if all do
}

// emission traces what all rows share, given the values, and the shared data followed by the columns.
func (c *cut) emission(values tensor.Value, data []tensor.Value, height int) *rowEmission {
	e := &rowEmission{cut: c, height: height, env: tensor.Env{}, made: map[tensor.Value]tensor.Value{}}
	position, given := c.unpack(values)
	whole := []tensor.Value{position}
	for _, p := range c.f.In[1:] { // placeholders; the parts that are used are in given
		whole = append(whole, tensor.In(values, tensor.Zeros(p.DType, p.Shape...)))
	}
	for i, v := range c.shared {
		if x := data[i]; v.Node().Op == tensor.OpParam {
			whole[v.Node().Attr.Index] = x
		} else {
			given[v.Node()] = x
		}
	}
	for i, v := range c.leaves {
		e.made[v] = data[len(c.shared)+i]
	}
	for i, p := range c.f.Body.Params {
		e.env[p] = whole[i]
	}
	c.f.ApplyWith(c.copying(e.env, given), whole...)
	return e
}

func (c *cut) sum(args []tensor.Value, height int, each bool) tensor.Value {
	e := c.emission(args[0], args[2:], height)
	e.each = each
	if each {
		return e.part(c.f.Body.Results[0])
	}
	// Masking costs as much as the rows themselves, so full shards skip it.
	return tensor.Cond(args[1].Ge(int32(height)),
		func() tensor.Value { return e.branch(tensor.Value{}) },
		func() tensor.Value { return e.branch(tensor.Iota(tensor.I32, 0, height).Lt(args[1])) })
}

// branch returns the sum over the rows selected by the mask counts, or over all rows if the mask is invalid.
func (e *rowEmission) branch(counts tensor.Value) tensor.Value {
	b := *e
	b.counts, b.made = counts, maps.Clone(e.made)
	return b.part(e.f.Body.Results[0])
}

// part returns the contribution of the sums over rows to v, which must depend on one.
func (e *rowEmission) part(v tensor.Value) tensor.Value {
	n := v.Node()
	if e.isSumOverRows(n) {
		x := e.row(n.In[0])
		if axis := e.inside[n.In[0].Node()].axis; axis > 0 {
			x = x.Reshape(append([]int{tensor.NumElements(x.Shape()[:axis])}, x.Shape()[axis:]...)...).Sum(0)
		}
		if e.each {
			return x.Reshape(e.height, x.Size()/e.height).Sum(1)
		}
		if !e.counts.IsValid() {
			return x.Sum()
		}
		ones := slices.Repeat([]int{1}, x.Rank()-1)
		return tensor.Select(e.counts.Reshape(append([]int{e.height}, ones...)...), x, 0.0).Sum()
	}
	var sum tensor.Value
	for i, x := range n.In {
		if !e.holds[x.Node()] {
			continue
		}
		y := e.part(x)
		switch {
		case n.Op == tensor.OpNeg || n.Op == tensor.OpSub && i == 1:
			y = y.Neg()
		case n.Op == tensor.OpMul:
			y = y.Mul(e.env[n.In[1-i]].Reshape())
		case n.Op == tensor.OpDiv:
			y = y.Div(e.env[n.In[1]].Reshape())
		case n.Op == tensor.OpConvert:
			y = tensor.Emit(n.Op, n.Attr, y)
		}
		sum = plus(sum, y)
	}
	return sum
}

// row returns v with height rows.
func (e *rowEmission) row(v tensor.Value) tensor.Value {
	if x, ok := e.made[v]; ok {
		return x
	}
	n := v.Node()
	if s := e.splines[n]; s != nil && !e.each && s.paysFor(e.height) {
		e.made[v] = e.lookUp(s)
		return e.made[v]
	}
	axes := e.inside[n]
	in := make([]tensor.Value, len(n.In))
	for i, x := range n.In {
		if axes.operands[i] != Shared {
			in[i] = e.row(x)
		} else {
			in[i] = e.env[x]
		}
	}
	x := tensor.Emit(n.Op, ResizedAttr(n, axes.axis, e.height), in...)
	e.made[v] = x
	return x
}

// isFinite reports whether all elements of Columns[i] are finite.
func (c *Cut) isFinite(i int) bool {
	if p := c.ColumnParam(i); c.cut.data == nil {
		return p > 0 && c.cut.f.In[p].Finite
	}
	return isFinite(c.Columns[i])
}
