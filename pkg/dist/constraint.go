package dist

import (
	"fmt"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Constraint is a set of values: the support of a distribution or the domain of a parameter.
type Constraint interface {
	// Check reports whether x is in the set, as a Bool over the batch axes of x.
	Check(x tensor.Value) tensor.Value

	// EventDim returns the number of axes of one element of the set: 0 for scalars.
	EventDim() int

	// Discrete reports whether the elements are integers.
	Discrete() bool

	// String describes the set for messages: "positive", "in [0, 10]".
	String() string
}

// Sets of scalars.
var (
	Real         Constraint = realSet{}
	Positive     Constraint = bounded{lo: tensor.Lift(0.0), openLo: true, name: "positive"}
	NonNegative  Constraint = bounded{lo: tensor.Lift(0.0), name: "non-negative"}
	UnitInterval Constraint = bounded{lo: tensor.Lift(0.0), hi: tensor.Lift(1.0), name: "in [0, 1]"}
)

// Unbounded reports whether c is the real line, or the set of all real arrays of some rank.
func Unbounded(c Constraint) bool {
	if i, ok := c.(independent); ok {
		c = i.base
	}
	_, ok := c.(realSet)
	return ok
}

// RealVector and RealMatrix are the sets of real vectors and real matrices.
var (
	RealVector Constraint = realSet{dim: 1}
	RealMatrix Constraint = realSet{dim: 2}
)

// Interval returns the numbers in [lo, hi]; bounds may be Values.
func Interval(lo, hi any) Constraint {
	return bounded{lo: bound(lo), hi: bound(hi)}.ordered()
}

// OpenInterval returns the numbers in (lo, hi); bounds may be Values.
func OpenInterval(lo, hi any) Constraint {
	return bounded{lo: bound(lo), hi: bound(hi), openLo: true, openHi: true}.ordered()
}

// GreaterThan returns the numbers above lo.
func GreaterThan(lo any) Constraint { return bounded{lo: bound(lo), openLo: true} }

// GreaterThanEq returns the numbers greater than or equal to lo.
func GreaterThanEq(lo any) Constraint { return bounded{lo: bound(lo)} }

// LessThan returns the numbers below hi.
func LessThan(hi any) Constraint { return bounded{hi: bound(hi), openHi: true} }

// LessThanEq returns the numbers less than or equal to hi.
func LessThanEq(hi any) Constraint { return bounded{hi: bound(hi)} }

func bound(x any) tensor.Value { return floatLiteral(tensor.Lift(x)) }

// realSet is all of R, or the vectors or matrices over it.
type realSet struct{ dim int }

func (c realSet) Check(x tensor.Value) tensor.Value { return allOver(x.IsFinite(), c.dim) }
func (c realSet) EventDim() int                     { return c.dim }
func (c realSet) Discrete() bool                    { return false }
func (c realSet) String() string {
	return [...]string{"real", "a real vector", "a real matrix"}[c.dim]
}

// bounded is an interval of the real line; an absent bound leaves that side unbounded.
type bounded struct {
	lo, hi         tensor.Value
	openLo, openHi bool
	name           string
}

func (c bounded) ordered() bounded {
	lo, okLo := tensor.Static(c.lo)
	hi, okHi := tensor.Static(c.hi)
	if okLo && okHi && len(lo) == 1 && len(hi) == 1 && !(lo[0] < hi[0]) {
		tensor.Fail("interval", "[%v, %v] is empty", lo[0], hi[0])
	}
	return c
}

func (c bounded) Check(x tensor.Value) tensor.Value {
	var above, below tensor.Value
	if c.lo.IsValid() {
		above = x.Ge(c.lo)
		if c.openLo {
			above = x.Gt(c.lo)
		}
	}
	if c.hi.IsValid() {
		below = x.Le(c.hi)
		if c.openHi {
			below = x.Lt(c.hi)
		}
	}
	switch {
	case !above.IsValid():
		return below
	case !below.IsValid():
		return above
	}
	return above.And(below)
}

func (c bounded) EventDim() int  { return 0 }
func (c bounded) Discrete() bool { return false }

func (c bounded) String() string {
	switch {
	case c.name != "":
		return c.name
	case !c.hi.IsValid():
		return pick(c.openLo, "above ", "at least ") + boundText(c.lo)
	case !c.lo.IsValid():
		return pick(c.openHi, "below ", "at most ") + boundText(c.hi)
	}
	return "in " + pick(c.openLo, "(", "[") + boundText(c.lo) + ", " + boundText(c.hi) + pick(c.openHi, ")", "]")
}

func pick(cond bool, a, b string) string {
	if cond {
		return a
	}
	return b
}

// staticBound returns a bound that is one known number. It looks through type conversions, which do not change integer
// bounds.
func staticBound(v tensor.Value) (float64, bool) {
	for v.Node() != nil && v.Node().Op == tensor.OpConvert {
		v = v.Node().In[0]
	}
	if x, ok := tensor.Static(v); ok && len(x) == 1 {
		return x[0], true
	}
	return 0, false
}

// boundText formats a bound for messages.
func boundText(v tensor.Value) string {
	if x, ok := staticBound(v); ok {
		return fmt.Sprint(x)
	}
	if v.Rank() > 0 {
		return "a bound for each element"
	}
	return "a computed bound"
}

// ConstraintAt returns the constraint on a subset of a batch; pick selects that subset from array-valued bounds.
func ConstraintAt(c Constraint, pick func(bounds tensor.Value) tensor.Value) Constraint {
	b, ok := c.(bounded)
	if !ok {
		return c
	}
	for _, v := range []*tensor.Value{&b.lo, &b.hi} {
		if v.IsValid() && v.Rank() > 0 {
			*v = pick(*v)
		}
	}
	return b
}

// allOver reduces Bools over the last n axes.
func allOver(v tensor.Value, n int) tensor.Value {
	if n == 0 {
		return v
	}
	return v.All(lastAxes(n)...)
}

// sumOver sums over the last n axes.
func sumOver(v tensor.Value, n int) tensor.Value {
	if n == 0 {
		return v
	}
	return v.Sum(lastAxes(n)...)
}

func lastAxes(n int) []int {
	axes := make([]int, n)
	for i := range axes {
		axes[i] = i - n
	}
	return axes
}

// Independent returns the constraint that applies c over n more trailing axes and treats them as event axes.
func Independent(c Constraint, n int) Constraint {
	if n < 0 {
		tensor.Fail("independent", "%d axes", n)
	}
	if n == 0 {
		return c
	}
	if i, ok := c.(independent); ok {
		return independent{i.base, i.n + n}
	}
	return independent{c, n}
}

type independent struct {
	base Constraint
	n    int
}

func (c independent) Check(x tensor.Value) tensor.Value { return allOver(c.base.Check(x), c.n) }
func (c independent) EventDim() int                     { return c.base.EventDim() + c.n }
func (c independent) Discrete() bool                    { return c.base.Discrete() }
func (c independent) String() string                    { return "entries " + c.base.String() }
