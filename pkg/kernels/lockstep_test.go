package kernels_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// decided is Lockstep after a warmup that chose a number of steps.
type decided struct {
	kernels.Lockstep
	steps  float64
	oneWay bool // a planted bug: it never asks whether the way back would be made of longer steps
}

func (d decided) Init(t kernels.Target, e model.Env, position tensor.Value) kernels.LockstepState {
	s := d.Lockstep.Init(t, e, position)
	s.Result = tensor.In(position, vector(kernels.LockstepResult{Steps: d.steps}.Shared()...))
	return s
}

func (d decided) Tick(k rng.Key, t kernels.Target, e model.Env, p kernels.Params, s kernels.LockstepState) (kernels.LockstepState, tensor.Value) {
	if d.oneWay {
		s.Trial.Lowest = tensor.Select(s.Trial.Back, -1e300, s.Trial.Lowest)
	}
	return d.Lockstep.Tick(k, t, e, p, s)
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

// TestLockstepKeepsItsTarget starts from exact draws of a normal that is narrower than the metric, so that most steps are
// halved. One transition must leave the second moment as it is, and does not if the check of reversibility is removed.
func TestLockstepKeepsItsTarget(t *testing.T) {
	const draws, sd = 4000, 0.3
	for _, oneWay := range []bool{false, true} {
		in := []*tensor.Array{u64(11), u32(0), u32(0), vector(0), scalar(1.2), vector(1)}
		program := stepper(t, decided{kernels.Lockstep{Halving: recording(0.3)}, 1, oneWay}, normal(sd), in)
		random := rand.New(rand.NewPCG(2, 3))
		var sum, squares, halved float64
		for draw := range uint32(draws) {
			x := sd * random.NormFloat64()
			in[2], in[3] = u32(draw), vector(x)
			got := take(t, program, in)
			change := got.position[0]*got.position[0] - x*x
			sum, squares, halved = sum+change, squares+change*change, halved+got.own[0]
		}
		if z := sum / math.Sqrt(squares); math.Abs(z) > 4 != oneWay || halved < draws/3 {
			t.Errorf("one way %t: the second moment changes by %.1f standard errors, with %v halved steps", oneWay, z, halved)
		}
	}
}

// TestRprop: the climb reaches the typical set of coordinates whose scales differ by 10⁴.
func TestRprop(t *testing.T) {
	sd := []float64{1e-3, 0.1, 10}
	out := evaluate(t, []*tensor.Array{vector(1.5, -2, 1)}, func(v []tensor.Value) []tensor.Value {
		d := normal(sd...)
		logDensity, gradient := d.At(model.Env{}, v[0])
		from := kernels.Point{Position: v[0], Gradient: gradient, LogDensity: logDensity, Energy: logDensity}
		end, variance := kernels.Rprop(d, model.Env{}, from, tensor.In(v[0], int32(30)))
		return []tensor.Value{end.Position, variance}
	})
	for i, x := range out[0].Float64s() {
		if math.Abs(x) > 4*sd[i] {
			t.Errorf("element %d ends at %v, with sd %v", i, x, sd[i])
		}
	}
	if v := out[1].Float64s()[0]; v < 1e-8 || v > 1e-4 {
		t.Errorf("the narrowest variance, 1e-6, is estimated as %v", v)
	}
}
