// Package structure_test checks the structure that is found in models from each front end against their numerical
// Hessians.
package structure_test

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"testing"

	"github.com/drey-sampler/drey/internal/frontend/dreyfile"
	"github.com/drey-sampler/drey/internal/frontend/formula"
	"github.com/drey-sampler/drey/internal/frontend/stan"
	"github.com/drey-sampler/drey/internal/posterior/structure/structuretest"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

type summary = structuretest.Summary

// Each of the groups has 3 rows, with different items. Four groups make a region, and the groups form a ring.
const rows, groups, items = 120, 40, 9

func column[T any](n int, f func(i int) T) []T {
	out := make([]T, n)
	for i := range out {
		out[i] = f(i)
	}
	return out
}

func data() model.Data {
	noise := func(k int) []float64 { return column(rows, func(i int) float64 { return math.Sin(float64(k + i*i)) }) }
	labels := func(f func(i int) int) []string {
		return column(rows, func(i int) string { return fmt.Sprintf("l%02d", f(i)) })
	}
	return model.Data{
		"N": rows, "N_1": groups, "N_2": items, "Nedges": groups,
		"Y": noise(1), "success": column(rows, func(i int) int { return i * i % 3 }),
		"X":   column(rows, func(i int) []float64 { return []float64{math.Cos(float64(i)), math.Sin(float64(i + 1))} }),
		"Z_1": column(rows, func(int) float64 { return 1 }), "Z_2": noise(2), "w": noise(3),
		"J_1":    column(rows, func(i int) int { return 1 + i/3 }),
		"J_2":    column(rows, func(i int) int { return 1 + i%items }),
		"edges1": column(groups, func(i int) int { return 1 + i }),
		"edges2": column(groups, func(i int) int { return 1 + (i+1)%groups }),
		"g":      labels(func(i int) int { return i / 3 }),
		"item":   labels(func(i int) int { return i % items }),
		"region": labels(func(i int) int { return i / 12 }),
	}
}

func must[T any](x T, err error) T {
	if err != nil {
		panic(err)
	}
	return x
}

func check(t *testing.T, m *model.Model, want summary) {
	t.Helper()
	if got := structuretest.Check(t, must(model.Compile(m, model.Options{})), m.Columns); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestFormulas(t *testing.T) {
	for text, want := range map[string]summary{
		"Y ~ w":                             {Global: 3},
		"Y ~ w + (1 | g)":                   {Global: 4, Groups: 1},
		"Y ~ w + (1 | region) + (1 | g)":    {Global: 5, Groups: 2, Edges: groups},
		"Y ~ w + (1 | g) + (1 | item)":      {Global: 5, Groups: 2, Edges: rows},
		"Y ~ w + (1 + w | g)":               {Global: 6, Groups: 2, Edges: groups},
		"Y ~ w + (1 + w + Z_2 | g)":         {Global: 9, Groups: 3, Edges: 3 * groups},
		"Y ~ region + (1 + w || g)":         {Global: 13, Groups: 2, Edges: groups},
		"Y ~ (1 + w | item) + (1 | region)": {Global: 6, Groups: 3, Edges: items + 2*items*10},
	} {
		t.Run(text, func(t *testing.T) { check(t, must(must(formula.Read(text)).New(model.F64, "m", data())), want) })
	}
}

func TestVary(t *testing.T) {
	type table struct {
		G model.Groups `drey:"g"`
		W tensor.Value `drey:"w"`
		Y tensor.Value `drey:"Y"`
	}
	for name, options := range map[string][]model.VaryOption{
		"partly centred": nil, "centred": {model.Centred()}, "non-centred": {model.Standardised()},
	} {
		t.Run(name, func(t *testing.T) {
			check(t, must(model.New("m", tensor.F64, func(c *model.Context, d table) {
				effects := c.Vary(d.G, dist.HalfNormal(1), append(options, model.Level(), model.Slope("w", d.W))...)
				c.Plate("row", rows).Observe("y", dist.Normal(effects, 1), d.Y)
			}, data())), summary{Global: 3, Groups: 2, Edges: groups})
		})
	}
}

func TestStan(t *testing.T) {
	for name, want := range map[string]summary{
		"brms_crossed":   {Global: 6, Groups: 2, Edges: rows},
		"brms_slopes":    {Global: 6, Groups: 2, Edges: groups},
		"brms_car":       {Global: 3, Groups: 1, Edges: groups, Within: groups},
		"bym_soft":       {Global: 3, Groups: 2, Edges: 2 * groups, Within: groups, Detached: true},
		"bym_exact":      {Global: 3, Groups: 2, Edges: 2*groups - 3, Within: groups - 2, Detached: true, Coordinates: true},
		"centred_slopes": {Global: 6, Groups: 2, Edges: groups},
		"irt":            {Global: 3, Groups: 3, Edges: 2*rows + items},
		"noncentred_ar":  {Global: 3, Groups: 1, Edges: groups - 1, Within: groups - 1, Coordinates: true},
		"ragged":         {Global: 2, Groups: 2, Edges: rows},
		"volatility":     {Global: 3, Groups: 1, Edges: groups - 1, Within: groups - 1},
	} {
		t.Run(name, func(t *testing.T) {
			text := must(os.ReadFile(filepath.Join("testdata", name+".stan")))
			check(t, must(must(stan.Read(string(text), nil)).Function().New(model.F64, "m", data())), want)
		})
	}
}

// TestImported uses exports of PyMC and NumPyro, whose bundles have no density without its gradient.
func TestImported(t *testing.T) {
	for name, want := range map[string]summary{
		"eight_schools": {Global: 2, Groups: 1},
		"baseball":      {Global: 2, Groups: 1},
	} {
		t.Run(name, func(t *testing.T) {
			check(t, must(dreyfile.Read(filepath.Join("..", "imported", "testdata", name+".drey"))).Model, want)
		})
	}
}
