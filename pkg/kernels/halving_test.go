package kernels_test

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// funnel is Neal's funnel: v ~ N(0, 3), and the other coordinates ~ N(0, exp(v/2)).
func funnel(dim int) density {
	first := make([]float64, dim)
	first[0] = 1
	n := float64(dim - 1)
	return density{
		dim: dim,
		traced: func(q tensor.Value) (tensor.Value, tensor.Value) {
			v := q.At(0)
			x := q.Sub(v.Mul(first))
			precision := v.Neg().Exp()
			half := x.Square().Sum().Mul(precision).Mul(0.5)
			gv := v.Div(-9.0).Add(half).Sub(n / 2)
			return v.Square().Div(-18.0).Sub(half).Sub(v.Mul(n / 2)), x.Mul(precision).Neg().Add(gv.Mul(first))
		},
		plain: func(q []float64) (float64, []float64) {
			v, g, precision := q[0], make([]float64, dim), math.Exp(-q[0])
			half := 0.0
			for i := 1; i < dim; i++ {
				half += q[i] * q[i] * precision / 2
				g[i] = -q[i] * precision
			}
			g[0] = -v/9 + half - n/2
			return -v*v/18 - half - v*n/2, g
		},
	}
}

// walk replaces a step of size eps by 2^halvings micro steps, stopping if the energy changes by more than most.
func (r *recursive) walk(z *node, halvings int, eps, most float64) (*node, bool) {
	low, high := z.energy, z.energy
	for range 1 << halvings {
		z = r.leap(z, eps/float64(int(1)<<halvings))
		r.gradients++
		low, high = min(low, z.energy), max(high, z.energy)
		if !r.decide(high-low, most) {
			return z, false
		}
	}
	return z, true
}

// halved makes a macro step as Halving does: with the fewest sufficient halvings, provided that the reverse step needs
// as many.
func (r *recursive) halved(z *node, eps float64) (end *node, ok bool) {
	for n := 0; n <= r.halvings; n++ {
		end, ok = r.walk(z, n, eps, r.most)
		if !ok {
			if n == 0 {
				r.split++
			}
			continue
		}
		for m := n - 1; m >= 0; m-- {
			if _, longer := r.walk(end, m, -eps, r.most); longer {
				r.irreversible++
				return nil, false
			}
		}
		if n > 0 {
			r.refined++
		}
		return end, true
	}
	r.diverging = true
	return nil, false
}

// TestHalvingMatchesRecursion compares Halving with the recursive reference, like TestNUTSMatchesRecursion.
func TestHalvingMatchesRecursion(t *testing.T) {
	const maxDepth, trials = 6, 60
	for name, c := range map[string]struct {
		d                density
		eps, most, start float64 // start: scale of the first position
	}{"funnel": {funnel(4), 1.5, 1, 0.5}, "banana": {banana(3), 0.8, 0.5, 0.5}, "scales": {normal(0.05, 1), 0.4, 2, 0.5}, "walled": {walled(2), 1.5, 0.5, 0.2}} {
		random := rand.New(rand.NewPCG(1, 2))
		factor := make([]float64, c.d.dim)
		for i := range factor {
			factor[i] = 1
		}
		in := []*tensor.Array{u64(0), u32(0), u32(0), vector(factor...), scalar(1), vector(factor...)}
		programs := make(map[bool]func([]*tensor.Array) step)
		for _, abreast := range []bool{false, true} {
			k := kernels.Halving{NUTS: kernels.NUTS{MaxTreeDepth: maxDepth, Abreast: abreast}, MaxEnergyChange: c.most, MaxHalvings: 4}
			k.Record = true
			p := stepper(t, k, c.d, in)
			programs[abreast] = func(in []*tensor.Array) step { return take(t, p, in) }
		}
		skipped, refined, irreversible, diverged := 0, 0, 0, 0
		for trial := range trials {
			q := make([]float64, c.d.dim)
			for i := range q {
				q[i] = c.start * random.NormFloat64()
			}
			r := &recursive{d: c.d, eps: c.eps * math.Exp(-random.Float64()), inverseMass: factor, maxDepth: maxDepth,
				seed: random.Uint64(), draw: uint32(trial), most: c.most, halvings: 4}
			in := []*tensor.Array{u64(r.seed), u32(0), u32(r.draw), vector(q...), scalar(r.eps), vector(factor...)}
			want := r.sample(q, momentum(t, in))
			if r.margin < 1e-9 {
				skipped++
				continue
			}
			for _, program := range programs {
				got := program(in)
				requireSame(t, trial, got, want)
				halved, abandoned, stepError := int(got.own[0]), int(got.own[1]), got.own[2]
				if halved != r.split || abandoned != r.irreversible || (stepError <= c.most) != (r.split == 0) {
					t.Errorf("%s, trial %d: statistics %v, want %d halved steps, %d abandoned", name, trial, got.own, r.split, r.irreversible)
				}
			}
			refined, irreversible = refined+r.refined, irreversible+r.irreversible
			if want.diverging {
				diverged++
			}
		}
		if skipped > trials/10 || refined < 3 || name != "scales" && irreversible == 0 {
			t.Errorf("%s: %d steps in shorter ones, %d without a way back, %d of %d skipped", name, refined, irreversible, skipped, trials)
		}
		t.Logf("%s: %d steps in shorter ones, %d without a way back, %d divergences, %d skipped", name, refined, irreversible, diverged, skipped)
	}
}
