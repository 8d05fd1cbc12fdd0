package ode

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/grad"
)

// Names of the adaptive methods' calls in programs, by which solver failures are detected.
const (
	nameDormandPrince = "ode.DormandPrince"
	nameRosenbrock    = "ode.Rosenbrock"
)

// Defaults of the adaptive methods.
const (
	defaultRelative = 1e-6
	defaultAbsolute = 1e-6
	defaultMaxSteps = 1000
)

// smallest bounds the relative error of values below AbsTol. With AbsTol alone such values don't decay correctly, so
// their logarithms are noise, and a chain initialised where an epidemic dies out cannot escape. In 24 runs of the
// boarding school influenza SIR model, 8 had a stuck chain without this bound, 2 at 0.01 and none at 0.003.
const smallest = 0.003

// Step size control factors (Hairer, Nørsett & Wanner 1993, section II.4).
const (
	safety  = 0.9
	least   = 0.2
	largest = 10.0
)

// Programs often allow a million steps, and clearing so long a tape costs far more than a short solve, as from one dose
// to the next. The tape is therefore shorter, and the reverse pass solves again for earlier steps, at most maxReplays
// times.
const stepsPerOutput, maxReplays = 64, 256

// pair is an embedded pair: a step with an error estimate.
type pair interface {
	// step returns y after a step of length h from y at t, and the estimate of its error.
	step(f *system, t, h, y tensor.Value, uses []tensor.Value) (next, err tensor.Value)
	order() float64 // of the estimate
}

// system is a Derivative as a program: (t, y, captured values…) → dy/dt.
type system struct {
	*tensor.Func
}

func (f *system) at(t, y tensor.Value, uses []tensor.Value) tensor.Value {
	return f.ApplyWith(nil, slices.Concat([]tensor.Value{t, y}, uses)...)[0]
}

// adaptive integrates with adaptive step size control. Steps are shortened to end at each output time.
type adaptive struct {
	name               string
	relative, absolute float64
	most               int
	small              bool // also bound the relative error of values below absolute
	by                 pair

	f    *system
	once *tensor.Func // a step: (t, h, y, uses…) → y after it
	back *tensor.Func // its derivative: (t, h, y, uses…, cotangent) → y after it, cotangents of y and of the floats of uses
	m    int          // number of output times
	tape int          // number of steps that the forward pass records
}

// number returns a setting, or its default if it is 0.
func number[T int | float64](method, what string, x, standard T) T {
	if !(x >= 0) {
		tensor.Fail(method, "%s is %v, want a positive number, or 0 for %v", what, x, standard)
	}
	if x == 0 {
		return standard
	}
	return x
}

func (a *adaptive) solve(p *problem) tensor.Value {
	a.m = p.times.Dim(0)
	a.tape = min(a.most, max(defaultMaxSteps, stepsPerOutput*a.m, a.most/maxReplays))
	r := tensor.RegionOf(p.start, []tensor.Param{{DType: p.start.DType()}, {DType: p.start.DType(), Shape: p.start.Shape()}},
		func(v []tensor.Value) []tensor.Value { return []tensor.Value{p.derivative(v[0], v[1])} })
	uses := r.Captures()
	a.program(r, uses, p.start)
	args := slices.Concat([]tensor.Value{p.start, p.t0, p.times}, uses)
	return tensor.CustomVJP(a.name, args, a.forward, a.reverse)[0]
}

// program traces the right-hand side and one step as functions that take the captured values as arguments.
func (a *adaptive) program(r *tensor.Region, uses []tensor.Value, y tensor.Value) {
	float := y.DType()
	number := tensor.Param{DType: float}
	params := []tensor.Param{number, {DType: float, Shape: y.Shape()}}
	for _, v := range uses {
		params = append(params, tensor.Param{DType: v.DType(), Shape: v.Shape()})
	}
	a.f = &system{must(tensor.Trace("derivative", float, params, func(in []tensor.Value) []tensor.Value {
		env := tensor.Env{}
		for i, v := range uses {
			env[v] = in[2+i]
		}
		return tensor.CopyRegion(r, env, in[:2], nil)
	}))}
	a.once = must(tensor.Trace("step", float, slices.Insert(params, 1, number), func(in []tensor.Value) []tensor.Value {
		next, _ := a.by.step(a.f, in[0], in[1], in[2], in[3:])
		return []tensor.Value{next}
	}))
	wrt := []int{2}
	for i, v := range uses {
		if v.DType().IsFloat() {
			wrt = append(wrt, 3+i)
		}
	}
	a.back = must(grad.VJP(a.once, wrt...))
}

func must(f *tensor.Func, err error) *tensor.Func {
	if err != nil {
		panic(err) // recovered by the enclosing trace
	}
	return f
}

// path is the state of the forward pass. The last four fields record the latest accepted steps for the reverse pass,
// as ring buffers.
type path struct {
	Time, Length, Y tensor.Value // Length is the next step size
	Tried, Taken    tensor.Value // i32, steps
	Next            tensor.Value // i32, index of the next output time
	Expected        tensor.Value // bound on the error of the next attempt, unless rounding dominates
	Rounding        tensor.Value // bool: rounding dominates the error of small values, so shorter steps don't help
	Out             tensor.Value // y at each time
	Times, Lengths  tensor.Value // of steps
	Ys              tensor.Value // y before each step
	Ends            tensor.Value // i32, which of the times a step ends at, or -1
}

// integrate takes steps until the last output time, or as long as more holds.
func (a *adaptive) integrate(args []tensor.Value, more func(s path) tensor.Value) path {
	y, t0, times, uses := args[0], args[1], args[2], args[3:]
	rows := func(n int) tensor.Value { return tensor.Zeros(y.DType(), append([]int{n}, y.Shape()...)...) }
	init := path{
		Time: t0, Length: a.first(t0, y, uses), Y: y, Tried: tensor.Lift(int32(0)), Taken: tensor.Lift(int32(0)), Next: tensor.Lift(int32(0)),
		Expected: tensor.In(y, math.Inf(1)), Rounding: tensor.Lift(false), Out: rows(a.m),
		Times: tensor.Zeros(y.DType(), a.tape), Lengths: tensor.Zeros(y.DType(), a.tape), Ys: rows(a.tape), Ends: tensor.Zeros(tensor.I32, a.tape),
	}
	return tensor.While(init,
		func(s path) tensor.Value { return s.Next.Lt(a.m).And(more(s)) },
		func(s path) path { return a.advance(s, times, uses) })
}

// row returns the place of a step in the tape.
func (a *adaptive) row(step tensor.Value) tensor.Value {
	if a.tape == a.most {
		return step
	}
	return step.Rem(a.tape)
}

func (a *adaptive) forward(args []tensor.Value) []tensor.Value {
	y := args[0]
	end := a.integrate(args, func(s path) tensor.Value { return s.Tried.Lt(a.most) })
	reached := tensor.Iota(tensor.I32, 0, a.m).Lt(end.Next).Reshape(append([]int{a.m}, slices.Repeat([]int{1}, y.Rank())...)...)
	out := tensor.Select(reached.BroadcastTo(end.Out.Shape()...), end.Out, math.NaN())
	return []tensor.Value{out, end.Times, end.Lengths, end.Ys, end.Ends, end.Taken}
}

// advance attempts a step. The next attempt overwrites what a rejected step has written.
func (a *adaptive) advance(s path, times tensor.Value, uses []tensor.Value) path {
	rest := times.Row(s.Next).Sub(s.Time)
	still := rest.Le(0) // a repeated output time; a decreasing one gives NaN
	ends := s.Length.Ge(rest).Or(still)
	h := tensor.Select(ends, rest, s.Length)
	y, e := a.by.step(a.f, s.Time, h, s.Y, uses)
	y = tensor.Select(still, tensor.Select(rest.Lt(0), math.NaN(), s.Y), y)
	size := tensor.Select(still, 0.0, a.error(e, s.Y.Abs().Max(y.Abs()), s.Rounding.Or(s.Tried.Ge(a.most/4)))) // small values get a quarter of the step budget
	good := size.Le(1)
	factor := tensor.Select(size.Gt(0), size.Pow(-1/a.by.order()).Mul(safety).Clamp(least, largest), largest)
	factor = tensor.Select(size.IsFinite(), factor, least)
	next := h.Mul(factor)
	one, row := good.Convert(tensor.I32), a.row(s.Taken)
	return path{
		Expected: tensor.Select(good, math.Inf(1), size.Mul(factor).Mul(factor).Mul(factor)), // a loose bound: the error scales with h⁵
		Rounding: s.Rounding.Or(size.Gt(s.Expected.Max(1))),
		Time:     tensor.Select(good, tensor.Select(ends, times.Row(s.Next), s.Time.Add(h)), s.Time),
		Length:   tensor.Select(good.And(ends), next.Max(s.Length), next), // a shortened step says little about the next size
		Y:        tensor.Select(good, y, s.Y),
		Tried:    s.Tried.Add(1), Taken: s.Taken.Add(one), Next: s.Next.Add(tensor.Select(ends, one, int32(0))),
		Out:   s.Out.SetRow(s.Next, y),
		Times: s.Times.SetRow(row, s.Time), Lengths: s.Lengths.SetRow(row, h), Ys: s.Ys.SetRow(row, s.Y),
		Ends: s.Ends.SetRow(row, tensor.Select(ends, s.Next, int32(-1))),
	}
}

// norm returns the root mean square of v relative to the tolerances for values of magnitude y.
func (a *adaptive) norm(v, y tensor.Value) tensor.Value {
	return against(v, a.tolerance(y))
}

func (a *adaptive) tolerance(y tensor.Value) tensor.Value { return y.Mul(a.relative).Add(a.absolute) }

func against(v, most tensor.Value) tensor.Value { return v.Div(most).Square().Mean().Sqrt() }

// error is like norm, but also bounds the relative error of small values unless plain is true.
func (a *adaptive) error(v, y, plain tensor.Value) tensor.Value {
	most := a.tolerance(y)
	if a.small {
		tiny := 1e-200
		if y.DType() == tensor.F32 {
			tiny = 1e-30
		}
		most = tensor.Select(plain, most, most.Min(y.Mul(smallest).Add(tiny)))
	}
	return against(v, most)
}

// first returns the length of the first step (Hairer, Nørsett & Wanner 1993, section II.4, "starting step size").
func (a *adaptive) first(t0, y tensor.Value, uses []tensor.Value) tensor.Value {
	f0 := a.f.at(t0, y, uses)
	d0, d1 := a.norm(y, y.Abs()), a.norm(f0, y.Abs())
	h0 := tensor.Select(d0.Lt(1e-5).Or(d1.Lt(1e-5)), 1e-6, d0.Div(d1).Mul(0.01))
	f1 := a.f.at(t0.Add(h0), y.Add(h0.Mul(f0)), uses)
	d2 := a.norm(f1.Sub(f0), y.Abs()).Div(h0)
	steepest := d1.Max(d2)
	h1 := tensor.Select(steepest.Le(1e-15), h0.Mul(1e-3).Max(1e-6), steepest.Pow(-1/a.by.order()).Mul(math.Pow(0.01, 1/a.by.order())))
	return h0.Mul(100).Min(h1)
}

// returning is the state of the reverse pass: the cotangents of y before a step and of the captured values.
type returning struct {
	Left tensor.Value // i32, steps
	Y    tensor.Value
	Uses []tensor.Value
}

func (a *adaptive) reverse(args, out, ct []tensor.Value) []tensor.Value {
	t0, times, uses := args[1], args[2], args[3:]
	solution := out[0]
	end := returning{Left: out[5], Y: tensor.ZerosLike(args[0])}
	for _, v := range uses {
		if v.DType().IsFloat() {
			end.Uses = append(end.Uses, tensor.ZerosLike(v))
		}
	}
	tape := path{Times: out[1], Lengths: out[2], Ys: out[3], Ends: out[4]}
	end = a.unwind(end, tape, uses, ct[0])
	if a.tape < a.most {
		end = tensor.While(end, func(s returning) tensor.Value { return s.Left.Gt(0) }, func(s returning) returning {
			return a.unwind(s, a.integrate(args, func(p path) tensor.Value { return p.Taken.Lt(s.Left).And(p.Tried.Lt(a.most)) }), uses, ct[0])
		})
	}
	// The cotangents of the output times and of t0 follow from dy/dt at those times.
	_, slopes := tensor.ScanN(nil, []tensor.Value{times, solution, ct[0]}, a.m, false, func(_, x []tensor.Value) ([]tensor.Value, []tensor.Value) {
		return nil, []tensor.Value{a.f.at(x[0], x[1], uses).Mul(x[2]).Sum()}
	})
	return slices.Concat([]tensor.Value{end.Y, a.f.at(t0, args[0], uses).Mul(end.Y).Sum().Neg(), slopes[0]}, end.Uses)
}

// unwind backpropagates through the steps on a tape. ct is the cotangent of the solution.
func (a *adaptive) unwind(from returning, tape path, uses []tensor.Value, ct tensor.Value) returning {
	first := tensor.In(from.Left, int32(0))
	if a.tape < a.most { // a rejected step may have overwritten the oldest
		first = from.Left.Sub(a.tape - 1).Max(0)
	}
	return tensor.While(from,
		func(s returning) tensor.Value { return s.Left.Gt(first) },
		func(s returning) returning {
			k := a.row(s.Left.Sub(1))
			at := tape.Ends.Row(k)
			y := s.Y.Add(tensor.Select(at.Ge(0), ct.Row(at.Max(0)), 0.0))
			in := slices.Concat([]tensor.Value{tape.Times.Row(k), tape.Lengths.Row(k), tape.Ys.Row(k)}, uses, []tensor.Value{y})
			got, moved := a.back.ApplyWith(nil, in...)[1:], tape.Lengths.Row(k).Gt(0)
			next := returning{Left: s.Left.Sub(1), Y: tensor.Select(moved, got[0], y)}
			for i, v := range got[1:] {
				next.Uses = append(next.Uses, s.Uses[i].Add(tensor.Select(moved, v, 0.0)))
			}
			return next
		})
}
