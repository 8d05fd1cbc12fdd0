package xla_test

// This file checks the prologue and the sums by pieces that a GPU gets for formulas. It runs them on wasm, and needs no plugin.

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/lower"
	"github.com/drey-sampler/drey/internal/compiler/prologue"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	xlaengine "github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/frontend/formula"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestPartsOfFormulas compares the log density and gradient from a GPU's two programs with those from the plain one. There
// are as many lanes as a random effect has terms, and as a categorical response has logits, so that those axes could be confused.
func TestPartsOfFormulas(t *testing.T) {
	const lanes = 3
	r := rand.New(rand.NewPCG(132, 0))
	data := skewedTable(r, prologue.LeastElements+27)
	for _, text := range []string{
		"y ~ x + (x + z | b) + (1 | a) + f",
		"hit ~ s(x) + s(z, by = f, k = 4) + (1 | c)",
		"count ~ f * x + (1 | b) + (1 | c); family negbinomial",
		"count ~ x + (x | a) + (1 | b); family cumulative",
		"g ~ x + (1 | a) + (x | b); family categorical",
		"y ~ x + (1 | b); sigma ~ z + (1 | a); family student",
	} {
		t.Run(text, func(t *testing.T) {
			density, columns := densityOfFormula(t, text, data)
			f := inLanes(t, density, lanes)
			parts, err := xlaengine.LowerParts(lower.CUDA, f.Func, f.options)
			if err != nil || parts.Prologue == nil {
				t.Fatalf("no prologue: %v", err)
			}
			if !slices.ContainsFunc(parts.Rest.Body.Nodes, func(n *tensor.Node) bool { _, ok := lower.AxisOfJointSums(n); return ok }) {
				t.Fatal("no sum is computed by pieces")
			}
			positions := make([]float64, tensor.NumElements(f.In[0].Shape))
			for i := range positions {
				positions[i] = r.NormFloat64() / 4
			}
			args := slices.Concat([][]byte{compiled.AppendFloats(nil, tensor.F64, positions)}, columns)
			want := resultsOnWasm(t, f.Func, args)
			got := resultsOnWasm(t, parts.Rest, slices.Concat(args, resultsOnWasm(t, parts.Prologue, columns)))
			for i, p := range f.Out { // only the order of the additions differs
				if problem := agree(p, got[i], want[i], 1e-9); problem != "" {
					t.Error(problem)
				}
			}
		})
	}
}

// skewedTable returns numeric columns, and factors whose levels have very unequal numbers of rows.
func skewedTable(r *rand.Rand, rows int) model.Data {
	data := model.Data{}
	numeric := func(name string, draw func() float64) {
		a := dataset.Array{Shape: []int{rows}}
		for range rows {
			a.F64 = append(a.F64, draw())
		}
		data[name] = a
	}
	factor := func(name string, levels float64) {
		a := dataset.Array{Shape: []int{rows}}
		for range rows {
			a.Text = append(a.Text, fmt.Sprint(name, int(levels*math.Pow(r.Float64(), 3))))
		}
		data[name] = a
	}
	numeric("x", r.NormFloat64)
	numeric("y", r.NormFloat64)
	numeric("z", r.Float64)
	numeric("hit", func() float64 { return float64(r.IntN(2)) })
	numeric("count", func() float64 { return float64(r.IntN(5)) })
	factor("f", 3)
	factor("g", 4)
	factor("a", 8)
	factor("b", 300)
	factor("c", 5000)
	return data
}

// densityOfFormula returns a formula's log density with its gradient, and the columns that it takes.
func densityOfFormula(t *testing.T, text string, data model.Data) (_ *tensor.Func, columns [][]byte) {
	t.Helper()
	f, err := formula.Read(text)
	if err != nil {
		t.Fatal(err)
	}
	m, err := f.New(model.F64, "m", data)
	if err != nil {
		t.Fatal(err)
	}
	b, err := model.Compile(m, model.Options{Chains: true})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range m.Columns {
		columns = append(columns, c.Bytes)
	}
	return b.LogDensity, columns
}

func resultsOnWasm(t *testing.T, f *tensor.Func, args [][]byte) (results [][]byte) {
	t.Helper()
	arrays, err := compiled.Evaluate(wasm.Engine{}, f, args)
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range arrays {
		results = append(results, engine.Bytes(a))
	}
	return results
}
