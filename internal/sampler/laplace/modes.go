package laplace

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/sampler/compiled"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/engine/wasm"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file describes the modes of a census by the parameters that a run stores.

const (
	// maxModes bounds the other modes that are described, and maxDifferences the parameters of each.
	maxModes, maxDifferences = 8, 3
	// spreadDraws from each mode give the standard deviations by which differences are ranked.
	spreadDraws = 12
	// Optima whose parameters all differ by less than minDifference standard deviations overlap, and count as one mode.
	minDifference = 2
)

// describe returns the record of a census. sites are the run's stored sites, and coordinates those of its structure.
func (c *census) describe(run *bundle.Reduced, coordinates *tensor.Func, sites []store.Site) (_ *store.ModeSearch, err error) {
	out := &store.ModeSearch{Searches: len(c.ends), Failed: c.failed, Optima: len(c.found), Incomplete: c.incomplete(), Others: []store.OtherMode{}}
	others := c.others()
	if len(others) == 0 {
		return out, nil
	}
	v, err := c.openValues(run, coordinates, sites)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, v.err, v.program.Close()) }()
	best := c.found[0]
	summarise := func(m *mode) moments {
		root, r := m.root(), c.stream(0, 2)
		return v.summarise(m.theta, m.mean, func(int) (_, _ []float64) { return c.draw(m, root, r) })
	}
	main := summarise(best.mode)
	for i := 0; i < len(others) && len(out.Others) < maxModes; i++ {
		out.Others = addMode(out.Others, others[i].logMass-best.logMass, v.differences(main, summarise(others[i].mode)))
	}
	return out, nil
}

// addMode appends a mode unless it has no differences, or repeats another, as a local mode that a search has found too.
func addMode(modes []store.OtherMode, logMassRatio float64, differences []store.ModeParameter) []store.OtherMode {
	repeats := func(m store.OtherMode) bool {
		a, b := m.Parameters[0], differences[0]
		return a.Site == b.Site && a.Element == b.Element && len(m.Parameters) == len(differences) && math.Abs(float64(a.Value-b.Value)) < 0.1*math.Abs(float64(a.Value-a.Main))
	}
	if len(differences) == 0 || slices.ContainsFunc(modes, repeats) {
		return modes
	}
	return append(modes, store.OtherMode{LogMassRatio: store.Float(logMassRatio), Parameters: differences})
}

// others returns the optima after the first, with the local modes and plateaus of the first, the heaviest first.
func (c *census) others() []*optimum {
	best := c.found[0]
	all := slices.Concat(c.found[1:], best.plateaus)
	for _, l := range heaviestLocals(best.local) {
		m := *best.mode
		m.normal = new(*m.normal)
		m.mean = moved(m.mean, l.element, l.at-m.mean[l.element])
		all = append(all, &optimum{mode: &m, logMass: best.logMass + l.logOdds})
	}
	slices.SortStableFunc(all, func(a, b *optimum) int { return cmp.Compare(b.logMass, a.logMass) })
	return all
}

// heaviestLocals returns up to maxModes, by falling mass.
func heaviestLocals(modes []localMode) []localMode {
	modes = slices.SortedStableFunc(slices.Values(modes), func(a, b localMode) int { return cmp.Compare(b.logOdds, a.logOdds) })
	return modes[:min(len(modes), maxModes)]
}

// values evaluates the stored sites that depend on the position alone, as one vector. After a failure, which err records,
// they are 0.
type values struct {
	*problem
	program *compiled.Session
	sites   []store.Site
	results []int // of the program, for each site
	err     error
}

func (p *problem) openValues(run *bundle.Reduced, coordinates *tensor.Func, sites []store.Site) (*values, error) {
	v := &values{problem: p}
	kept := run.Manifest.Kept()
	for _, site := range sites {
		if i := slices.IndexFunc(kept, func(s bundle.SiteInfo) bool { return s.Name == site.Name }); i >= 0 {
			v.sites, v.results = append(v.sites, site), append(v.results, i)
		}
	}
	coordinates, columns := p.toPosition(run, coordinates)
	var err error
	v.program, err = openPosition(run, coordinates, columns, run.Constrain)
	return v, err
}

// toPosition returns the program from the problem's coordinates to the position, and the columns that it may read.
// coordinates are those of the structure.
func (p *problem) toPosition(run *bundle.Reduced, coordinates *tensor.Func) (*tensor.Func, []dataset.Column) {
	if p.standard != nil {
		return p.standard.coordinates, slices.Concat(run.Columns, p.standard.columns)
	}
	return coordinates, run.Columns
}

// openPosition compiles f as a function of some coordinates. Either may be nil, for the identity.
func openPosition(run *bundle.Reduced, coordinates *tensor.Func, columns []dataset.Column, f *tensor.Func) (*compiled.Session, error) {
	program, err := traceWith("values", run.LogDensity.In[:1], columns, func(env bundle.Env, args []tensor.Value) []tensor.Value {
		position := args[0]
		if coordinates != nil {
			position = env.Apply(coordinates, position)[0]
		}
		if f == nil {
			return []tensor.Value{position}
		}
		return env.Apply(f, position)
	})
	if err != nil {
		return nil, err
	}
	return compiled.Open(wasm.Engine{}, program, columns)
}

// joined returns θ and x in the order of the position.
func (p *problem) joined(theta, x []float64) []float64 {
	all := make([]float64, len(p.order))
	for i, value := range slices.Concat(theta, x) {
		all[p.order[i]] = value
	}
	return all
}

func (v *values) at(theta, x []float64) (all []float64) {
	out, err := v.program.Call(vector(v.joined(theta, x)))
	v.err = cmp.Or(v.err, err)
	for i, site := range v.sites {
		if err != nil {
			all = append(all, make([]float64, site.Size())...)
		} else {
			all = append(all, out[v.results[i]].Float64s()...)
		}
	}
	return all
}

// draw returns θ and x from the Laplace approximation of a mode. root is the mode's.
func (p *problem) draw(m *mode, root [][]float64, r random) (theta, x []float64) {
	theta = slices.Clone(m.theta)
	for k, u := range r.normals(len(theta)) {
		addScaled(theta, u, root[k])
	}
	return theta, plus(m.meanAt(theta), 1, p.spread(m.normal, r.normals(len(p.z))))
}

// moments are the values at a mode, and their standard deviations around it.
type moments struct{ centre, sd []float64 }

// summarise returns the moments of the mode at θ and x, given its draws.
func (v *values) summarise(theta, x []float64, draw func(int) (theta, x []float64)) moments {
	centre := v.at(theta, x)
	squares := make([]float64, len(centre))
	for d := range spreadDraws {
		for i, value := range v.at(draw(d)) {
			squares[i] += square(value-centre[i]) / spreadDraws
		}
	}
	return moments{centre, each(squares, math.Sqrt)}
}

// differences returns the element of each site that differs most between two modes, the most telling first. Auxiliary
// sites, which summaries leave out, count only if no other differs.
func (v *values) differences(main, other moments) []store.ModeParameter {
	type candidate struct {
		site     store.Site
		element  int
		at       int
		distance float64
	}
	var shown, auxiliary []candidate
	first := 0
	for _, site := range v.sites {
		best := candidate{distance: minDifference}
		for i := first; i < first+site.Size(); i++ {
			sd := math.Sqrt(main.sd[i] * other.sd[i]) // not their mean: that of a scale is proportional to its value
			if d := math.Abs(other.centre[i]-main.centre[i]) / sd; finite(d) && d > best.distance && sd > 1e-12*math.Abs(main.centre[i]) {
				best = candidate{site, i - first, i, d}
			}
		}
		if first += site.Size(); best.site.Kind == store.Auxiliary {
			auxiliary = append(auxiliary, best)
		} else if best.distance > minDifference {
			shown = append(shown, best)
		}
	}
	if len(shown) == 0 {
		shown = auxiliary
	}
	rank := func(c candidate) float64 { // the largest of many elements stands out by chance, and explains less
		return c.distance / math.Sqrt(float64(c.site.Size()))
	}
	slices.SortStableFunc(shown, func(a, b candidate) int { return cmp.Compare(rank(b), rank(a)) })
	var out []store.ModeParameter
	for _, c := range shown[:min(len(shown), maxDifferences)] {
		out = append(out, store.ModeParameter{
			Site: c.site.Name, Element: c.element, Label: store.Labels(c.site)[c.element],
			Main: store.Float(main.centre[c.at]), Value: store.Float(other.centre[c.at]),
		})
	}
	return out
}
