package reduce

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// While a Gibbs update changes some elements of the position, the others act as data. Their values are known only
// inside the chain's program, so sums over rows are decomposed with symbolic columns (formulas), and a separate program
// computes the sufficient statistics.

// hoistPolicy decides which statistics are worth computing, given how long they remain valid.
type hoistPolicy struct {
	minRows   int // minimum number of rows
	maxParams int // maximum number of parameters in a quadratic addend
	margin    int // minimum ratio of rows to statistics
	// centred expands squares around the position at which the statistics are computed. Otherwise the statistics do not
	// depend on the position.
	centred bool
}

var (
	// perUpdate is the policy of HoistFixed. For p parameters, the statistics of a square cost about p² passes over the
	// rows and a gradient costs 2p, so with more parameters an update of three to seven gradients gains nothing.
	perUpdate = hoistPolicy{minRows: 256, maxParams: 8, margin: minCompression, centred: true}
	// perRun is the policy of HoistSums, whose statistics serve thousands of gradients. Their triangular factor is
	// evaluated one number at a time, whereas rows are vectorized.
	perRun = hoistPolicy{minRows: 8, maxParams: 12, margin: 2}
)

// maxHoistedSize is the maximum number of elements in a hoisted product or sum.
const maxHoistedSize = 256

// HoistFixed splits f, a function of a position and data, for a Gibbs update that changes only the elements marked in
// moves. before has f's parameters and returns sufficient statistics. rest takes them after f's parameters and returns
// f's results, up to rounding, as long as the other elements keep their values. Both are nil if no sum over rows is
// worth hoisting.
func HoistFixed(f *tensor.Func, moves []bool) (before, rest *tensor.Func, err error) {
	return symbolicSource(f, moves, perUpdate).hoist(f)
}

// HoistSums is HoistFixed with all elements of the position changing. before computes the sufficient statistics of any
// data and ignores the position. Unlike the result of Run, the programs therefore serve all data sets of the same
// shape.
func HoistSums(f *tensor.Func) (before, rest *tensor.Func, err error) {
	return symbolicSource(f, slices.Repeat([]bool{true}, f.In[0].Shape[0]), perRun).hoist(f)
}

// hoist returns the two programs of HoistFixed for f, whose source is s.
func (s *source) hoist(f *tensor.Func) (before, rest *tensor.Func, err error) {
	var all []hoisted
	seen := map[*tensor.Node]bool{}
	for todo := slices.Clone(f.Body.Results); len(todo) > 0; {
		n := todo[len(todo)-1].Node()
		if todo = todo[:len(todo)-1]; seen[n] {
			continue
		}
		seen[n] = true
		if s.fixed[n] && s.shrinks(n) {
			all = append(all, hoistedValue{n})
			continue
		}
		if sum := s.symbolicSum(n); sum != nil {
			all = append(all, sum)
		}
		todo = append(todo, n.Inputs()...)
	}
	if len(all) == 0 {
		return nil, nil, nil
	}
	return splitHoisted(f, all)
}

// symbolicSource returns a source with symbolic data, in which slices of the position with no moving element are also
// fixed.
func symbolicSource(f *tensor.Func, moves []bool, long hoistPolicy) *source {
	s := &source{fixed: map[*tensor.Node]bool{}, position: f.Body.Params[0], policy: long}
	for _, p := range f.Body.Params[1:] {
		s.fixed[p.Node()] = true
	}
	for _, n := range f.Body.Nodes {
		if n.Op == tensor.OpSlice && n.In[0] == f.Body.Params[0] {
			s.fixed[n] = !slices.Contains(moves[n.Attr.Start[0]:n.Attr.Limit[0]], true)
		} else {
			s.classify(n)
		}
	}
	return s
}

// shrinks reports whether n reduces many numbers to a few.
func (s *source) shrinks(n *tensor.Node) bool {
	if !n.Op.IsReduction() && n.Op != tensor.OpDot && n.Op != tensor.OpScatterAdd {
		return false
	}
	size := tensor.NumElements(n.Shape)
	return size <= maxHoistedSize && slices.ContainsFunc(n.In, func(v tensor.Value) bool { return v.Size() >= max(s.policy.minRows, s.policy.margin*size) })
}

// hoisted is a node whose result can be computed from a few statistics.
type hoisted interface {
	node() *tensor.Node
	// statistics computes them, given an emission with all Values of the program. emit computes the node's result from
	// them.
	statistics(e *emission) []tensor.Value
	emit(e *emission, kept []tensor.Value) tensor.Value
}

// splitHoisted traces the two programs of HoistFixed.
func splitHoisted(f *tensor.Func, all []hoisted) (before, rest *tensor.Func, err error) {
	made := map[*tensor.Node]func(*emission) tensor.Value{}
	before, err = tensor.Trace(f.Name+"_before", f.Float, f.In, func(args []tensor.Value) (out []tensor.Value) {
		e := &emission{shared: tensor.Env{}}
		tensor.CopyRegion(f.Body, e.shared, args, nil)
		for _, p := range all {
			first := len(out)
			for _, v := range p.statistics(e) {
				out = append(out, tensor.In(args[0], v))
			}
			last := len(out)
			made[p.node()] = func(e *emission) tensor.Value { return p.emit(e, e.data[first:last]) }
		}
		return out
	})
	if err != nil {
		return nil, nil, err
	}
	rest, err = withParams(f, before.Out, made)
	return before, rest, err
}

// hoistedValue is a node that is entirely invariant.
type hoistedValue struct{ n *tensor.Node }

func (v hoistedValue) node() *tensor.Node { return v.n }

func (v hoistedValue) statistics(e *emission) []tensor.Value {
	return []tensor.Value{e.shared[v.n.Results()[0]]}
}

func (hoistedValue) emit(_ *emission, kept []tensor.Value) tensor.Value { return kept[0] }

// formula computes a symbolic column, f[rows] or f[].
type formula struct {
	compute func(e *emission) tensor.Value
}

// formulaOf returns the symbolic column that compute traces.
func formulaOf(compute func(e *emission) tensor.Value) column {
	return column{step: 1, formula: &formula{compute}}
}

// column traces a constant or symbolic column, f[rows] or f[].
func (e *emission) column(c column) tensor.Value {
	if c.formula == nil {
		return tensor.Lift(c.at(0))
	}
	return c.formula.compute(e)
}

// symbolicColumn is column for symbolic data.
func (r *rowwise) symbolicColumn(v tensor.Value, at int) column {
	if n := v.Node(); n.Op == tensor.OpBroadcast && n.In[0].Size() == 1 {
		if x, ok := tensor.Static(n.In[0]); ok {
			return constant(x[0])
		}
	}
	key := leaf{v: v, at: at}
	if _, ok := r.formulas[key]; !ok {
		r.formulas[key] = formulaOf(func(e *emission) tensor.Value {
			return e.shared[v].Reshape(r.rows, v.Size()/r.rows).Slice(1, at, at+1).Reshape(r.rows).Convert(r.position.DType())
		})
	}
	return r.formulas[key]
}

// symbolicSelect is splitSelect for symbolic data.
func (r *rowwise) symbolicSelect(v tensor.Value, at int, factor term) []addend {
	which := r.column(v.Node().In[0], at)
	if which.formula == nil {
		return r.descend(v, 2-int(which.at(0)), at, factor)
	}
	other := formulaOf(func(e *emission) tensor.Value { return tensor.Sub(1.0, e.column(which)) })
	return append(r.descend(v, 1, at, r.weigh(factor, one.times(r.rows, which))), r.descend(v, 2, at, r.weigh(factor, one.times(r.rows, other)))...)
}
