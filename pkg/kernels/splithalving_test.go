package kernels_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// splitTrial integrates a trajectory of Split in plain Go. It stops, and fails, once the energy's range exceeds a limit.
func splitTrial(d density, q, p []float64, step float64, steps int, limit float64) (end, momentum []float64, energyError float64, made int, ok bool) {
	q, p = slices.Clone(q), slices.Clone(p)
	kick := func(by float64) (energy float64) {
		logDensity, gradient := d.plain(q)
		for i := range p {
			p[i] += by * gradient[i]
			energy += p[i] * p[i] / 2
		}
		return energy - logDensity
	}
	energies := []float64{kick(0)}
	for ok = true; made < steps && ok; made++ {
		kick(math.Tan(step / 2))
		for i := range q {
			q[i] += math.Sin(step) * p[i]
		}
		energies = append(energies, kick(math.Tan(step/2)))
		ok = slices.Max(energies)-slices.Min(energies) <= limit
	}
	return q, p, energies[made] - energies[0], made, ok
}

// TestSplitHalving compares transitions with a plain implementation, and those without a retry with Split.
func TestSplitHalving(t *testing.T) {
	d, k, random := banana(2), kernels.DefaultSplitHalving(), rand.New(rand.NewPCG(7, 0))
	in := []*tensor.Array{u64(0), u32(0), u32(0), vector(0, 0), scalar(1), vector(1, 1)}
	halving, plain := stepper(t, k, d, in), stepper(t, kernels.Split{}, d, in)
	outcomes := map[string]int{}
	for range 300 {
		x := random.NormFloat64()
		q := []float64{x, x*x - 1 + random.NormFloat64()/2}
		in[0], in[3], in[4] = u64(random.Uint64()), vector(q...), scalar(math.Pi/2/float64(1+random.IntN(3)))
		got, first := take(t, halving, in), take(t, plain, in)

		var end, p []float64
		var energyError float64
		halvings, steps, made := -1, 0, 0
		for ok := false; !ok; steps += made {
			halvings++
			end, p, energyError, made, ok = splitTrial(d, q, momentum(t, in), math.Ldexp(first.size, -halvings), first.steps<<halvings, k.MaxEnergyChange)
		}
		outcome, accept := "unhalved", math.Exp(min(0, -energyError))
		for h := halvings - 1; h >= 0 && accept > 0; h-- {
			_, _, _, made, ok := splitTrial(d, end, p, -math.Ldexp(first.size, -h), first.steps<<h, k.MaxEnergyChange)
			outcome, steps = "halved", steps+made
			if ok {
				outcome, accept = "irreversible", 0
			}
		}
		outcomes[outcome]++

		moved := !slices.Equal(got.position, q)
		arrived := accept > 0 && near(got.position[0], end[0], 1e-8) && near(got.position[1], end[1], 1e-8)
		if got.steps != steps || !near(got.accept, accept, 1e-8) || got.diverging || (moved && !arrived) || (accept == 1 && !moved) {
			t.Errorf("%s from %v: got %+v, want %d steps to %v with the probability %v", outcome, q, got, steps, end, accept)
		}
		if halvings == 0 && !slices.Equal(got.position, first.position) {
			t.Errorf("without a retry the draw is %v, and that of Split %v", got.position, first.position)
		}
	}
	if len(outcomes) != 3 {
		t.Errorf("not all outcomes were tested: %v", outcomes)
	}
}

// TestSplitHalvingDiverges has a target that is too narrow for the shortest step.
func TestSplitHalvingDiverges(t *testing.T) {
	in := []*tensor.Array{u64(1), u32(0), u32(0), vector(1e-4), scalar(1), vector(1)}
	if got := take(t, stepper(t, kernels.DefaultSplitHalving(), normal(1e-4), in), in); !got.diverging || got.position[0] != 1e-4 {
		t.Errorf("got %+v", got)
	}
}
