package dist

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// GaussianStateSpaceDist is the distribution of the vector series x_t = Transition·x_(t-1) + e_t with normal
// innovations e_t.
type GaussianStateSpaceDist struct {
	shape
	Transition, Initial tensor.Value // […, n, n] and […, n]
	Noise               MultivariateNormalDist
}

// GaussianStateSpace returns the distribution of a series of steps ≥ 1 vectors. Each is the transition matrix times the
// previous vector, plus a draw from noise. initial is the state before the first step; nil means zeros.
func GaussianStateSpace(steps int, transition any, noise MultivariateNormalDist, initial any) GaussianStateSpaceDist {
	const name = "GaussianStateSpace"
	if steps < 1 {
		tensor.Fail(name, "num_steps is %d, want at least 1", steps)
	}
	n := noise.event[0]
	if initial == nil {
		initial = make([]float64, n)
	}
	p := newParams(name)
	d := GaussianStateSpaceDist{
		Transition: p.take("transition_matrix", transition, 2, "a finite number", isFinite),
		Initial:    p.take("initial_value", initial, 1, "a finite number", isFinite), Noise: noise,
	}
	if d.Transition.Dim(-1) != n || d.Transition.Dim(-2) != n || d.Initial.Dim(-1) != n {
		tensor.Fail(name, "transition_matrix is %s and initial_value %s, want %d×%d and %d numbers, as the noise has", d.Transition, d.Initial, n, n, n)
	}
	own := p.shape(steps, n)
	batch, ok := tensor.BroadcastShapes(own.batch, noise.batch)
	if !ok {
		tensor.Fail(name, "batch shape %v of the noise does not broadcast with %v", noise.batch, own.batch)
	}
	d.shape = shape{batch, own.event}
	return d
}

func (d GaussianStateSpaceDist) Support() Constraint               { return RealMatrix }
func (d GaussianStateSpaceDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// LogProb sums the log densities of the innovations, which it computes for all steps at once.
func (d GaussianStateSpaceDist) LogProb(x tensor.Value) tensor.Value {
	steps, n := d.event[0], d.event[1]
	lead, ok := tensor.BroadcastShapes(x.Shape()[:x.Rank()-2], d.batch)
	if !ok {
		tensor.Fail("GaussianStateSpace", "value %s does not broadcast with batch shape %v", x, d.batch)
	}
	x = x.BroadcastTo(slices.Concat(lead, d.event)...)
	before := d.Initial.ExpandDims(-2).BroadcastTo(slices.Concat(lead, []int{1, n})...)
	if steps > 1 {
		before = tensor.Concat(-2, before, x.Slice(-2, 0, steps-1))
	}
	innovations := x.Sub(before.MatMul(d.Transition.SwapAxes(-1, -2)))
	noise := d.Noise
	if len(noise.batch) > 0 { // an axis for the steps
		noise.Loc, noise.factor = noise.Loc.ExpandDims(-2), noise.factor.ExpandDims(-3)
		noise.batch = append(slices.Clone(noise.batch), 1)
	}
	return d.full(noise.LogProb(innovations).Sum(-1))
}

func (d GaussianStateSpaceDist) Sample(k rng.Key, sample ...int) tensor.Value {
	lead := slices.Concat(sample, d.batch)
	n := d.event[1]
	noise := Expand(d.Noise, d.batch...).Sample(k, append([]int{d.event[0]}, sample...)...)
	start := tensor.In(k.Seed, d.Initial.BroadcastTo(slices.Concat(lead, []int{n})...))
	turn := d.Transition.SwapAxes(-1, -2)
	_, path := tensor.Scan(start, noise, func(x, e tensor.Value) (tensor.Value, tensor.Value) {
		x = x.ExpandDims(-2).MatMul(turn).Squeeze(-2).Add(e)
		return x, x
	})
	axes := make([]int, 0, path.Rank()) // move the step axis after the batch
	for i := range lead {
		axes = append(axes, i+1)
	}
	return path.Transpose(append(axes, 0, len(lead)+1)...)
}

// EulerMaruyamaDist is the Euler–Maruyama discretisation of the stochastic differential equation dx = drift·dt +
// diffusion·dW at given times.
type EulerMaruyamaDist struct {
	shape
	Times   tensor.Value // [steps]
	Initial Distribution
	sde     func(x, t tensor.Value) (drift, diffusion tensor.Value)
	from    tensor.Value // the state at Times[0], excluded from the event; if absent, the event starts with a draw from Initial
}

// EulerMaruyama returns the distribution of a path at the increasing times t. The first value is drawn from initial, a
// scalar distribution. sde returns the drift and the diffusion > 0 at states x and times t, elementwise.
func EulerMaruyama(t any, sde func(x, t tensor.Value) (drift, diffusion tensor.Value), initial Distribution) EulerMaruyamaDist {
	p := newParams("EulerMaruyama")
	times := p.take("t", t, 1, "a finite number", isFinite)
	if times.Rank() != 1 || times.Dim(0) < 2 || len(initial.Event()) > 0 {
		tensor.Fail("EulerMaruyama", "t is %s and a start has shape %v, want two times or more and a number", times, initial.Event())
	}
	return EulerMaruyamaDist{shape: shape{initial.Batch(), []int{times.Dim(0)}}, Times: times, Initial: initial, sde: sde}
}

func (d EulerMaruyamaDist) Support() Constraint               { return RealVector }
func (d EulerMaruyamaDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

func (d EulerMaruyamaDist) LogProb(x tensor.Value) tensor.Value {
	if d.from.IsValid() {
		lead := d.lead("EulerMaruyama", x)
		x = tensor.Concat(-1, d.from.BroadcastTo(lead...).ExpandDims(-1), x.BroadcastTo(slices.Concat(lead, d.event)...))
	}
	n := d.Times.Dim(0)
	t, step := d.Times.Slice(0, 0, n-1), d.Times.Slice(0, 1, n).Sub(d.Times.Slice(0, 0, n-1))
	from := x.Slice(-1, 0, n-1)
	drift, diffusion := d.sde(from, t)
	scale := diffusion.Mul(step.Sqrt())
	z := x.Slice(-1, 1, n).Sub(from).Sub(drift.Mul(step)).Div(scale)
	steps := z.Square().Mul(-0.5).Sub(scale.Log().Add(halfLog2Pi)).Sum(-1)
	if d.from.IsValid() {
		return d.full(steps)
	}
	return d.full(d.Initial.LogProb(x.Take(0, -1)).Add(steps))
}

// moving is the loop state while sampling a path.
type moving struct{ At, Time tensor.Value }

func (d EulerMaruyamaDist) Sample(k rng.Key, sample ...int) tensor.Value {
	n, lead := d.Times.Dim(0), slices.Concat(sample, d.batch)
	var start tensor.Value
	if d.from.IsValid() {
		start = tensor.In(k.Seed, d.from.BroadcastTo(lead...))
	} else {
		start = Expand(d.Initial, d.batch...).Sample(k.Fold(0), sample...)
	}
	z := k.Fold(1).Normal(slices.Concat([]int{n - 1}, lead)...)
	times := tensor.In(k.Seed, d.Times)
	type stride struct{ Next, Noise tensor.Value }
	_, path := tensor.Scan(moving{start, times.At(0)}, stride{times.Slice(0, 1, n), z}, func(s moving, next stride) (moving, tensor.Value) {
		step := next.Next.Sub(s.Time)
		drift, diffusion := d.sde(s.At, s.Time)
		x := s.At.Add(drift.Mul(step)).Add(diffusion.Mul(step.Sqrt()).Mul(next.Noise))
		return moving{x, next.Next}, x
	})
	axes := make([]int, 0, path.Rank())
	for i := range lead {
		axes = append(axes, i+1)
	}
	path = path.Transpose(append(axes, 0)...)
	if d.from.IsValid() {
		return path
	}
	return tensor.Concat(-1, start.ExpandDims(-1), path)
}
