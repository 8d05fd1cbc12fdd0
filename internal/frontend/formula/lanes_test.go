package formula

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/rows/pass/passtest"
	"github.com/drey-sampler/drey/internal/rows/totals"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// FuzzLanes checks the passes of a random formula at several positions, with a full shard or a short one.
func FuzzLanes(f *testing.F) {
	for seed := range uint64(len(tallResponses)) {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, seed uint64) {
		r := rand.New(rand.NewPCG(seed, 102))
		term := tallTerms[r.IntN(len(tallTerms))]
		if other := tallTerms[r.IntN(len(tallTerms))]; !strings.Contains(term+other, ";") && !strings.Contains(term, "f") {
			term = other + " + " + term
		}
		text := fmt.Sprintf(tallResponses[seed%uint64(len(tallResponses))], term)
		t.Log(text)
		columns := tall(r)
		// Some terms leave a column far from 0. Its slope then cancels against the intercept, which costs a force three digits.
		for i := range tallRows {
			columns["z"].F64[i] -= 1000
			columns["year"].F64[i] -= 2000
		}
		parts := divided(columns, r)
		m, err := must(Read(text)).NewOfParts(model.F64, "m", parts)
		if err != nil {
			t.Skip("skipped: the terms can't be combined: ", err)
		}
		table := must(shards.OfParts(m.Columns, m.PartEncoding().Rows(parts), m.PartColumns))
		data := totals.Data{Columns: m.Columns, Table: table, Known: totals.Known{}}
		whole := must(data.Specialise(t.Context(), must(model.Compile(m, model.Options{Chains: true})))).Whole(m.Columns)
		cut := must(whole.Cut(""))
		outside := must(whole.Outside(cut, cut.Rows+r.IntN(2)))

		args := []*tensor.Array{nil}
		for _, c := range outside.Columns {
			if c.Bytes == nil {
				c.Bytes = make([]byte, c.DType.Size()*tensor.NumElements(c.Shape))
			}
			args = append(args, c.Array())
		}
		var positions [][]float64
		for range 2 + r.IntN(8) {
			at := make([]float64, outside.Manifest.Dimension)
			for i := range at {
				at[i] = r.NormFloat64() / 10
			}
			args[0] = tensor.ArrayOf(tensor.F64, []int{len(at)}, at)
			positions = append(positions, must(eval.Run(outside.Surrogate.Values, args))[0].Float64s())
		}
		p := &pass.Program{Density: outside.Surrogate.Sum, AnyRows: outside.Surrogate.AnyRows, Columns: outside.Surrogate.Columns, Often: pass.Gradient}
		if !passtest.Check(t, wasm.Engine{}, p, table, positions) {
			t.Error("the formula has no force")
		}
	})
}
