package stan

import (
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/library"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/dist"
)

// impossible is the log density of what can't be.
var impossible = math.Inf(-1)

// term is a summand of the log density.
type term struct {
	at       syntax.Place
	what     string // is wrong where it is -∞, if it is that or 0
	jacobian bool
	argument bool         // it checks an argument of a _rng function
	value    *lanes.Value // absent where the term is that of data with a known distribution:
	seen     *observation
}

// observation is data with their distribution.
type observation struct {
	name      string // of the data
	family    *library.Distribution
	args      []*lanes.Value // the data first, then parameters
	low, high *lanes.Value   // where it is truncated
}

// add adds a term to the log density.
func (m *machine) add(t *term) {
	if x := t.value; x != nil {
		if i := slices.IndexFunc(x.Numbers, hopeless); i >= 0 && len(m.when) == 0 {
			panic(syntax.Errorf(t.at, "nothing can be sampled: the log density is %v here, whatever the parameters are", x.Numbers[i]))
		}
		t.value = m.counted(x)
	}
	m.terms = append(m.terms, t)
}

func hopeless(logDensity float64) bool { return math.IsInf(logDensity, -1) || math.IsNaN(logDensity) }

// counted returns a summand that counts once for each present iteration, and only where the conditions hold under which it stands.
func (m *machine) counted(x *lanes.Value) *lanes.Value {
	x = m.space.Each(m.space.Sum(x), m.space.Lanes)
	for _, c := range m.when {
		x = m.space.Choose(c.holds, x, lanes.Number(0))
	}
	return x
}

func (m *machine) increase(s *syntax.Increment) {
	if call, ok := s.Value.(*syntax.Call); ok && !s.Jacobian && call.User == nil {
		if name, suffix := library.Split(call.Name); library.FindFamily(name) != nil && isDensity(suffix) {
			m.density(&observation{family: library.FindFamily(name)}, call.Args, unnormalised(suffix))
			return
		}
	}
	m.add(&term{at: s.Place, jacobian: s.Jacobian, value: m.eval(s.Value)})
}

func (m *machine) tilde(s *syntax.Tilde) {
	list := append([]syntax.Expr{s.Y}, s.Args...)
	o := &observation{family: library.FindFamily(s.Name)}
	if s.Low != nil {
		o.low = m.space.Here(m.eval(s.Low))
	}
	if s.High != nil {
		o.high = m.space.Here(m.eval(s.High))
	}
	if s.User == nil {
		m.density(o, list, true)
		return
	}
	o.args = m.values(list)
	x := m.apply(s.User, o.args, m.allVary(list), true)
	if o.low != nil || o.high != nil {
		x = m.truncated(s, o, x)
	}
	m.add(&term{at: s.Place, value: x})
}

// truncated returns the log density x of a distribution of the program's, given that its value is within the bounds of T.
func (m *machine) truncated(s *syntax.Tilde, o *observation, x *lanes.Value) *lanes.Value {
	sp, y := m.space, o.args[0]
	at := func(f *syntax.Function, y *lanes.Value) *lanes.Value {
		return m.apply(f, append([]*lanes.Value{y}, o.args[1:]...), make([]bool, len(o.args)), false)
	}
	edge := o.low // what is above it is not below the bound
	if edge != nil && s.User.Args[0].Type.Kind == syntax.Int {
		edge = sp.Binary("-", edge, lanes.Whole(1))
	}
	var mass *lanes.Value
	switch {
	case o.high == nil:
		mass = at(s.Above, edge)
	case o.low == nil:
		mass = at(s.Below, o.high)
	default:
		mass = library.Find("log_diff_exp").Call(sp, []*lanes.Value{at(s.Below, o.high), at(s.Below, edge)})
	}
	outside := sp.Binary("||", sp.Binary("<", y, orInfinite(o.low, -1)), sp.Binary(">", y, orInfinite(o.high, 1)))
	return sp.Choose(outside, lanes.Number(impossible), sp.Binary("-", x, mass))
}

// density adds the log density of the first of some expressions, given the others; drops is that of typing. Data with parameters that aren't known become a
// site of the model, which predictions and drey loo know.
func (m *machine) density(o *observation, list []syntax.Expr, drops bool) {
	at := m.at
	for _, v := range m.values(list) {
		o.args = append(o.args, m.space.Here(v))
	}
	if o.family.Empty(o.args) {
		return
	}
	m.require(o.family, list, o.args, true)
	all := slices.Concat(o.args, []*lanes.Value{orInfinite(o.low, -1), orInfinite(o.high, 1)})
	if o.args[0].Known() && !lanes.AllKnown(all) && len(m.when) == 0 && o.family.Observable() {
		o.name, _ = root(list[0])
		o.args[0] = m.space.Each(o.args[0], m.space.Lanes) // it counts in each iteration, also where it is the same in all
		m.terms = append(m.terms, &term{at: at, seen: o})

	} else {
		x := m.space.Apply(all, o.logDensity)
		if i := slices.IndexFunc(x.Numbers, hopeless); i >= 0 && len(m.when) == 0 {
			panic(syntax.Errorf(at, "the data are impossible here: their log density is %v", x.Numbers[i]))
		}
		m.add(&term{at: at, value: x})
	}
	if drops && m.typing.drops {
		m.add(&term{at: at, value: m.space.Unary("-", m.finite(o.family.Dropped(m.space, o.args, m.allVary(list))))})
	}
}

// finite returns 0 for what is no number among summands that Stan leaves out: they belong to impossible data, which the density itself tells of.
func (m *machine) finite(x *lanes.Value) *lanes.Value {
	if !slices.ContainsFunc(x.Numbers, func(p float64) bool { return p-p != 0 }) {
		return x
	}
	return m.space.Choose(m.space.Binary("==", m.space.Binary("-", x, x), lanes.Number(0)), x, lanes.Number(0))
}

// logDensity returns that of other values than the observation's own: its arguments, and then both bounds.
func (o *observation) logDensity(s *lanes.Space, a []*lanes.Value) *lanes.Value {
	n := len(o.args)
	other := observation{family: o.family, args: a[:n]}
	if o.low != nil {
		other.low = a[n]
	}
	if o.high != nil {
		other.high = a[n+1]
	}
	if o.low != nil || o.high != nil {
		other.args[0] = s.Each(a[0], s.Lanes)
	}
	return other.density(s).Sum(s, dist.Distribution.LogProb)
}

// require makes the density 0 where arguments of a distribution are not what Stan wants them to be, and drey's formulas wouldn't see it.
func (m *machine) require(f *library.Distribution, list []syntax.Expr, args []*lanes.Value, density bool) {
	for i, set := range f.Sets(args, density) {
		if set == "" || m.surely(list[i], set) {
			continue
		}
		what := fmt.Sprintf("%s of %s is not %s", []string{"the value", "the first argument", "the second argument", "the third argument", "the fourth argument"}[i], f.Name, library.Describe(set))
		inside := library.Inside(m.space, set, args[i])
		if slices.Contains(inside.Numbers, 0) && len(m.when) == 0 {
			lanes.Fail("%s", what)
		}
		m.demand(inside, what)
	}
}

// ranges are the sets that values of functions are in.
var ranges = map[string]string{
	"softmax": "simplex", "exp": library.Positive, "sqrt": library.Positive, "square": library.Positive, "inv_logit": library.Probability, "Phi": library.Probability,
}

// surely reports whether the text shows that an expression is in a set: by its function, or by the type of a variable that was checked.
func (m *machine) surely(e syntax.Expr, set string) bool {
	if c, ok := e.(*syntax.Call); ok {
		return c.User == nil && library.Implies(ranges[c.Name], set)
	}
	name, by := root(e)
	v := m.scope.find(name)
	return v != nil && library.Implies(v.set, set) && (len(by) <= v.typ.Depth || set == library.Positive || set == library.Probability)
}

func orInfinite(v *lanes.Value, sign int) *lanes.Value {
	if v == nil {
		return lanes.Number(math.Inf(sign))
	}
	return v
}

// total returns the log density so far.
func (m *machine) total() *lanes.Value {
	if m.space.Lanes != nil {
		panic(&lanes.Conflict{Why: "its steps read target()"})
	}
	sum := lanes.Number(0)
	for _, f := range m.jacobians {
		sum = m.space.Binary("+", sum, m.space.Made(sum.Type, nil, nil, f().Sum()))
	}
	for _, t := range m.terms {
		x := t.value
		if t.seen != nil {
			d := t.seen.density(m.space)
			x = m.space.Made(syntax.Of(syntax.Real), nil, nil, d.Dist.LogProb(d.Y).Sum())
		} else if x.Lanes != nil {
			x = m.space.Sum(x.Elements())
		}
		sum = m.space.Binary("+", sum, x)
	}
	return sum
}

// density returns the distribution of the data.
func (o *observation) density(s *lanes.Space) library.Density {
	d := o.family.Density(s, o.args)
	if o.low != nil || o.high != nil {
		d = d.Truncate(s, o.low, o.high)
	}
	return d
}
