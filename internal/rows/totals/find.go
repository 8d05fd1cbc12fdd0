package totals

// This file finds the totals of a program, and traces them for one shard.

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// analysis records how the nodes of a program depend on a table.
type analysis struct {
	f       *tensor.Func
	columns []dataset.Column // the table's
	rows    int
	reads   map[*tensor.Node]bool // it depends on the table
	fixed   map[*tensor.Node]bool // it depends on no other parameter, and on no loop or branch
	local   map[operand]bool      // cache of isLocal
}

// operand is a Value with the axis that indexes its rows, or reduce.Shared.
type operand struct {
	tensor.Value
	axis int
}

// total is a reduction over the rows. That of a scatter-add leaves out the array that it adds to.
type total struct {
	*analysis
	node     *tensor.Node
	operands []operand
	digest   string
}

func (d Data) analyse(f *tensor.Func) *analysis {
	a := &analysis{
		f: f, columns: Streamed(d.Columns), rows: shards.Rows(d.Table),
		reads: map[*tensor.Node]bool{}, fixed: map[*tensor.Node]bool{}, local: map[operand]bool{},
	}
	for i, p := range f.Body.Params {
		a.reads[p.Node()] = columnOf(a.columns, f.In[i]) >= 0
		a.fixed[p.Node()] = a.reads[p.Node()]
	}
	for _, n := range f.Body.Nodes {
		a.fixed[n] = !n.Op.HasRegions()
		for _, x := range n.Inputs() {
			a.reads[n] = a.reads[n] || a.reads[x.Node()]
			a.fixed[n] = a.fixed[n] && a.fixed[x.Node()]
		}
	}
	return a
}

// totals returns the totals that depend on no other.
func (a *analysis) totals() (out []total, err error) {
	for _, n := range a.f.Body.Nodes {
		for _, operands := range reductions(n) {
			if first := operands[0]; first.Dim(first.axis) != a.rows || !a.areLocal(operands) {
				continue
			}
			t := total{analysis: a, node: n, operands: operands}
			f, err := program([]total{t}, min(a.rows, shards.Size))
			if err != nil {
				return nil, err
			}
			t.digest = f.Digest()
			out = append(out, t)
			break
		}
	}
	return out, nil
}

// reductions returns the operands of n once for each axis that it reduces.
func reductions(n *tensor.Node) (out [][]operand) {
	switch n.Op {
	case tensor.OpReduceSum, tensor.OpReduceMin, tensor.OpReduceMax, tensor.OpReduceAny, tensor.OpReduceAll:
		for axis := n.Attr.Axis; axis < n.Attr.Axis2; axis++ {
			out = append(out, []operand{{n.In[0], axis}})
		}
	case tensor.OpDot:
		for i, axis := range n.Attr.Dot.ContractA {
			out = append(out, []operand{{n.In[0], axis}, {n.In[1], n.Attr.Dot.ContractB[i]}})
		}
	case tensor.OpScatterAdd:
		out = append(out, []operand{{n.In[1], 0}, {n.In[2], n.Attr.Axis}})
	}
	return out
}

// operandsOf returns the operands of x's node. ok is false if a row of x depends on other rows of them.
func operandsOf(x operand) (out []operand, ok bool) {
	n := x.Node()
	axes := slices.Repeat([]int{reduce.Shared}, len(n.In))
	if x.axis != reduce.Shared && n.Op != tensor.OpIota {
		if axes, ok = reduce.OperandAxes(n, x.axis); !ok {
			return nil, false
		}
	}
	for i, v := range n.In {
		out = append(out, operand{v, axes[i]})
	}
	return out, true
}

func (a *analysis) areLocal(operands []operand) bool {
	return !slices.ContainsFunc(operands, func(x operand) bool { return !a.isLocal(x) })
}

// isLocal reports whether a shard suffices to compute its own part of x.
func (a *analysis) isLocal(x operand) bool {
	switch n := x.Node(); {
	case !a.fixed[n]:
		return false
	case x.axis == reduce.Shared:
		return !a.reads[n]
	case n.Op == tensor.OpParam:
		return x.axis == 0
	case n.Op == tensor.OpConst: // the simplifier folds the row indices of a small table
		return a.rows <= shards.Size
	}
	if _, known := a.local[x]; !known {
		operands, ok := operandsOf(x)
		a.local[x] = ok && a.areLocal(operands)
	}
	return a.local[x]
}

// program traces some totals for a shard: (index of its first row i32[], columns…) → the shard's part of each.
func program(totals []total, height int) (*tensor.Func, error) {
	in := []tensor.Param{{Name: "first", DType: tensor.I32}}
	for _, c := range totals[0].columns {
		c.Shape = append([]int{height}, c.Shape[1:]...)
		in = append(in, c.Param())
	}
	return tensor.Trace("totals", totals[0].f.Float, in, func(args []tensor.Value) (out []tensor.Value) {
		for _, t := range totals {
			s := &shardTrace{analysis: t.analysis, args: args, height: height, made: map[operand]tensor.Value{}}
			operands := s.all(t.operands)
			if t.node.Op == tensor.OpScatterAdd {
				operands = slices.Insert(operands, 0, tensor.In(args[0], tensor.Zeros(t.node.DType, t.node.Shape...)))
			}
			out = append(out, tensor.Emit(t.node.Op, t.node.Attr, operands...))
		}
		return out
	})
}

// shardTrace copies local Values for one shard.
type shardTrace struct {
	*analysis
	args   []tensor.Value // see program
	height int
	made   map[operand]tensor.Value
}

func (s *shardTrace) all(operands []operand) (out []tensor.Value) {
	for _, x := range operands {
		if _, ok := s.made[x]; !ok {
			s.made[x] = tensor.In(s.args[0], s.copy(x))
		}
		out = append(out, s.made[x])
	}
	return out
}

func (s *shardTrace) copy(x operand) tensor.Value {
	n := x.Node()
	attr := n.Attr
	switch {
	case n.Op == tensor.OpParam:
		return s.args[1+columnOf(s.columns, s.f.In[attr.Index])]
	case n.Op == tensor.OpConst:
		return tensor.Lift(attr.Array)
	case x.axis != reduce.Shared:
		attr = reduce.ResizedAttr(n, x.axis, s.height)
	}
	operands, _ := operandsOf(x)
	v := tensor.Emit(n.Op, attr, s.all(operands)...)
	if n.Op == tensor.OpIota && attr.Axis == x.axis {
		return v.Add(s.args[0].Convert(n.DType))
	}
	return v
}
