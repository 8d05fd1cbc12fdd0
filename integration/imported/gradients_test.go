package imported

import (
	"encoding/json"
	"flag"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/frontend/dreyfile"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

var gradientsDir = flag.String("gradients", "testdata/gradients",
	"folder written by python/fixtures/random_pymc.py; python/tests has one made with more models")

// referencePoint is a point with the relative error that its reference values may have.
type referencePoint struct {
	Point
	Tolerance float64
}

// TestGradients: the log density and gradient of random PyMC models are PyMC's, with and without sufficient statistics.
func TestGradients(t *testing.T) {
	paths, err := filepath.Glob(filepath.Join(*gradientsDir, "*"+dreyfile.Extension))
	if err != nil || len(paths) == 0 {
		t.Fatalf("no program files in %s: %v", *gradientsDir, err)
	}
	for _, path := range paths {
		stem := strings.TrimSuffix(path, dreyfile.Extension)
		t.Run(filepath.Base(stem), func(t *testing.T) { compareGradients(t, stem) })
	}
}

func compareGradients(t *testing.T, stem string) {
	f, err := dreyfile.Read(stem + dreyfile.Extension)
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(stem + ".json")
	if err != nil {
		t.Fatal(err)
	}
	var points []referencePoint
	if err := json.Unmarshal(text, &points); err != nil || len(points) == 0 {
		t.Fatalf("no points: %v", err)
	}
	b, err := model.Compile(f.Model, model.Options{})
	if err != nil {
		t.Fatal(err)
	}
	r, err := f.Model.Reduce(b)
	if err != nil {
		t.Fatal(err)
	}
	plain := evaluator(t, wasm.Engine{}, f.Model, b.LogDensity)
	reduced := evaluator(t, wasm.Engine{}, &model.Model{Columns: r.Columns}, r.LogDensity)
	for _, p := range points {
		want := append([]float64{p.LogDensity}, p.Gradient...)
		scale := 1.0
		for _, x := range want {
			scale = max(scale, math.Abs(x))
		}
		for i, results := range [][]*tensor.Array{at(t, plain, f.Model, p.Point), at(t, reduced, f.Model, p.Point)} {
			for k, got := range append(results[0].Float64s(), results[1].Float64s()...) {
				if !(math.Abs(got-want[k]) <= p.Tolerance*scale) {
					t.Fatalf("reduced %t: element %d of the log density and gradient is %v, want %v", i == 1, k, got, want[k])
				}
			}
		}
	}
}
