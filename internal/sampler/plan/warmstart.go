package plan

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// PreviousRun is a run from which to warm-start another.
type PreviousRun struct {
	Run   *store.Run
	Draws int // per chain
	// Read writes a draw of a site to dst.
	Read func(site string, chain, draw int, dst []float64) error
}

const (
	// warmStartDraws is how many draws of the earlier run estimate the metric, and minWarmStartDraws how many it must
	// have.
	warmStartDraws, minWarmStartDraws = 1000, 100
	// drawsForDense is the number of draws per parameter needed for a dense metric.
	drawsForDense = 20
	// warmStartWarmup is the shortest pooled warmup with 40 transitions to reach the new posterior, followed by two
	// rounds for the step size.
	warmStartWarmup = 60
)

// WarmStart returns the configuration for a warm start. The chains start at draws of an earlier run of the model, and use
// the covariance of its draws as the metric. Unless the user chose a metric, this one stays fixed. Warmup then only
// adapts the step size, and is short unless its length was given.
func (c Config) WarmStart(m Model, e PreviousRun) (Config, error) {
	b, err := model.Compile(m.Model, c.ModelOptions(nil))
	if err != nil {
		return c, err
	}
	if b.Unconstrain == nil {
		return c, errors.New("the model's program file cannot map site values to unconstrained space")
	}
	all := e.Run.Settings.Chains * e.Draws
	if all < minWarmStartDraws {
		return c, fmt.Errorf("it has %d draws, want at least %d", all, minWarmStartDraws)
	}
	sites, err := e.sites(&b.Manifest)
	if err != nil {
		return c, err
	}
	if c.refitsMap(e.Run) {
		if m.Notice != nil {
			m.Notice("no warm start: the earlier run used a transport map, and fitting a new one is faster")
		}
		return c, nil
	}
	n := min(all, warmStartDraws)
	unconstrain, positions, starts := newHostProgram(b.Unconstrain, len(sites)), make([][]float64, n), make([]map[string]any, n)
	for i := range n {
		var values []*tensor.Array
		if values, starts[i], err = e.draw(sites, i*all/n); err != nil {
			return c, err
		}
		out, err := unconstrain.run(values, m.Columns)
		if err != nil {
			return c, err
		}
		positions[i] = out[0].Float64s()
	}
	own := make([]map[string]any, c.Chains)
	for i := range own { // far apart, and so from different chains
		own[i] = starts[(2*i+1)*n/(2*c.Chains)]
	}
	if c.Init.Text, err = json.Marshal(own); err != nil {
		return c, fmt.Errorf("its draws cannot be used as initial values: %w", err)
	}
	c.like = e.Run.ID
	return c.withMetricOf(sites, positions)
}

// refitsMap reports whether the run will try a transport map like the earlier one's. Initial values would prevent that,
// and leave it with NUTS on a posterior that NUTS samples slowly.
func (c Config) refitsMap(earlier *store.Run) bool {
	tuned := c.KernelGiven && c.Kernel != KernelAuto || c.TargetAccept != 0 || c.StepSize != 0 || c.Metric != MetricAuto
	return HasMap(earlier) && (c.Traits().FitsMap || !tuned)
}

// withMetricOf returns the configuration with the metric estimated from some positions.
func (c Config) withMetricOf(sites []model.SiteInfo, positions [][]float64) (Config, error) {
	if k := c.Traits(); k.Lacks("metric") || k.Tempers() {
		return c, nil // population kernels need their full warmup
	}
	stays := c.Metric == MetricAuto
	if stays {
		c.Metric = string(adapt.MetricUnit)
		if !c.WarmupGiven && c.Adapt != AdaptPerChain {
			c.Warmup, c.Adapt = warmStartWarmup, AdaptPooled
		}
	}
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
				return c, fmt.Errorf("its draws of %s don't vary, or lie outside of the support that the site has with these data", s.Name)
			}
		}
		names, doc[s.Name] = append(names, s.Name), variances
	}
	if d := len(elements); stays && d > 1 && drawsForDense*d <= len(positions) {
		dense := make([][]float64, d)
		for i, a := range elements {
			for _, b := range elements {
				dense[i] = append(dense[i], covariance(positions, a, b))
			}
		}
		doc = map[string]any{"sites": names, "dense": dense}
	}
	var err error
	c.InverseMassMatrix.Text, err = json.Marshal(doc)
	return c, err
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

// sites returns the model's latent sites, all of which the run must have stored.
func (e PreviousRun) sites(m *model.Manifest) (sites []model.SiteInfo, err error) {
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

// draw returns the sites' values in draw i, counted over all chains, both as arrays and as initial values.
func (e PreviousRun) draw(sites []model.SiteInfo, i int) (values []*tensor.Array, start map[string]any, err error) {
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
