// Package jumps finds the normal approximations between which tempering and SMC propose jumps, and that bridge sampling
// weighs: those of modes, by multi-start L-BFGS (modesearch.go), and those of wide components (wide.go).
package jumps

import (
	"cmp"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric/lanes"
	"github.com/drey-sampler/drey/internal/numeric/normal"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/density"
	"github.com/drey-sampler/drey/internal/posterior/modemass"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
)

// Config configures Search.
type Config struct {
	Centre, Scale []float64 // of the region that starting points come from
	Evaluations   int       // gradient budget, after which no further optimisation starts; each search for wide components gets half
	Seed          uint64
}

const (
	// MaxDim bounds the dimension of a search. Each mode costs a Hessian, and random starts find little in more
	// dimensions.
	MaxDim = 100
	// maxModes accommodates the 24 labellings of a four-component mixture. maxCandidates bounds memory during a search.
	maxModes, maxCandidates = 32, 256
	// Two optimisation results count as the same mode if their squared Mahalanobis distance and their difference in log
	// density are below sameMode, which is ten times the tolerance of package lbfgs.
	sameMode = 0.1
)

// Search returns the modes that multi-start optimisation finds and the wide components around them, by decreasing
// Laplace mass. It misses a mode if no start falls in its basin of attraction. The result is bitwise reproducible.
func Search(d *density.Optimiser, s Config) []bundle.Mode {
	if len(s.Centre) > MaxDim {
		return nil
	}
	f, random := &finder{density: d}, rng.NewStream(s.Seed, 0, 0, rng.PurposeSimulate, 0)
	f.optimise(s.Centre)
	for i := 0; f.evaluations < s.Evaluations; i++ {
		z := make([]float64, len(s.Centre))
		for j := range z {
			z[j] = nearlyNormal(random)
		}
		var start []float64
		switch n := len(f.mirrors); {
		case n > 0:
			start, f.mirrors = f.mirrors[n-1], f.mirrors[:n-1]
		case i%4 == 3 && len(f.modes) > 0: // near a known mode, which may be far narrower than the search's scale
			start = normal.Laplace(f.modes[random.Intn(len(f.modes))]).Transform(vec.Scale(z, math.Ldexp(1, random.Intn(5)-1)))
		default: // 1/16 to 2 times the scale: in high dimensions each scale covers only a thin shell
			start = vec.Scale(z, math.Ldexp(1+random.Float64(), -random.Intn(5)))
			for j := range start {
				start[j] = s.Centre[j] + float64(s.Scale[j]*start[j])
			}
		}
		f.optimise(start)
	}
	f.addWideComponents(f.evaluations + s.Evaluations/2)
	f.modes = SearchWide(LogDensityOf(d), f.modes, s.Evaluations/2)
	return f.heaviest()
}

// Extend returns some known modes and those that optimisation from the starts adds, by decreasing Laplace mass. partial
// reports that they were too many to keep.
func Extend(d *density.Optimiser, known []bundle.Mode, starts [][]float64) (modes []bundle.Mode, partial bool) {
	if len(starts[0]) > MaxDim {
		return nil, false
	}
	f := &finder{density: d, modes: slices.Clone(known)}
	for _, start := range starts {
		f.optimise(start)
	}
	return f.heaviest(), len(f.ranked()) > maxModes
}

// Adopt is Extend for the modes of another search. It also returns the starts that have led to new ones, which alone give
// the same result.
func Adopt(d *density.Optimiser, known []bundle.Mode, starts [][]float64) (modes []bundle.Mode, used [][]float64) {
	f := &finder{density: d, modes: slices.Clone(known)}
	for _, start := range starts {
		before := len(f.modes)
		f.optimise(start)
		if len(f.modes) != before {
			used = append(used, start)
		}
	}
	if used == nil {
		return known, nil
	}
	return f.heaviest(), used
}

// nearlyNormal returns an approximately standard normal number. An exact one needs math.Log, whose bits differ between
// CPUs.
func nearlyNormal(r *rng.Stream) float64 {
	return float64(float64(r.Uint32()>>12+r.Uint32()>>12+r.Uint32()>>12)/(1<<19)) - 3
}

// LaplaceMass returns the log of the Laplace approximation of the integral over a mode.
func LaplaceMass(m bundle.Mode) float64 { return m.LogDensity + normal.Laplace(m).LogVolume() }

// finder collects distinct modes.
type finder struct {
	density     *density.Optimiser
	modes       []bundle.Mode
	mirrors     [][]float64 // starts to try next: many models are nearly symmetric under a change of sign
	evaluations int
}

func (f *finder) at(x []float64) density.Optimum {
	f.evaluations++
	return f.density.At(x)
}

// optimise adds the mode that a start leads to, if it is new.
func (f *finder) optimise(start []float64) {
	// L-BFGS needs a few iterations per dimension on ill-conditioned targets, and in a funnel it would never stop.
	end := f.density.Maximise(start, density.Limits{Evaluations: 200 + 20*len(start)})
	f.evaluations += max(1, end.Evaluations)
	known := func(m bundle.Mode) bool { // a spike on top of a known mode counts as a new one
		return normal.Laplace(m).SquaredDistance(end.Position) < sameMode && end.LogDensity < f.at(m.Position).LogDensity+sameMode
	}
	if !end.Converged || slices.ContainsFunc(f.modes, known) {
		return
	}
	m := bundle.Mode{Position: end.Position, Factor: f.hessian(end)}
	if !lanes.Factor(m.Factor, len(start)) {
		return
	}
	if m.LogDensity = min(end.LogDensity, f.probe(m)); math.IsInf(m.LogDensity, 0) {
		return
	}
	f.modes, f.mirrors = append(f.modes, m), append(f.mirrors, vec.Scale(slices.Clone(m.Position), -1))
	if len(f.modes) > maxCandidates {
		f.modes = f.heaviest()
	}
}

// hessian returns the lower triangle of the negative Hessian at a point, by central differences of the gradient.
// Each step is a fixed fraction of the conditional standard deviation, which it finds iteratively.
func (f *finder) hessian(at density.Optimum) []float64 {
	dim, share := len(at.Position), 0.01
	if f.density.Epsilon() > 1e-10 {
		share = 0.1
	}
	h, x := make([]float64, dim*dim), slices.Clone(at.Position)
	for i, centre := range at.Position {
		step, row := share, make([]float64, dim)
		for range 8 {
			x[i] = centre + step
			above := f.at(x)
			x[i] = centre - step
			below := f.at(x)
			if math.IsInf(above.LogDensity+below.LogDensity, 0) {
				step /= 64
				continue
			}
			for j := range row {
				row[j] = (below.Gradient[j] - above.Gradient[j]) / (2 * step)
			}
			wanted := share / math.Sqrt(math.Abs(row[i]))
			if wanted > step/4 && wanted < step*4 {
				break
			}
			step = min(wanted, step*64)
		}
		x[i] = centre
		for j, v := range row {
			h[max(i, j)*dim+min(i, j)] += float64(v / 2)
		}
		h[i*dim+i] = row[i]
	}
	return h
}

// probe bounds the height of a mode's Laplace approximation from above, using the density at a few of its draws. On a
// curved ridge the Hessian is nearly singular, and the Laplace mass would otherwise outweigh all real modes.
func (f *finder) probe(m bundle.Mode) float64 {
	const draws, margin = 8, 2
	random, best := rng.NewStream(0, 0, 0, rng.PurposeSimulate, 1), math.Inf(-1) // common random numbers, so that similar modes are treated alike
	z := make([]float64, len(m.Position))
	for range draws {
		for j := range z {
			z[j] = nearlyNormal(random)
		}
		best = max(best, f.at(normal.Laplace(m).Transform(z)).LogDensity+float64(lanes.Dot(z, z)/2))
	}
	return best + margin
}

// heaviest returns the first maxModes of ranked.
func (f *finder) heaviest() []bundle.Mode {
	modes := f.ranked()
	return modes[:min(len(modes), maxModes)]
}

// ranked returns the non-negligible modes, by decreasing Laplace mass.
func (f *finder) ranked() []bundle.Mode {
	// Round the masses, so that their last bits do not decide the order of symmetric modes.
	rank := func(m bundle.Mode) float64 { return math.Round(LaplaceMass(m) * 64) }
	modes := slices.Clone(f.modes)
	slices.SortStableFunc(modes, func(a, b bundle.Mode) int { return cmp.Compare(rank(b), rank(a)) })
	n := len(modes)
	for n > 1 && LaplaceMass(modes[n-1]) < LaplaceMass(modes[0])+modemass.RoughlyNegligible {
		n--
	}
	return modes[:n]
}
