package stan

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/library"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/pkg/dist"
)

// This file collects the terms of the log density, from target += and from distribution statements (~).

// logZero is the log density of an impossible event.
var logZero = math.Inf(-1)

// term is a summand of the log density.
type term struct {
	pos         syntax.Pos
	reason      string // set for a check, whose value is 0 or -∞: what is wrong if it fails
	jacobian    bool
	rngCheck    bool          // the term checks an argument of a _rng function
	value       *values.Value // nil if observation is set
	byRow       *values.Value // the summands of value, if they are those of streamed rows
	observation *observation
	print       *printCall // set for a term of value 0 that carries a message
}

// observation is data together with their distribution.
type observation struct {
	name      string // of the data variable
	family    *library.Distribution
	args      []*values.Value // the variate, then the parameters
	low, high *values.Value   // truncation bounds, or nil
	active    []bool          // in a scan, the steps that make it; nil means all
}

// addTerm adds a term to the log density.
func (m *interpreter) addTerm(t *term) {
	if x := t.value; x != nil {
		if i := slices.IndexFunc(x.Numbers, isImpossible); i >= 0 && len(m.conditions) == 0 {
			panic(syntax.Errorf(t.pos, "nothing can be sampled: the log density is %v here, whatever the parameters are", x.Numbers[i]))
		}
		if t.value = m.masked(x); t.reason == "" && m.hasRunningTarget() {
			m.addToRunningTarget(t.value)
		}
	}
	m.terms = append(m.terms, t)
}

func isImpossible(logDensity float64) bool {
	return math.IsInf(logDensity, -1) || math.IsNaN(logDensity)
}

// masked returns a summand that counts once in each current lane, and only where the enclosing conditions hold.
func (m *interpreter) masked(x *values.Value) *values.Value {
	x = m.state.Broadcast(m.state.Sum(x), m.state.Lanes)
	for _, c := range m.conditions {
		x = m.state.Select(c.holds, x, values.Real(0))
	}
	return x
}

func (m *interpreter) incrementTarget(s *syntax.TargetIncrement) {
	if call, ok := s.Value.(*syntax.Call); ok && !s.Jacobian && call.UserFunc == nil {
		if name, suffix := library.SplitSuffix(call.Name); library.FindDistribution(name) != nil && isDensity(suffix) {
			m.density(&observation{family: library.FindDistribution(name)}, call.Args, unnormalised(suffix), func(args []syntax.Expr) syntax.Statement {
				return &syntax.TargetIncrement{Pos: s.Pos, Value: typed(&syntax.Call{Name: call.Name, Args: args}, call.Type())}
			})
			return
		}
	}
	m.addTerm(&term{pos: s.Pos, jacobian: s.Jacobian, value: m.state.Fill(m.evalRagged(s.Value), 0)})
}

func (m *interpreter) tilde(s *syntax.Tilde) {
	list := append([]syntax.Expr{s.Variate}, s.Args...)
	o := &observation{family: library.FindDistribution(s.Name)}
	if s.Lower != nil {
		o.low = m.state.InLanes(m.eval(s.Lower))
	}
	if s.Upper != nil {
		o.high = m.state.InLanes(m.eval(s.Upper))
	}
	if s.UserFunc == nil {
		m.density(o, list, true, func(args []syntax.Expr) syntax.Statement {
			element := *s
			element.Variate, element.Args = args[0], args[1:]
			return &element
		})
		return
	}
	if o.low == nil && o.high == nil {
		m.addTerm(&term{pos: s.Pos, value: m.callWithReferences(s.UserFunc, list, true)})
		return
	}
	o.args = m.raggedValues(list)
	m.addTerm(&term{pos: s.Pos, value: m.truncated(s, o, m.callUser(s.UserFunc, o.args, m.areVars(list), true))})
}

// truncated adjusts the log density x of a user-defined distribution for truncation to the bounds of T[ , ].
func (m *interpreter) truncated(s *syntax.Tilde, o *observation, x *values.Value) *values.Value {
	sp, y := m.state, o.args[0]
	at := func(f *syntax.Function, y *values.Value) *values.Value {
		return m.callUser(f, append([]*values.Value{y}, o.args[1:]...), make([]bool, len(o.args)), false)
	}
	edge := o.low // for ints, the mass at or above the bound is that above the bound minus 1
	if edge != nil && s.UserFunc.Args[0].Type.Kind == syntax.Int {
		edge = sp.Binary("-", edge, values.Int(1))
	}
	var mass *values.Value
	switch {
	case o.high == nil:
		mass = at(s.LCCDF, edge)
	case o.low == nil:
		mass = at(s.LCDF, o.high)
	default:
		mass = library.Find("log_diff_exp").Call(sp, []*values.Value{at(s.LCDF, o.high), at(s.LCDF, edge)})
	}
	outside := sp.Binary("||", sp.Binary("<", y, orInfinite(o.low, -1)), sp.Binary(">", y, orInfinite(o.high, 1)))
	return sp.Select(outside, values.Real(logZero), sp.Binary("-", x, mass))
}

// density adds the log density of list[0] given the remaining arguments; drops says whether constants are dropped. A
// known variate with traced parameters becomes an observed site, which prediction and drey loo use. Its density
// is traced later, so a profiler, which counts it where it stands, gets a plain term. If arguments are ragged, element
// returns the same statement for one element of each.
func (m *interpreter) density(o *observation, list []syntax.Expr, drops bool, element func([]syntax.Expr) syntax.Statement) {
	at := m.pos
	for _, v := range m.raggedValues(list) {
		o.args = append(o.args, m.state.InLanes(v))
	}
	if slices.ContainsFunc(o.args, isRagged) {
		m.perElement(o.family, list, o.args, element)
		return
	}
	if o.family.Empty(o.args) {
		return
	}
	m.checkArguments(o.family, list, o.args, true)
	all := slices.Concat(o.args, []*values.Value{orInfinite(o.low, -1), orInfinite(o.high, 1)})
	isData := (o.args[0].Known() && m.frame == nil) || m.observesRows(o, list[0])
	if isData && !values.AllKnown(all) && m.conditionsKnown(0) && o.family.Observable() && m.profiler == nil && !m.inBranch {
		o.name, _ = baseVariable(list[0])
		o.name, _, _ = strings.Cut(o.name, "#") // see perElement
		if m.state.Lanes.IsScan() {
			o.active = m.state.Lanes.Active
		}
		o.args[0] = m.state.Broadcast(o.args[0], m.state.Lanes) // it counts once per iteration, even if all share it
		if m.terms = append(m.terms, &term{pos: at, observation: o}); m.hasRunningTarget() {
			m.addToRunningTarget(m.masked(m.state.Apply(all, o.logDensity)))
		}
	} else {
		m.checkSupport(o.family, list[0], o.args)
		x := m.state.Apply(all, o.logDensity)
		if i := slices.IndexFunc(x.Numbers, isImpossible); i >= 0 && len(m.conditions) == 0 {
			panic(syntax.Errorf(at, "the data are impossible here: their log density is %v", x.Numbers[i]))
		}
		m.addTerm(&term{pos: at, value: x})
	}
	if drops && m.level.propto {
		m.addTerm(&term{pos: at, value: m.state.Unary("-", m.finite(o.family.Dropped(m.state, o.args, m.areVars(list))))})
	}
}

// finite replaces non-finite dropped constants by 0. They stem from impossible data, which the density itself reports.
func (m *interpreter) finite(x *values.Value) *values.Value {
	if !slices.ContainsFunc(x.Numbers, numeric.NotFinite) {
		return x
	}
	return m.state.Select(m.state.Binary("==", m.state.Binary("-", x, x), values.Real(0)), x, values.Real(0))
}

// logDensity evaluates the observation's density at other values: a holds the arguments, then both bounds.
func (o *observation) logDensity(s *values.State, a []*values.Value) *values.Value {
	n := len(o.args)
	other := observation{family: o.family, args: a[:n]}
	if o.low != nil {
		other.low = a[n]
	}
	if o.high != nil {
		other.high = a[n+1]
	}
	if o.low != nil || o.high != nil {
		other.args[0] = s.Broadcast(a[0], s.Lanes)
	}
	return other.density(s).Sum(s, dist.Distribution.LogProb)
}

// checkArguments makes the density 0 where Stan rejects the arguments of a distribution but drey's formulas would
// accept them.
func (m *interpreter) checkArguments(f *library.Distribution, list []syntax.Expr, args []*values.Value, density bool) {
	for i, set := range f.RequiredSets(args, density) {
		if set == "" || m.provablyIn(list[i], set) {
			continue
		}
		what := fmt.Sprintf("%s of %s is not %s", []string{"the value", "the first argument", "the second argument", "the third argument", "the fourth argument"}[i], f.Name, library.Describe(set))
		m.checkByRow(args[i], set, func(v *values.Value) {
			inside := library.Contains(m.state, set, v)
			if slices.Contains(inside.Numbers, 0) && len(m.conditions) == 0 {
				values.Fail("%s", what)
			}
			m.rejectUnless(inside, what)
		})
	}
}

// functionRanges gives the set that contains all values of a function.
var functionRanges = map[string]string{
	"softmax": "simplex", "exp": library.Positive, "sqrt": library.Positive, "square": library.Positive, "inv_logit": library.Probability, "Phi": library.Probability,
}

// provablyIn reports whether an expression is in a set, judging by its outermost function or by the declared type of a
// validated variable.
func (m *interpreter) provablyIn(e syntax.Expr, set string) bool {
	if c, ok := e.(*syntax.Call); ok {
		return c.UserFunc == nil && library.Implies(functionRanges[c.Name], set)
	}
	name, by := baseVariable(e)
	v := m.scope.find(name)
	return v != nil && library.Implies(v.set, set) && (len(by) <= v.typ.ArrayRank || set == library.Positive || set == library.Probability)
}

func orInfinite(v *values.Value, sign int) *values.Value {
	if v == nil {
		return values.Real(math.Inf(sign))
	}
	return v
}

// density returns the distribution of the data.
func (o *observation) density(s *values.State) library.Density {
	d := o.family.Density(s, o.args)
	if o.low != nil || o.high != nil {
		d = d.Truncate(s, o.low, o.high)
	}
	return d
}
