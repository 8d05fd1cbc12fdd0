package stan

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/rows/pass/passtest"
	"github.com/drey-sampler/drey/internal/rows/totals"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// laneChains is how many positions share a pass: in 64 bits a full group and one with spare lanes.
const laneChains = 7

func randomPoint(r *rand.Rand, size int) []float64 {
	out := make([]float64, size)
	for i := range out {
		out[i] = r.NormFloat64() / 2
	}
	return out
}

// FuzzLanesOfRows checks the passes of a random pair of statements over rows, with a full shard or a short one.
func FuzzLanesOfRows(f *testing.F) {
	for seed := range uint64(4) {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, seed uint64) {
		r := rand.New(rand.NewPCG(seed, 11))
		plain := slices.DeleteFunc(slices.Clone(streamable), func(s string) bool { return strings.Contains(s, " || ") })
		transformed, body, found := strings.Cut(streamable[r.IntN(len(streamable))], " || ")
		if !found {
			transformed, body = "", transformed
		}
		text := fmt.Sprintf("%s || { %s } { %s }", transformed, body, plain[r.IntN(len(plain))])
		t.Log(text)
		m := orPanic(tableProgram(t, text).NewOfParts(model.F64, "m", randomTable{1}))
		columns := orPanic(m.PartColumns(0))
		data := totals.Data{Columns: m.Columns, Table: orPanic(shards.Of(columns)), Known: totals.Known{}}
		b := orPanic(data.Specialise(t.Context(), orPanic(model.Compile(m, model.Options{}))))
		cut := orPanic(b.Whole(m.Columns).Cut(""))
		p := &pass.Program{Density: orPanic(cut.Sum(cut.Rows + int(seed%2))), AnyRows: orPanic(cut.Pattern()), Often: pass.Gradient}
		args := []*tensor.Array{nil}
		for _, c := range columns {
			p.Columns, args = append(p.Columns, c.Name), append(args, c.Array())
		}
		var positions [][]float64
		for range laneChains {
			args[0] = tensor.ArrayOf(tensor.F64, []int{b.Manifest.Dimension}, randomPoint(r, b.Manifest.Dimension))
			positions = append(positions, orPanic(eval.Run(cut.Values, args))[0].Float64s())
		}
		passtest.Check(t, wasm.Engine{}, p, data.Table, positions)
	})
}

// FuzzLanesOfLoops checks the passes of a random program with loops, whose whole density stands for a table's only row.
func FuzzLanesOfLoops(f *testing.F) {
	for seed := range uint64(2) {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, seed uint64) {
		text, data := randomProgram(seed)
		t.Log(text)
		m := orPanic(orPanic(Read(text, nil)).Function().New(model.F64, "m", data))
		density := orPanic(model.Compile(m, model.Options{})).Density
		row := dataset.ColumnOf("row", tensor.NewArray(tensor.F64, []int{1}))
		in := slices.Concat(density.In[:1], []tensor.Param{{DType: tensor.I32}}, density.In[1:], []tensor.Param{{DType: row.DType, Shape: row.Shape}})
		sum := orPanic(tensor.Trace("rows", tensor.F64, in, func(args []tensor.Value) []tensor.Value {
			return density.ApplyWith(nil, slices.Concat(args[:1], args[2:len(args)-1])...)[:1]
		}))
		p := &pass.Program{Density: sum, Shared: m.Columns, Columns: []string{row.Name}, Often: pass.Gradient}
		r := rand.New(rand.NewPCG(seed, 12))
		var positions [][]float64
		for range laneChains {
			positions = append(positions, randomPoint(r, p.Width()))
		}
		hasForce := passtest.Check(t, wasm.Engine{}, p, orPanic(shards.Of([]dataset.Column{row})), positions)
		t.Log("has a force:", hasForce)
	})
}
