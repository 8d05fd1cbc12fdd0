package kernels_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// decided is Lockstep after a warmup that chose a number of steps.
type decided struct {
	kernels.Lockstep
	steps, most float64
}

func (d decided) Init(t kernels.Target, e model.Env, position tensor.Value) kernels.LockstepState {
	s := d.Lockstep.Init(t, e, position)
	s.Result = tensor.In(position, vector(kernels.LockstepResult{Steps: d.steps, MostSteps: d.most}.Shared()...))
	return s
}

func recording(maxEnergyChange float64) kernels.Halving {
	h := kernels.DefaultHalving()
	h.Record, h.MaxEnergyChange = true, maxEnergyChange
	return h
}

// TestLockstepHandsOverToNUTS: with no number of steps, the transitions are those of NUTS with step halving, to the bit.
func TestLockstepHandsOverToNUTS(t *testing.T) {
	in := []*tensor.Array{u64(3), u32(0), u32(0), vector(-2, 0.1, 0.2), scalar(0.8), vector(1, 1, 1)}
	nuts, frozen := stepper(t, recording(4), funnel(3), in), stepper(t, decided{Lockstep: kernels.Lockstep{Halving: recording(4)}}, funnel(3), in)
	halved := 0.0
	for draw := range uint32(60) {
		in[2] = u32(draw)
		want, got := take(t, nuts, in), take(t, frozen, in)
		if !slices.Equal(got.position, want.position) || got.steps != want.steps || got.depth != want.depth || got.accept != want.accept {
			t.Fatalf("draw %d: got %+v, want %+v", draw, got, want)
		}
		in[3], halved = vector(want.position...), halved+want.own[0]
	}
	if halved == 0 {
		t.Error("no step was halved")
	}
}

// TestLockstepIsExactForNormal: on a normal target a trajectory is a rotation by its steps, with or without halving.
func TestLockstepIsExactForNormal(t *testing.T) {
	sd := []float64{0.1, 1, 7}
	for _, h := range []kernels.Halving{kernels.DefaultHalving(), recording(4)} {
		for _, steps := range []int{1, 2, 5} {
			in := []*tensor.Array{u64(5), u32(0), u32(uint32(steps)), vector(0.2, -1, 3), scalar(1.3), vector(sd...)}
			got := take(t, stepper(t, decided{Lockstep: kernels.Lockstep{Halving: h}, steps: float64(steps)}, normal(sd...), in), in)
			if got.accept < 1-1e-10 || got.steps != steps || got.depth != 0 {
				t.Errorf("%d steps: %+v", steps, got)
			}
			angle := got.size * float64(steps)
			for i, p := range momentum(t, in) {
				if want := in[3].Float64s()[i]*math.Cos(angle) + sd[i]*p*math.Sin(angle); math.Abs(got.position[i]-want) > 1e-10 {
					t.Errorf("%d steps: element %d is %v, want %v", steps, i, got.position[i], want)
				}
			}
		}
	}
}

// plainPhase is a point in phase space under a unit metric, for a reference in plain Go.
type plainPhase struct {
	q, p   []float64
	energy float64
}

// walk makes a step of size eps as 2^halvings of kick, rotation and kick about the standard normal. ok is false if the
// energy varies by more than most.
func (z plainPhase) walk(d density, halvings int, eps, most float64) (_ plainPhase, ok bool) {
	z.q, z.p, eps = slices.Clone(z.q), slices.Clone(z.p), eps/float64(int(1)<<halvings)
	kick := func() {
		logDensity, gradient := d.plain(z.q)
		z.energy = -logDensity
		for i := range z.p {
			z.p[i] += math.Tan(eps/2) * (gradient[i] + z.q[i])
			z.energy += z.p[i] * z.p[i] / 2
		}
	}
	low, high := z.energy, z.energy
	for range 1 << halvings {
		kick()
		for i := range z.q {
			z.q[i], z.p[i] = z.q[i]*math.Cos(eps)+z.p[i]*math.Sin(eps), z.p[i]*math.Cos(eps)-z.q[i]*math.Sin(eps)
		}
		kick()
		if low, high = min(low, z.energy), max(high, z.energy); !(high-low <= most) {
			return z, false
		}
	}
	return z, true
}

// step makes a step with the fewest sufficient halvings. ok is false if there are none, or the way back needs fewer.
func (z plainPhase) step(d density, eps, most float64) (_ plainPhase, ok bool) {
	for n := range kernels.DefaultHalving().MaxHalvings + 1 {
		if end, ok := z.walk(d, n, eps, most); ok {
			for m := range n {
				if _, coarser := end.walk(d, m, -eps, most); coarser {
					return z, false
				}
			}
			return end, true
		}
	}
	return z, false
}

// TestLockstepMatchesReference compares trajectories in a funnel with the plain ones: their ends, their acceptance
// probabilities, and which of them are rejected as irreversible.
func TestLockstepMatchesReference(t *testing.T) {
	const steps, most = 3, 0.5
	d, random := funnel(3), rand.New(rand.NewPCG(testseed.Shift(2), 3))
	in := []*tensor.Array{u64(11), u32(0), u32(0), vector(0, 0, 0), scalar(1), vector(1, 1, 1)}
	program := stepper(t, decided{Lockstep: kernels.Lockstep{Halving: recording(most)}, steps: steps}, d, in)
	var abandoned, halved int
	for draw := range uint32(150) {
		v := 2 * random.NormFloat64()
		from := []float64{v, math.Exp(v/2) * random.NormFloat64(), math.Exp(v/2) * random.NormFloat64()}
		in[2], in[3] = u32(draw), vector(from...)
		got := take(t, program, in)
		start, _ := plainPhase{from, momentum(t, in), 0}.walk(d, 0, 0, math.Inf(1))
		z, ok := start, true
		for i := 0; i < steps && ok; i++ {
			z, ok = z.step(d, got.size, most)
		}
		accept, stays := min(1, math.Exp(start.energy-z.energy)), slices.Equal(got.position, from)
		if !ok {
			accept, abandoned = 0, abandoned+1
		} else if got.own[0] > 0 && !stays {
			halved++
		}
		moved := ok && slices.EqualFunc(got.position, z.q, func(a, b float64) bool { return near(a, b, 1e-8) })
		if !near(got.accept, accept, 1e-8) || !moved && (!stays || accept == 1) {
			t.Errorf("draw %d: got %+v, want %v with probability %v", draw, got, z.q, accept)
		}
	}
	if abandoned < 10 || halved < 10 {
		t.Errorf("only %d trajectories were abandoned, and %d accepted with halved steps", abandoned, halved)
	}
}

// TestLockstepSteps: the kernel makes the steps of StepsAt, which takes each number in its range about equally often.
func TestLockstepSteps(t *testing.T) {
	in := []*tensor.Array{u64(5), u32(0), u32(0), vector(0.2), scalar(0.3), vector(1)}
	program := stepper(t, decided{Lockstep: kernels.Lockstep{Halving: recording(4)}, steps: 3, most: 6}, normal(1), in)
	counts := map[int]int{}
	for draw := range uint32(40) {
		in[2] = u32(draw)
		want := kernels.StepsAt(draw, 3, 6)
		if counts[want]++; take(t, program, in).steps != want {
			t.Errorf("draw %d does not have %d steps", draw, want)
		}
	}
	for steps := 3; steps <= 6; steps++ {
		if counts[steps] < 8 || counts[steps] > 12 {
			t.Errorf("%d of 40 trajectories have %d steps", counts[steps], steps)
		}
	}
}
