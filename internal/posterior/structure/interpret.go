package structure

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// value is what the analysis knows about an array. If both fields are nil, the array depends only on global parameters,
// or is piecewise constant.
type value struct {
	on    dependence
	known *constant // if it depends only on the data
}

// interpreter runs a program on values and records the interactions.
type interpreter struct {
	program      *tensor.Func
	active       map[*tensor.Node]bool
	values       map[*tensor.Node]value
	captures     map[*tensor.Node][]tensor.Value
	pairwise     map[*tensor.Node][][2]dependence // the interactions that wait for their weights
	sets         *sets
	interactions interactions
	loops        int // the loops around the current instruction
	customs      int // the calls with a custom derivative around it
	steps        int // instructions so far
	allocated    int // elements of layers so far
}

func newInterpreter(f *tensor.Func, p *parameters) *interpreter {
	return &interpreter{
		program: f, active: activeNodes(f), pairwise: pairwiseTerms(f), sets: newSets(p),
		values: map[*tensor.Node]value{}, captures: map[*tensor.Node][]tensor.Value{},
	}
}

func size(v tensor.Value) int { return tensor.NumElements(v.Node().Shape) }

func (in *interpreter) of(v tensor.Value) value { return in.values[v.Node()] }

func (in *interpreter) all(vs []tensor.Value) []value {
	out := make([]value, len(vs))
	for i, v := range vs {
		out[i] = in.of(v)
	}
	return out
}

// run interprets the whole program.
func (in *interpreter) run(columns []dataset.Column) {
	body := in.program.Body
	position := in.allocate(size(body.Params[0]))
	for i := range position {
		position[i] = int32(i)
	}
	in.values[body.Params[0].Node()] = value{on: in.with(nil, position)}
	for i := range columns {
		in.values[body.Params[1+i].Node()] = value{known: &constant{column: &columns[i]}}
	}
	for _, n := range body.Nodes {
		in.instruction(n, true)
	}
	in.finish()
	in.values = nil
}

// maxSteps bounds the instructions that are interpreted, which matters for sequential loops: about a second.
const maxSteps = 1 << 22

const tooLong refusal = "the log density has a sequential loop that is too long to analyse"

// instruction interprets n. Only the results of an outermost instruction can be detached.
func (in *interpreter) instruction(n *tensor.Node, outermost bool) {
	if in.steps++; in.steps > maxSteps {
		panic(tooLong)
	}
	switch {
	case n.Op == tensor.OpGet:
	case n.Op.HasRegions():
		results := n.Results()
		for i, v := range in.control(n) {
			if outermost {
				v.on = in.labelled(v.on, results[i])
			}
			in.values[results[i].Node()] = v
		}
	default:
		in.values[n] = in.operation(n, outermost)
	}
}

func (in *interpreter) operation(n *tensor.Node, outermost bool) value {
	known, varies := true, false
	for _, x := range n.In {
		v := in.of(x)
		known, varies = known && v.known != nil, varies || len(v.on) > 0
	}
	count := tensor.NumElements(n.Shape)
	switch {
	case known:
		return value{known: in.deferred(n)}
	case !varies || !in.propagates(n) || count == 0:
		return value{}
	case n.Op == tensor.OpSelect:
		return value{on: in.choose(n, count)}
	case n.Op.IsElementwise():
		return value{on: in.elementwise(n, count)}
	}
	d := in.structural(n, count)
	if outermost && (n.Op.IsReduction() || n.Op == tensor.OpDot || n.Op == tensor.OpScatterAdd) {
		d = in.labelled(d, n.Results()[0])
	}
	if n.Op.IsReduction() && n.Op != tensor.OpReduceSum {
		in.interact(d, d, count)
	}
	return value{on: d}
}

// propagates reports whether the result of n inherits the dependence of its operands. The body of a call with a custom
// derivative may reach its result by comparisons alone, as bisection does, so there they count too. Only reductions of
// truth values, which test validity or convergence, do not.
func (in *interpreter) propagates(n *tensor.Node) bool {
	if in.customs > 0 {
		return n.DType.IsFloat() || !n.Op.IsReduction() && !isRanking(n.Op)
	}
	return in.active[n]
}

func isRanking(op tensor.Op) bool {
	return op == tensor.OpArgMin || op == tensor.OpArgMax || op == tensor.OpArgsort
}

// A short array that is broadcast to a huge one is taken to hold coefficients, to save the memory of its layer.
const (
	maxCoefficients = 4 * few
	maxRepeated     = 1 << 24
)

// structural returns the dependence of an operation that is not elementwise.
func (in *interpreter) structural(n *tensor.Node, count int) dependence {
	switch n.Op {
	case tensor.OpReshape:
		return in.of(n.In[0]).on
	case tensor.OpBroadcast:
		if x := n.In[0]; count > maxRepeated && size(x) <= maxCoefficients {
			in.sets.promote(in.whole(in.of(x).on, size(x)), count)
		}
		fallthrough
	case tensor.OpTranspose, tensor.OpSlice, tensor.OpReverse:
		return in.gather(in.of(n.In[0]).on, size(n.In[0]), count, func() []int32 { return in.positions(viewOf(n)) })
	case tensor.OpDynamicSlice, tensor.OpTake:
		return in.indexed(n, count)
	case tensor.OpConcat, tensor.OpPad:
		return in.assemble(n, count)
	case tensor.OpDynamicUpdate, tensor.OpScatter, tensor.OpScatterAdd:
		return in.update(n, count)
	case tensor.OpReduceSum, tensor.OpReduceProd, tensor.OpReduceMin, tensor.OpReduceMax:
		return in.reduce(in.of(n.In[0]).on, split(n.In[0].Node().Shape, n.Attr.Axis, n.Attr.Axis2))
	case tensor.OpCumsum:
		return in.cumulative(n, count)
	case tensor.OpSort:
		return in.mix(in.of(n.In[0]).on, split(n.Shape, n.Attr.Axis, n.Attr.Axis+1))
	case tensor.OpDot:
		return in.dot(n)
	case tensor.OpCholesky, tensor.OpCholeskyVJP:
		return in.factorisation(n, count)
	case tensor.OpTriangularSolve:
		return in.solve(n, count)
	}
	panic(refusal(fmt.Sprintf("the operation %s cannot be analysed", n.Op)))
}

// elementwise treats kinks (abs, min, max) as curvature, because a difference of gradients may straddle one.
func (in *interpreter) elementwise(n *tensor.Node, count int) dependence {
	a := in.of(n.In[0]).on
	var b dependence
	if len(n.In) > 1 {
		b = in.of(n.In[1]).on
	}
	d := in.join(a, b, count)
	switch n.Op {
	case tensor.OpAdd, tensor.OpSub, tensor.OpNeg, tensor.OpConvert, tensor.OpStopGradient:
	case tensor.OpMul:
		in.weigh(n, count)
		in.interactIn(n, a, b, count)
	case tensor.OpDiv:
		in.interactIn(n, d, b, count)
	case tensor.OpExp, tensor.OpSoftplus, tensor.OpSigmoid, tensor.OpTanh:
		in.noteScales(d, count)
		fallthrough
	default:
		in.interactIn(n, d, d, count)
	}
	return d
}

// noteScales marks the parameters of a short array that is mapped to a bounded range.
func (in *interpreter) noteScales(d dependence, count int) {
	if len(d) != 1 || count > several || in.loops > 0 {
		return
	}
	for _, id := range in.elements(d[0], count) {
		if id != none && id < in.sets.dimension {
			in.sets.params.scale[id] = true
		}
	}
}

// choose returns the dependence of a select. Where the data decide, an element depends only on the chosen operand.
func (in *interpreter) choose(n *tensor.Node, count int) dependence {
	condition, a, b := in.of(n.In[0]).known, in.of(n.In[1]).on, in.of(n.In[2]).on
	if tested := in.of(n.In[0]).on; len(tested) > 0 { // see propagates
		d := in.join(in.join(a, b, count), tested, count)
		in.interact(d, tested, count)
		return d
	}
	if condition == nil || count > maxEvaluated || slices.Equal(a, b) {
		return in.join(a, b, count)
	}
	mask := in.array(condition).Bits
	if !slices.Contains(mask, 0) {
		return a
	}
	if !slices.Contains(mask, 1) {
		return b
	}
	var d dependence
	for side, own := range []dependence{b, a} {
		for _, l := range own {
			if slices.Contains(a, l) && slices.Contains(b, l) {
				d = in.join(d, dependence{l}, count)
				continue
			}
			ids := in.filled(count, none)
			for i, id := range in.elements(l, count) {
				if mask[i] == uint64(side) {
					ids[i] = id
				}
			}
			d = in.with(d, ids)
		}
	}
	return d
}

// labelled gives the elements of a short result v sets of their own, so that v can be detached if it turns out to be a
// dense reduction.
func (in *interpreter) labelled(d dependence, v tensor.Value) dependence {
	count := size(v)
	if len(d) == 0 || count == 0 || count > few {
		return d
	}
	ids := slices.Clone(in.elements(in.merged(d, count), count))
	for i, id := range ids {
		if id >= in.sets.dimension {
			ids[i] = in.sets.label(id, v)
		}
	}
	return in.with(nil, ids)
}
