package ode

import (
	"cmp"
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Names of the adaptive methods' calls in programs, by which solver failures are detected.
const (
	nameDormandPrince = "ode.DormandPrince"
	nameRosenbrock    = "ode.Rosenbrock"
	nameStan          = "ode.Stan." // the name of Stan's function follows
)

// Defaults of the adaptive methods.
const (
	defaultRelative = 1e-6
	defaultAbsolute = 1e-6
	defaultMaxSteps = 1000
)

// Step size control factors (Hairer, Nørsett & Wanner 1993, section II.4).
const (
	safety  = 0.9
	least   = 0.2
	largest = 10.0
)

// adaptive integrates with adaptive step size control. Steps are shortened to end at each output time.
type adaptive struct {
	name               string
	relative, absolute float64
	most, perOutput    int  // limits on attempted steps: in total, and between two output times (0 for none)
	maxNorm            bool // each element must meet the tolerances, and not only their root mean square
	small              bool // also bound the relative error of values below absolute
	growing            bool // likewise, but only while they grow, when later steps amplify their errors
	allOrNone          bool // a failure makes all outputs NaN, and so saves the reverse pass
	switches           bool // to Rosenbrock's method, if the equation proves stiff
	by                 pair

	f      *system
	phases []phase // of by, and then of the method to switch to, if any
	m      int     // number of output times
	rows   int     // of the tape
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

// keepsStages reports whether a step's stages are kept, to predict the next step's and for the reverse pass.
func (a *adaptive) keepsStages() bool { return a.by == radau{} }

func (a *adaptive) solve(p *problem) tensor.Value {
	a.m = p.times.Dim(0)
	a.most = min(a.most, math.MaxInt32)
	a.perOutput = min(cmp.Or(a.perOutput, a.most), a.most)
	a.rows = baseTape + tapePerOutput*a.m
	if a.keepsStages() {
		a.rows /= stages // the same memory, for steps that are several times as long
	}
	a.rows = min(a.rows, a.most+1)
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
	a.f = &system{Func: must(tensor.Trace("derivative", float, params, func(in []tensor.Value) []tensor.Value {
		env := tensor.Env{}
		for i, v := range uses {
			env[v] = in[2+i]
		}
		return tensor.CopyRegion(r, env, in[:2], nil)
	}))}
	first, err := a.by.phase(a)
	if err != nil {
		panic(err) // recovered by the enclosing trace
	}
	a.phases = []phase{first}
	if a.maySwitch(y.Size()) {
		if stiff, err := (rodas{}).phase(a); err == nil { // it needs second derivatives, which some functions lack
			a.phases = append(a.phases, stiff)
		}
	}
}

func must(f *tensor.Func, err error) *tensor.Func {
	if err != nil {
		panic(err) // recovered by the enclosing trace
	}
	return f
}

// stepper is all that determines the further steps of a solve.
type stepper struct {
	Time, Length, Y tensor.Value // Length is the next step size
	Tried, Taken    tensor.Value // i32, attempted and accepted steps
	SinceOutput     tensor.Value // i32, attempts since the last output time
	Stalled         tensor.Value // i32, attempts since the time last advanced
	Next            tensor.Value // i32, index of the next output time
	Stiff           tensor.Value // i32, recent attempts that stability limited, less the others
	Switched        tensor.Value // i32, accepted steps before the second phase, or never
	Accepted        tensor.Value // the length of the last accepted step; at first, one that changes y by 1 % at most
	Expected        tensor.Value // bound on the error of the next attempt, unless rounding dominates
	Rounding        tensor.Value // bool: rounding dominates the error of small values, so shorter steps don't help
	Increments      tensor.Value // as in attempt, of the last accepted step; only if keepsStages
}

// path is the state of the forward pass.
type path struct {
	At   stepper
	Out  tensor.Value // y at each output time
	Used tensor.Value // i32, accepted steps up to the last output time that was reached
	Tape tape
}

// outcome lists the results of a solver's call. bundle.WatchSolvers reads them by position, also in earlier releases.
type outcome struct {
	Solution    tensor.Value
	Tape        tape
	Taken, Used tensor.Value // as in stepper and path
	Stalled     tensor.Value // bool: the solve ended because the time no longer advanced
	Switched    tensor.Value // as in stepper
}

// start returns the stepper at the initial time. args are y, t0, the output times and the captured values.
func (a *adaptive) start(c control, args []tensor.Value) stepper {
	y, t0 := args[0], args[1]
	zero := tensor.In(y, int32(0))
	length := a.first(c, t0, y, args[3:])
	s := stepper{
		Time: t0, Length: length, Y: y,
		Tried: zero, Taken: zero, SinceOutput: zero, Stalled: zero, Next: zero,
		Stiff: zero, Switched: tensor.In(y, never),
		Accepted: length.Mul(0.01), Expected: tensor.In(y, math.Inf(1)), Rounding: tensor.In(y, false),
	}
	if a.keepsStages() {
		s.Increments = tensor.In(y, tensor.Zeros(y.DType(), y.Size(), stages))
	}
	return s
}

// integrate takes steps until the last output time, a failure, or the given count of accepted steps.
func (a *adaptive) integrate(c control, from stepper, args []tensor.Value, until any) path {
	float := from.Y.DType()
	states := func(n int) tensor.Value { return tensor.Zeros(float, append([]int{n}, from.Y.Shape()...)...) }
	empty := tape{
		Times: tensor.Zeros(float, a.rows), Lengths: tensor.Zeros(float, a.rows),
		Ys: states(a.rows), Ends: tensor.Zeros(tensor.I32, a.rows),
	}
	if a.keepsStages() {
		empty.Ys = tensor.Zeros(float, a.rows, from.Y.Size(), stages)
	}
	p := path{At: from, Out: states(a.m), Used: tensor.Lift(int32(0)), Tape: empty}
	for i := range a.phases {
		more := func(p path) tensor.Value {
			current := p.At.Switched.Eq(never).Or(i > 0)
			return p.At.Next.Lt(a.m).And(p.At.Taken.Lt(until)).And(c.allows(p.At)).And(current)
		}
		p = tensor.While(p, more, func(p path) path { return a.advance(c, i, p, args[2], args[3:]) })
	}
	return p
}

func (a *adaptive) forward(args []tensor.Value) []tensor.Value {
	y := args[0]
	c := a.control(y)
	end := a.integrate(c, a.start(c, args), args, math.MaxInt32)
	if a.allOrNone {
		failed := end.At.Next.Lt(a.m)
		end.At.Next = tensor.Select(failed, int32(0), end.At.Next)
		end.Used = tensor.Select(failed, int32(0), end.Used)
	}
	reached := tensor.Iota(tensor.I32, 0, a.m).Lt(end.At.Next).Reshape(append([]int{a.m}, slices.Repeat([]int{1}, y.Rank())...)...)
	return tensor.Flatten(outcome{
		Solution: tensor.Select(reached.BroadcastTo(end.Out.Shape()...), end.Out, math.NaN()),
		Tape:     end.Tape,
		Taken:    end.At.Taken,
		Used:     end.Used,
		Stalled:  end.At.Stalled.Ge(maxStalled),
		Switched: end.At.Switched,
	})
}

// advance attempts a step of the given phase. The next attempt overwrites what a rejected step has written.
func (a *adaptive) advance(c control, phase int, p path, times tensor.Value, uses []tensor.Value) path {
	s, by := p.At, a.phases[phase]
	rest := times.Row(s.Next).Sub(s.Time)
	still := rest.Gt(0).And(rest.IsFinite()).Not() // a repeated output time; a decreasing or non-finite one gives NaN
	ends := s.Length.Ge(rest).Or(still)
	h := tensor.Select(ends, rest, s.Length)
	step := by.try(c, s, h, uses)
	y := tensor.Select(still, tensor.Select(rest.Eq(0), s.Y, math.NaN()), step.y)
	tolerance := c.stepTolerance(s, y)
	size := tensor.Select(still, 0.0, c.norm(step.err, tolerance))
	good := size.Le(1)
	arrives := good.And(ends)
	factor := tensor.Select(size.Gt(0), size.Pow(-1/by.order).Mul(safety).Clamp(least, largest), largest)
	factor = tensor.Select(size.IsFinite(), factor, least)
	length := h.Mul(factor)
	time := tensor.Select(good, tensor.Select(ends, times.Row(s.Next), s.Time.Add(h)), s.Time)
	next := stepper{
		Time:        time,
		Length:      tensor.Select(arrives, length.Max(s.Length), length), // a shortened step says little about the next size
		Y:           tensor.Select(good, y, s.Y),
		Tried:       s.Tried.Add(1),
		Taken:       s.Taken.Add(good.Convert(tensor.I32)),
		SinceOutput: tensor.Select(arrives, int32(0), s.SinceOutput.Add(1)),
		Stalled:     tensor.Select(arrives.Or(time.Gt(s.Time)), int32(0), s.Stalled.Add(1)),
		Next:        s.Next.Add(arrives.Convert(tensor.I32)),
		Stiff:       s.Stiff,
		Switched:    s.Switched,
		Accepted:    tensor.Select(good.And(still.Not()), h, s.Accepted),
		Expected:    tensor.Select(good, math.Inf(1), size.Mul(factor).Mul(factor).Mul(factor)), // a loose bound: the error scales with h⁵
		Rounding:    s.Rounding.Or(size.Gt(s.Expected.Max(1)).And(h.Le(s.Accepted))),            // the bound doesn't hold for far too long a step
	}
	if phase < len(a.phases)-1 {
		next = a.detectStiffness(c, next, step, tolerance)
	}
	states := s.Y
	if a.keepsStages() {
		next.Increments = tensor.Select(good.And(still.Not()), step.increments, s.Increments)
		states = s.Y.Reshape(-1, 1).Add(step.increments)
	}
	row := a.row(s.Taken)
	recorded := tape{
		Times:   p.Tape.Times.SetRow(row, s.Time),
		Lengths: p.Tape.Lengths.SetRow(row, h),
		Ys:      p.Tape.Ys.SetRow(row, states),
		Ends:    p.Tape.Ends.SetRow(row, tensor.Select(ends, s.Next, int32(-1))),
	}
	return path{At: next, Out: p.Out.SetRow(s.Next, y), Used: tensor.Select(arrives, next.Taken, p.Used), Tape: recorded}
}

// rootOfHundredth holds 0.01^(1/order) for each method's order, because the bits of math.Pow depend on the CPU.
var rootOfHundredth = map[float64]float64{4: 0.3162277660168379, 5: 0.3981071705534972, 6: 0.46415888336127786}

// first returns the length of the first step (Hairer, Nørsett & Wanner 1993, section II.4, "starting step size").
func (a *adaptive) first(c control, t0, y tensor.Value, uses []tensor.Value) tensor.Value {
	f0, tolerance := a.f.at(t0, y, uses), c.tolerance(y.Abs())
	d0, d1 := c.norm(y, tolerance), c.norm(f0, tolerance)
	h0 := tensor.Select(d0.Lt(1e-5).Or(d1.Lt(1e-5)), 1e-6, d0.Div(d1).Mul(0.01))
	f1 := a.f.at(t0.Add(h0), y.Add(h0.Mul(f0)), uses)
	d2 := c.norm(f1.Sub(f0), tolerance).Div(h0)
	order := a.phases[0].order
	steepest := d1.Max(d2)
	h1 := tensor.Select(steepest.Le(1e-15), h0.Mul(1e-3).Max(1e-6), steepest.Pow(-1/order).Mul(rootOfHundredth[order]))
	h := h0.Mul(100).Min(h1)
	return tensor.Select(h.Gt(0), h, 1e-6) // the trial step may have left the domain of f
}
