package evidence

// This file names modes by the constrained values that distinguish them.

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/bridge"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/store"
)

const (
	// A name has up to leastNamed of the elements in which the modes differ, and more only to make it unique.
	leastNamed = 3
	// Two modes at the same value differ in an element if one is this many times as wide.
	wider = 1.5
)

// element is a constrained scalar at a mode, with its standard deviation in the Laplace approximation.
type element struct {
	label     string
	value, sd float64
}

func (e element) apartFrom(o element) bool { return math.Abs(e.value-o.value) > max(e.sd, o.sd) }

func (e element) differsFrom(o element) bool {
	return e.apartFrom(o) || max(e.sd, o.sd) > wider*min(e.sd, o.sd)
}

// format rounds to the first digit of the standard deviation.
func (e element) format(withSD bool) string {
	unit := math.Pow(10, math.Floor(math.Log10(e.sd*0.95))) // 0.95: an sd of 1 has the same unit however it is rounded
	round := func(x float64) float64 {
		if !(unit > 0) || math.IsInf(unit, 0) {
			return x
		}
		return float64(math.Round(x/unit)*unit) + 0 // adding 0 turns -0 into 0
	}
	value := round(e.value)
	if withSD {
		return fmt.Sprintf("%s = %.12g ± %.12g", e.label, value, round(e.sd))
	}
	return fmt.Sprintf("%s = %.12g", e.label, value)
}

// describeModes returns the modes of an estimate with their names.
func describeModes(p *prepared.Sampler, estimate bridge.Evidence) (out []store.ModeMass, err error) {
	if len(estimate.Modes) == 0 {
		return nil, nil
	}
	constrain, err := compiled.NewEvaluator(p.Engines.Main, p.Bundle.Constrain, p.Model.Columns...)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, constrain.Close()) }()
	modes := make([][]element, len(estimate.Modes))
	for k, m := range estimate.Modes {
		if modes[k], err = elementsOf(p, constrain, m); err != nil {
			return nil, err
		}
	}
	for k, m := range estimate.Modes {
		near := name(modes[k], modes, estimate.Partial)
		out = append(out, store.ModeMass{Near: near, Mass: store.Float(m.Mass), Draws: store.Float(m.Draws), Error: store.Float(m.Error)})
	}
	return out, nil
}

// elementsOf returns the elements of the latent sites at a mode. Standard deviations come from the delta method.
func elementsOf(p *prepared.Sampler, constrain *compiled.Evaluator, m bridge.ModeShare) (out []element, _ error) {
	const step = 0.01 // standard deviations
	manifest := &p.Bundle.Manifest
	for _, site := range manifest.Kept() {
		if site.IsLatent() {
			for _, label := range store.Labels(modeldata.SiteOf(manifest, site, store.Latent)) {
				out = append(out, element{label: label})
			}
		}
	}
	for axis := -1; axis < manifest.Dimension; axis++ { // first the mode itself
		z := make([]float64, manifest.Dimension)
		if axis >= 0 {
			z[axis] = step
		}
		results, err := constrain.At(m.At(z))
		if err != nil {
			return nil, err
		}
		var values []float64
		for i, site := range manifest.Kept() {
			if site.IsLatent() {
				values = append(values, results[i].Float64s()...)
			}
		}
		for i := range out {
			if axis < 0 {
				out[i].value = values[i]
			}
			out[i].sd = math.Hypot(out[i].sd, (values[i]-out[i].value)/step)
		}
	}
	return out, nil
}

// name describes a mode, one of all, so that no other fits the description. If the list is partial, the unlisted modes
// must not fit it either, so it has every element in which any modes differ. Standard deviations appear where another
// mode has the same position.
func name(mode []element, all [][]element, partial bool) string {
	differs := element.apartFrom
	concentric := slices.ContainsFunc(all, func(o []element) bool {
		return &o[0] != &mode[0] && slices.EqualFunc(mode, o, func(a, b element) bool { return !a.apartFrom(b) })
	})
	if concentric {
		differs = element.differsFrom
	}
	var parts []string
	alike := slices.Clone(all) // the modes that fit the name so far
	for i, e := range mode {
		separates := func(o []element) bool { return differs(e, o[i]) }
		if slices.ContainsFunc(alike, separates) || (partial || len(parts) < leastNamed) && slices.ContainsFunc(all, separates) {
			parts, alike = append(parts, e.format(concentric)), slices.DeleteFunc(alike, separates)
		}
	}
	if len(parts) == 0 { // the modes differ only in their correlations
		return mode[0].format(true)
	}
	return strings.Join(parts, ", ")
}
