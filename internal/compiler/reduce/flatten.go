package reduce

import (
	"github.com/drey-sampler/drey/pkg/tensor"
)

// withFlatSums flattens multidimensional sums to one axis wherever that allows them to be rewritten. Values that are
// broadcast along some axes become gathers, which are then treated like group indices.
func withFlatSums(f *tensor.Func, data func(param int) *tensor.Array) (*tensor.Func, error) {
	s, w := newSource(f, data), &rewriter{float: f.Float}
	deep := map[*tensor.Node]bool{}
	for _, n := range f.Body.Nodes {
		if s.isSum(n) && n.In[0].Rank() > 1 {
			if emit, _ := w.sum(s, n); emit == nil {
				deep[n] = true
			}
		}
	}
	if len(deep) == 0 {
		return f, nil
	}
	g, from, err := flattened(f, deep)
	if err != nil {
		return nil, err
	}
	s, w = newSource(g, data), &rewriter{float: f.Float}
	for _, n := range g.Body.Nodes {
		if old := from[n]; old != nil {
			if emit, _ := w.sum(s, n); emit == nil {
				delete(deep, old)
			}
		}
	}
	if len(deep) == 0 {
		return f, nil
	}
	g, _, err = flattened(f, deep)
	return g, err
}

// flattened returns f with the given sums flattened, and a map from each new sum to the original.
func flattened(f *tensor.Func, sums map[*tensor.Node]bool) (g *tensor.Func, from map[*tensor.Node]*tensor.Node, err error) {
	from = map[*tensor.Node]*tensor.Node{}
	g, err = tensor.TraceLike(f, func(args []tensor.Value) []tensor.Value {
		shared := tensor.Env{}
		rule := func(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
			for i, v := range n.In {
				shared[v] = in[i]
			}
			if !sums[n] {
				return nil, false
			}
			k := flattening{rows: n.In[0].Size(), shared: shared, made: map[tensor.Value]tensor.Value{}}
			sum := k.value(n.In[0]).Sum()
			from[sum.Node()] = n
			return []tensor.Value{sum}, true
		}
		return f.ApplyWith(rule, args...)
	})
	return g, from, err
}

// flattening rebuilds the Values of one sum with a single axis.
type flattening struct {
	rows   int
	shared tensor.Env // maps the other Values to the new program
	made   map[tensor.Value]tensor.Value
}

func (k *flattening) value(v tensor.Value) tensor.Value {
	x, ok := k.made[v]
	if !ok {
		x = k.make(v)
		k.made[v] = x
	}
	return x
}

func (k *flattening) make(v tensor.Value) tensor.Value {
	n := v.Node()
	switch {
	case n.Op.IsElementwise():
		in := make([]tensor.Value, len(n.In))
		for i, x := range n.In {
			in[i] = k.value(x)
		}
		return tensor.Emit(n.Op, n.Attr, in...)
	case n.Op == tensor.OpBroadcast && n.In[0].Size() == 1:
		return k.shared[n.In[0]].Reshape().BroadcastTo(k.rows)
	case n.Op == tensor.OpBroadcast:
		index := tensor.NewArray(tensor.I32, []int{k.rows})
		for i := range index.Bits {
			index.Bits[i] = uint64(uint32(broadcastIndex(n, i)))
		}
		return k.shared[n.In[0]].Reshape(n.In[0].Size()).Take(index, 0)
	case n.Op == tensor.OpTake && n.In[0].Rank() == 1:
		return k.shared[n.In[0]].Take(k.shared[n.In[1]].Reshape(k.rows), 0)
	}
	return k.shared[v].Reshape(k.rows)
}

// broadcastIndex returns the index in a broadcast's operand of element i of its result.
func broadcastIndex(n *tensor.Node, i int) int {
	out, in := tensor.Strides(n.Shape), tensor.Strides(n.In[0].Shape())
	from := 0
	for k, axis := range n.Attr.Axes {
		if n.In[0].Shape()[k] > 1 {
			from += i / out[axis] % n.Shape[axis] * in[k]
		}
	}
	return from
}
