// This file evaluates a model for the Python package, which compares the results with NumPyro's or PyMC's (ADR 0085).

package check

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/meter"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/tensor"
)

const (
	// nudge moves a point off kinks, such as that of |x| at 0, where libraries define the derivative differently.
	nudge = 1e-4
	// leastWidth is how far the further points lie from starts that coincide.
	leastWidth = 0.1
)

// levels place the further points along each coordinate, in units of the range of the starts, from its middle.
var levels = []float64{1, -1, 1.0 / 3, -1.0 / 3}

// DensityRequest says what WriteDensities evaluates.
type DensityRequest struct {
	Positions string // a JSON file with a list of unconstrained positions; "" for the initial points of the chains
	Sites     bool   // also report the log density of each site
}

// floats marshals as the base64 of its little-endian bytes, since JSON has no NaN.
type floats []float64

func (x floats) MarshalJSON() ([]byte, error) {
	raw, err := binary.Append([]byte{}, binary.LittleEndian, []float64(x))
	if err != nil {
		return nil, err
	}
	return json.Marshal(raw)
}

// evaluation is the model at one point.
type evaluation struct {
	Position   floats            `json:"position"`
	LogDensity floats            `json:"log_density"` // one element
	Gradient   floats            `json:"gradient"`
	Params     map[string]floats `json:"params"` // constrained values of the sites that get point estimates
	Sites      map[string]floats `json:"sites"`  // one element each, without Jacobians
}

// WriteDensities writes, as JSON, the log density and gradient that chains evaluate: at their initial points or at
// given positions, and at four further points that reach half the range of these beyond them. All coordinates are exact
// in f32, so that a library in single precision can evaluate the same points.
func WriteDensities(ctx context.Context, w io.Writer, m modeldata.Model, cfg plan.Config, r DensityRequest) error {
	cfg.Engine, cfg.Seed = engines.Wasm, cmp.Or(cfg.Seed, new(uint64))
	p, err := prepared.Unplanned(cfg, m)
	if err != nil {
		return err
	}
	k := &checker{ctx: ctx, plan: p, model: m, bundle: p.Bundle, engine: p.Engines.Main}
	if k.density, err = compiled.NewEvaluator(p.Engines.Main, p.Run.LogDensity, p.Run.Columns...); err != nil {
		return err
	}
	defer k.density.Close()
	starts, err := k.starts(r.Positions)
	if err != nil {
		return err
	}
	solver := meter.IsAdaptive(p.Bundle.LogDensity.Body)
	var out []evaluation
	for _, x := range k.around(starts, solver) {
		value, gradient, err := k.at(x)
		if err != nil {
			return err
		}
		out = append(out, evaluation{x, floats{value}, gradient, map[string]floats{}, map[string]floats{}})
	}
	if err := k.describe(out, r.Sites); err != nil {
		return err
	}
	return json.NewEncoder(w).Encode(map[string]any{"points": out, "adaptive_solver": solver})
}

// starts returns the positions in a file or, without one, the initial points of the first chains. A chain that finds
// no finite density contributes its last attempt, unless that is infinite itself, as for a given value on a bound.
func (k *checker) starts(path string) (out [][]float64, err error) {
	if path != "" {
		return readPositions(path, k.bundle.Manifest.Dimension)
	}
	for i, start := range k.plan.Starts[:min(len(k.plan.Starts), len(levels))] {
		var failed error
		err := initialPoints(k.plan, start, *k.plan.Config.Seed, i, func(x []float64) bool {
			k.position = x
			k.value, k.gradient, failed = k.at(x)
			return failed == nil && (numeric.NotFinite(k.value) || slices.ContainsFunc(k.gradient, numeric.NotFinite))
		})
		if err = cmp.Or(err, failed); err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(k.position, numeric.NotFinite) {
			out = append(out, k.position)
		}
	}
	if len(out) == 0 {
		return nil, &plan.InputError{Err: errors.New("no start is inside the support of every site")}
	}
	return out, nil
}

func readPositions(path string, dimension int) (out [][]float64, err error) {
	text, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(text, &out)
	}
	if err == nil && (len(out) == 0 || slices.ContainsFunc(out, func(x []float64) bool { return len(x) != dimension })) {
		err = fmt.Errorf("want a list of positions of %d numbers each", dimension)
	}
	if err != nil {
		return nil, &plan.InputError{Err: fmt.Errorf("--positions %s: %w", path, err)}
	}
	return out, nil
}

// around returns the starts and a Latin hypercube around them, in turns. Discrete sites keep the values of the starts.
// With an adaptive solver, which may never finish at extreme parameters, the points stay within the starts' range.
func (k *checker) around(starts [][]float64, solver bool) (out [][]float64) {
	u := 0.0
	next := func() float64 { // a Weyl sequence in [0, 1): the points need only be irregular
		u = math.Mod(u+math.Phi, 1)
		return u
	}
	var near, far [][]float64
	for i := range levels {
		far = append(far, slices.Clone(starts[i%len(starts)]))
	}
	for _, x := range starts {
		near = append(near, slices.Clone(x))
	}
	for _, s := range k.bundle.Manifest.Sites {
		for j := s.Offset; s.IsLatent() && !s.Drawn && j < s.Offset+s.UnconstrainedSize; j++ {
			low, high := math.Inf(1), math.Inf(-1)
			for _, x := range near {
				low, high = min(low, x[j]), max(high, x[j])
				x[j] = float64(float32(x[j] + float64(nudge*(float64(2*next())-1))))
			}
			width := cmp.Or(high-low, leastWidth)
			if solver {
				width /= 2
			}
			shift := int(next() * float64(len(levels)))
			for i, x := range far {
				x[j] = float64(float32(float64((low+high)/2) + float64(width*levels[(i+shift)%len(levels)]) + float64(nudge*(float64(2*next())-1))))
			}
		}
	}
	for i := range max(len(near), len(far)) {
		out = slices.Concat(out, near[min(i, len(near)):min(i+1, len(near))], far[min(i, len(far)):min(i+1, len(far))])
	}
	return out
}

// describe adds the values of point-estimated sites and, if asked, the sites' log densities.
func (k *checker) describe(points []evaluation, sites bool) error {
	isParam := func(out tensor.Param) bool { return k.bundle.Manifest.Site(out.Name).Point }
	if slices.ContainsFunc(k.bundle.Constrain.Out, isParam) {
		if err := k.each(k.bundle.Constrain, points, func(e evaluation, out tensor.Param, x []float64) {
			if isParam(out) {
				e.Params[out.Name] = x
			}
		}); err != nil {
			return err
		}
	}
	if !sites {
		return nil
	}
	return k.each(k.bundle.SiteLogDensity, points, func(e evaluation, out tensor.Param, terms []float64) {
		e.Sites[out.Name] = floats{0}
		for _, x := range terms {
			e.Sites[out.Name][0] += x
		}
	})
}

// each passes every result of a program of the position and the data, at every point, to visit.
func (k *checker) each(f *tensor.Func, points []evaluation, visit func(evaluation, tensor.Param, []float64)) error {
	program, err := compiled.NewEvaluator(k.engine, f, k.model.Columns...)
	if err != nil {
		return err
	}
	defer program.Close()
	for _, e := range points {
		if err := cmp.Or(program.Put(0, k.bytes(e.Position)), program.Run()); err != nil {
			return err
		}
		for i, x := range program.Results() {
			visit(e, f.Out[i], x.Float64s())
		}
	}
	return nil
}
