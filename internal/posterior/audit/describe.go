package audit

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/posterior/modemass"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file describes the modes by the parameters that a run stores.

// spreadDraws from each mode give the standard deviations by which differences are ranked.
const spreadDraws = 12

// All differences beyond farApart standard deviations are equally telling. A state probability of 10⁻⁵⁰ would otherwise come first.
const farApart = 100

// Record returns what a run stores of the audit.
func (a *Audit) Record() (_ *store.ModeSearch, err error) {
	s := a.search
	out := &store.ModeSearch{
		Searches:   s.converged,
		Failed:     s.failed,
		Optima:     len(s.found),
		Incomplete: s.incomplete(),
		Others:     []store.OtherMode{},
		Coarse:     s.coarse || s.fewAxes || s.fewProfiles || s.lacksRows || s.starts < MaxStarts || s.failed > s.converged,
	}
	if err := s.verdict(); err != nil {
		out.NotMade = err.Error()
	}
	if len(s.found) == 0 {
		return out, nil
	}
	if out.Position, err = a.recordedPosition(); err != nil || len(s.others()) == 0 {
		return out, err
	}
	v, err := a.openValues(a.options.Sites, a.target.Structure.Coordinates)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, v.close()) }()
	best := s.found[0]
	main := v.summarise(best.Mode)
	for _, o := range s.others() {
		inValley := o.Saddle && o.logMass < best.logMass+modemass.Negligible // as the origin is between two signs
		if len(out.Others) < maxModes && !inValley {
			out.Others = addMode(out.Others, store.OtherMode{
				LogMassRatio: store.Float(o.logMass - best.logMass),
				Parameters:   v.differences(main, v.summarise(o.Mode)),
				Plateau:      o.isPlateau,
			})
		}
	}
	return out, nil
}

// Dominant reports whether a record has only one mode that is known to matter.
func Dominant(record *store.ModeSearch) bool {
	return !record.Incomplete && !slices.ContainsFunc(record.Others, func(m store.OtherMode) bool {
		return float64(m.LogMassRatio) > modemass.Negligible
	})
}

// addMode appends a mode unless it has no differences, or repeats another, as a local mode that a search has found too.
func addMode(modes []store.OtherMode, mode store.OtherMode) []store.OtherMode {
	differences := mode.Parameters
	repeats := func(m store.OtherMode) bool {
		a, b := m.Parameters[0], differences[0]
		return a.Site == b.Site && a.Element == b.Element && len(m.Parameters) == len(differences) && math.Abs(float64(a.Value-b.Value)) < 0.1*math.Abs(float64(a.Value-a.Main))
	}
	if len(differences) == 0 || slices.ContainsFunc(modes, repeats) {
		return modes
	}
	return append(modes, mode)
}

// values evaluates the stored sites that depend on the position alone, as one vector. After a failure, which err records,
// they are 0.
type values struct {
	*search
	program *compiled.Session
	sites   []store.Site
	results []int // of the program, for each site
	err     error
}

func (a *Audit) openValues(sites []store.Site, coordinates *tensor.Func) (*values, error) {
	v, run := &values{search: a.search}, a.target.Run
	kept := run.Manifest.Kept()
	for _, site := range sites {
		if i := slices.IndexFunc(kept, func(s bundle.SiteInfo) bool { return s.Name == site.Name }); i >= 0 {
			v.sites, v.results = append(v.sites, site), append(v.results, i)
		}
	}
	var err error
	v.program, err = marginal.OpenPosition(run, coordinates, run.Columns, run.Constrain)
	return v, err
}

func (v *values) close() error { return errors.Join(v.err, v.program.Close()) }

// at evaluates them at a point in the coordinates of the structure.
func (v *values) at(point []float64) (all []float64) {
	out, err := v.program.Call(vec.Vector(point))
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

// moments are the values at a mode, and their standard deviations around it.
type moments struct{ centre, sd []float64 }

// summarise returns the moments of a mode under its Laplace approximation.
func (v *values) summarise(m *marginal.Mode) moments {
	root, r := m.Root(), stream(v.seed, 0, 2)
	centre := v.at(v.Joined(m.Theta, m.Mean))
	squares := make([]float64, len(centre))
	for range spreadDraws {
		for i, value := range v.at(v.Joined(v.Draw(m, root, r))) {
			squares[i] += vec.Square(value-centre[i]) / spreadDraws
		}
	}
	return moments{centre, vec.Each(squares, math.Sqrt)}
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
			if d := math.Abs(other.centre[i]-main.centre[i]) / sd; numeric.IsFinite(d) && d > best.distance && sd > 1e-12*math.Abs(main.centre[i]) {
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
		return min(c.distance, farApart) / math.Sqrt(float64(c.site.Size()))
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
