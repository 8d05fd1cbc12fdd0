package imported

import (
	"encoding/json"
	"flag"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/frontend/dreyfile"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

var distributionsDir = flag.String("distributions", "testdata/distributions",
	"folder written by python/fixtures/distributions.py; python/tests has one made with every distribution")

// distributionCase is a distribution whose parameters and value are a part of the position, with its library's log
// density at some points. The first point is valid.
type distributionCase struct {
	Name       string
	Latent     bool // the log density includes a Jacobian
	Points     [][]float64
	LogDensity []string `json:"log_density"` // text, for -inf and nan
}

func (c distributionCase) want(t *testing.T, point int) float64 {
	t.Helper()
	x, err := strconv.ParseFloat(c.LogDensity[point], 64)
	if err != nil {
		t.Fatal(err)
	}
	return x
}

// TestDistributions: the log densities of NumPyro's and PyMC's distributions are those of their libraries, also where
// a parameter is invalid or the value is outside the support.
func TestDistributions(t *testing.T) {
	paths, err := filepath.Glob(filepath.Join(*distributionsDir, "*"+dreyfile.Extension))
	if err != nil || len(paths) == 0 {
		t.Fatalf("no program files in %s: %v", *distributionsDir, err)
	}
	for _, path := range paths {
		stem := strings.TrimSuffix(path, dreyfile.Extension)
		t.Run("file="+filepath.Base(stem), func(t *testing.T) {
			m := loadDistributions(t, stem)
			offset := 0
			for _, c := range m.cases {
				t.Run(c.Name, func(t *testing.T) { m.compare(t, c, offset) })
				offset += len(c.Points[0])
			}
		})
	}
}

// distributionModel is a compiled model whose log density is the sum of those of its cases.
type distributionModel struct {
	cases          []distributionCase
	model          *model.Model
	bundle         *model.Bundle
	density, sites *compiled.Evaluator
	valid          []float64 // the position of all first points
	total          float64   // the library's log density there
}

func loadDistributions(t *testing.T, stem string) *distributionModel {
	t.Helper()
	f, err := dreyfile.Read(stem + dreyfile.Extension)
	if err != nil {
		t.Fatal(err)
	}
	m := &distributionModel{model: f.Model}
	text, err := os.ReadFile(stem + ".json")
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(text, &m.cases); err != nil {
		t.Fatal(err)
	}
	if m.bundle, err = model.Compile(f.Model, model.Options{}); err != nil {
		t.Fatal(err)
	}
	m.density = evaluator(t, wasm.Engine{}, f.Model, m.bundle.LogDensity)
	m.sites = evaluator(t, wasm.Engine{}, f.Model, m.bundle.SiteLogDensity)
	for _, c := range m.cases {
		m.valid = append(m.valid, c.Points[0]...)
		m.total += c.want(t, 0)
		if !isFinite(m.total) {
			t.Fatalf("the first point of %s has log density %s", c.Name, c.LogDensity[0])
		}
	}
	return m
}

// compare moves one case's part of the position, which begins at offset, through its points.
func (m *distributionModel) compare(t *testing.T, c distributionCase, offset int) {
	site := slices.IndexFunc(m.bundle.SiteLogDensity.Out, func(p tensor.Param) bool { return p.Name == c.Name })
	if site < 0 {
		t.Fatal("the site has no log density of its own")
	}
	for i, x := range c.Points {
		p, want := Point{Position: slices.Clone(m.valid)}, c.want(t, i)
		copy(p.Position[offset:], x)
		own := 0.0
		for _, term := range at(t, m.sites, m.model, p)[site].Float64s() {
			own += term
		}
		if !sameDensity(own, want) && !c.Latent {
			t.Errorf("at %v the site's log density is %v, want %v", x, own, want)
		}
		results := at(t, m.density, m.model, p)
		got, total := results[0].Float64s()[0], m.total-c.want(t, 0)+want
		// A formula's NaN stays NaN when a failed check adds -Inf. Samplers reject both.
		if !sameDensity(got, total) && !(math.IsNaN(got) && math.IsInf(total, -1)) {
			t.Errorf("at %v the model's log density is %v, want %v", x, got, total)
		}
		gradient := results[1].Float64s()[offset : offset+len(x)]
		if i == 0 && slices.ContainsFunc(gradient, func(g float64) bool { return !isFinite(g) }) {
			t.Errorf("at %v the gradient is %v", x, gradient)
		}
	}
}

func isFinite(x float64) bool { return !math.IsNaN(x) && !math.IsInf(x, 0) }

func sameDensity(got, want float64) bool {
	if !isFinite(want) {
		return got == want || math.IsNaN(got) && math.IsNaN(want)
	}
	return math.Abs(got-want) <= tolerance*math.Max(1, math.Abs(want))
}
