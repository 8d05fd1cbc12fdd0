package reduce

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// While only some elements of the position move, the others are as good as data. But they are known only within a chain's program, so a sum over
// rows is cut into addends as always, with formulas for columns, and a program makes the sums of these.

// stay is for how long sums hold, and thus which are worth their making.
type stay struct {
	fewest int // rows
	most   int // parameters of a square
	margin int // how many times fewer numbers than rows there are of each kind
	// centred says that a square is expanded around the position where its sums are made. Else they take none.
	centred bool
}

var (
	// forTurn is the stay of Still. The sums of a square take about the square of its parameters in passes over the rows and a gradient twice their number,
	// so that with more a turn of three to seven gradients would gain nothing.
	forTurn = stay{fewest: 256, most: 8, margin: muchLess, centred: true}
	// forRun is that of Ahead, whose sums serve thousands of gradients. Their triangle is computed number by number and rows several at a time.
	forRun = stay{fewest: 8, most: 12, margin: 2}
)

// mostKept are the most numbers that are kept of a product or a sum that stands still.
const mostKept = 256

// Still cuts f, a function of a position and data, in two for as long as only some elements of the position move. before has f's parameters and
// returns sums over rows. rest takes these after f's parameters, and has f's results, rounding aside, at all positions with the same other elements.
// Both are nil where no sum over rows is worth that.
func Still(f *tensor.Func, moves []bool) (before, rest *tensor.Func, err error) {
	return stillSource(f, moves, forTurn).cut(f)
}

// Ahead is Still where all elements move: before makes the sums of whatever data it gets, and doesn't read the position. So unlike those of Run, the
// programs serve all data of the same shapes.
func Ahead(f *tensor.Func) (before, rest *tensor.Func, err error) {
	return stillSource(f, slices.Repeat([]bool{true}, f.In[0].Shape[0]), forRun).cut(f)
}

// cut returns the programs of Still for f, which s is the source of.
func (s *source) cut(f *tensor.Func) (before, rest *tensor.Func, err error) {
	var all []stillPart
	seen := map[*tensor.Node]bool{}
	for todo := slices.Clone(f.Body.Results); len(todo) > 0; {
		n := todo[len(todo)-1].Node()
		if todo = todo[:len(todo)-1]; seen[n] {
			continue
		}
		seen[n] = true
		if s.fixed[n] && s.shrinks(n) {
			all = append(all, stillValue{n})
			continue
		}
		if sum := s.stillSum(n); sum != nil {
			all = append(all, sum)
		}
		todo = append(todo, n.In...)
		for _, r := range n.Regions {
			todo = append(todo, r.Captures()...)
		}
	}
	if len(all) == 0 {
		return nil, nil, nil
	}
	return cutStill(f, all)
}

// stillSource returns f as a source in which the slices of the position that have none of some elements are fixed too, and nothing is known.
func stillSource(f *tensor.Func, moves []bool, long stay) *source {
	s := &source{fixed: map[*tensor.Node]bool{}, position: f.Body.Params[0], stay: long}
	for _, p := range f.Body.Params[1:] {
		s.fixed[p.Node()] = true
	}
	for _, n := range f.Body.Nodes {
		if n.Op == tensor.OpSlice && n.In[0] == f.Body.Params[0] {
			s.fixed[n] = !slices.Contains(moves[n.Attr.Start[0]:n.Attr.Limit[0]], true)
		} else {
			s.settle(n)
		}
	}
	return s
}

// shrinks reports whether n makes few numbers of many.
func (s *source) shrinks(n *tensor.Node) bool {
	if !n.Op.IsReduction() && n.Op != tensor.OpDot && n.Op != tensor.OpScatterAdd {
		return false
	}
	size := tensor.NumElements(n.Shape)
	return size <= mostKept && slices.ContainsFunc(n.In, func(v tensor.Value) bool { return v.Size() >= max(s.stay.fewest, s.stay.margin*size) })
}

// stillPart is an instruction whose result can be had from a few numbers.
type stillPart interface {
	node() *tensor.Node
	// keep computes these, where e has all Values of the program; emit computes the result from them.
	keep(e *emission) []tensor.Value
	emit(e *emission, kept []tensor.Value) tensor.Value
}

// cutStill returns the programs of Still.
func cutStill(f *tensor.Func, all []stillPart) (before, rest *tensor.Func, err error) {
	made := map[*tensor.Node]func(*emission) tensor.Value{}
	before, err = tensor.Trace(f.Name+"_before", f.Float, f.In, func(args []tensor.Value) (out []tensor.Value) {
		e := &emission{shared: tensor.Env{}}
		tensor.CopyRegion(f.Body, e.shared, args, nil)
		for _, p := range all {
			first := len(out)
			for _, v := range p.keep(e) {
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
	rest, err = withMore(f, before.Out, made)
	return before, rest, err
}

// stillValue is an instruction that stands still as a whole.
type stillValue struct{ n *tensor.Node }

func (v stillValue) node() *tensor.Node { return v.n }

func (v stillValue) keep(e *emission) []tensor.Value {
	return []tensor.Value{e.shared[v.n.Results()[0]]}
}

func (stillValue) emit(_ *emission, kept []tensor.Value) tensor.Value { return kept[0] }

// formula computes a column that is not known beforehand, f[rows] or f[].
type formula struct {
	compute func(e *emission) tensor.Value
}

// formulaOf returns the column that a function computes.
func formulaOf(compute func(e *emission) tensor.Value) column {
	return column{step: 1, formula: &formula{compute}}
}

// column returns a column of Still in the program, f[rows] or f[].
func (e *emission) column(c column) tensor.Value {
	if c.formula == nil {
		return tensor.Lift(c.at(0))
	}
	return c.formula.compute(e)
}

// stillColumn is column where nothing is known but constants.
func (r *rowwise) stillColumn(v tensor.Value, at int) column {
	if n := v.Node(); n.Op == tensor.OpBroadcast && n.In[0].Size() == 1 {
		if x, ok := tensor.Static(n.In[0]); ok {
			return every(x[0])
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

// stillChoice is chosen where nothing is known.
func (r *rowwise) stillChoice(v tensor.Value, at int, factor term) []addend {
	which := r.column(v.Node().In[0], at)
	if which.formula == nil {
		return r.inside(v, 2-int(which.at(0)), at, factor)
	}
	other := formulaOf(func(e *emission) tensor.Value { return tensor.Sub(1.0, e.column(which)) })
	return append(r.inside(v, 1, at, r.weigh(factor, one.times(r.rows, which))), r.inside(v, 2, at, r.weigh(factor, one.times(r.rows, other)))...)
}
