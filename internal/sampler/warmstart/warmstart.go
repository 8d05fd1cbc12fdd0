// Package warmstart derives initial values and an inverse mass matrix from the draws of an earlier run.
package warmstart

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// PreviousRun is a run from which to warm-start another.
type PreviousRun struct {
	Run   *store.Run
	Draws int // per chain
	// Read writes a draw of a site to dst.
	Read func(site string, chain, draw int, dst []float64) error
}

const (
	// MinDraws is how many draws the earlier run must have, and maxDraws how many of them estimate the metric.
	MinDraws, maxDraws = 100, 1000
	// drawsForDense is the number of draws per parameter needed for a dense metric.
	drawsForDense = 20
)

// Sites returns the model's latent sites, all of which the run must have stored in at least MinDraws draws.
func (e PreviousRun) Sites(m *bundle.Manifest) (sites []bundle.SiteInfo, err error) {
	if all := e.Run.Settings.Chains * e.Draws; all < MinDraws {
		return nil, fmt.Errorf("it has %d draws, want at least %d", all, MinDraws)
	}
	for _, s := range m.Sites {
		if !s.IsLatent() {
			continue
		}
		switch was := e.Run.Schema.Site(s.Name); {
		case was == nil:
			return nil, fmt.Errorf("it has no draws of %s: want a run of the same model, with all latent sites stored", s.Name)
		case !slices.Equal(was.Shape, s.Shape):
			return nil, fmt.Errorf("%s has the shape %v there, and %v with these data: want data with the same groups", s.Name, was.Shape, s.Shape)
		}
		sites = append(sites, s)
	}
	return sites, nil
}

// Starts returns evenly spaced draws on unconstrained space, and a JSON document of initial values for some chains.
// unconstrain is the model's program of that name, which takes the sites and then the columns.
func (e PreviousRun) Starts(unconstrain *tensor.Func, sites []bundle.SiteInfo, columns []dataset.Column, chains int) (positions [][]float64, init []byte, err error) {
	all := e.Run.Settings.Chains * e.Draws
	n := min(all, maxDraws)
	unconstrain, used := simplify.Used(unconstrain, len(sites))
	positions, starts := make([][]float64, n), make([]map[string]any, n)
	for i := range n {
		var in []*tensor.Array
		if in, starts[i], err = e.draw(sites, i*all/n); err != nil {
			return nil, nil, err
		}
		for _, param := range used {
			in = append(in, columns[param-len(sites)].Array())
		}
		out, err := eval.Run(unconstrain, in)
		if err != nil {
			return nil, nil, err
		}
		positions[i] = out[0].Float64s()
	}
	own := make([]map[string]any, chains)
	for i := range own { // far apart, and so from different chains
		own[i] = starts[(2*i+1)*n/(2*chains)]
	}
	if init, err = json.Marshal(own); err != nil {
		return nil, nil, fmt.Errorf("its draws cannot be used as initial values: %w", err)
	}
	return positions, init, nil
}

// draw returns the sites' values in draw i, counted over all chains, both as arrays and as initial values.
func (e PreviousRun) draw(sites []bundle.SiteInfo, i int) (values []*tensor.Array, start map[string]any, err error) {
	start = map[string]any{}
	for _, s := range sites {
		x := make([]float64, tensor.NumElements(s.Shape))
		if err := e.Read(s.Name, i/e.Draws, i%e.Draws, x); err != nil {
			return nil, nil, err
		}
		values = append(values, tensor.ArrayOf(tensor.ParseDType(s.DType), s.Shape, x))
		if len(x) > 0 {
			start[s.Name] = Nested(x, s.Shape)
		}
	}
	return values, start, nil
}

// Nested returns numbers as nested lists of the given shape.
func Nested(x []float64, shape []int) any {
	if len(shape) == 0 {
		return x[0]
	}
	var rows []any
	for row := range slices.Chunk(x, len(x)/shape[0]) {
		rows = append(rows, Nested(row, shape[1:]))
	}
	return rows
}

// InverseMassMatrix returns a JSON document with the variances of some positions, or with their covariance matrix if
// that is allowed and they are enough to estimate it.
func InverseMassMatrix(sites []bundle.SiteInfo, positions [][]float64, allowDense bool) ([]byte, error) {
	var names []string
	var elements []int
	doc := map[string]any{}
	for _, s := range sites {
		if s.Drawn { // the main kernel has placeholders there
			continue
		}
		variances := make([]float64, s.UnconstrainedSize)
		for i := range variances {
			elements = append(elements, s.Offset+i)
			if variances[i] = covariance(positions, s.Offset+i, s.Offset+i); !(variances[i] > 0) || math.IsInf(variances[i], 0) {
				return nil, fmt.Errorf("its draws of %s don't vary, or lie outside of the support that the site has with these data", s.Name)
			}
		}
		names, doc[s.Name] = append(names, s.Name), variances
	}
	if d := len(elements); allowDense && d > 1 && drawsForDense*d <= len(positions) {
		dense := make([][]float64, d)
		for i, a := range elements {
			for _, b := range elements {
				dense[i] = append(dense[i], covariance(positions, a, b))
			}
		}
		doc = map[string]any{"sites": names, "dense": dense}
	}
	return json.Marshal(doc)
}

// covariance returns the sample covariance of elements a and b of the positions.
func covariance(positions [][]float64, a, b int) float64 {
	var x, y, sum float64
	n := float64(len(positions))
	for _, p := range positions {
		x, y = x+p[a], y+p[b]
	}
	for _, p := range positions {
		sum += float64((p[a] - x/n) * (p[b] - y/n))
	}
	return sum / (n - 1)
}
