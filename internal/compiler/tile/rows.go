package tile

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Rows returns a program that computes size consecutive rows of each result of f, along the first axis. It has one more
// parameter, last: the index of the first row, an i32 scalar that is clamped so that the rows fit. What is computed row
// by row is computed only for those rows, and anything else in full.
func Rows(f *tensor.Func, size int) (*tensor.Func, error) {
	t := &tiler{env: tensor.Env{}, region: map[*tensor.Node]*tensor.Region{}}
	t.index(f.Body)
	in := append(slices.Clone(f.In), tensor.Param{Name: "first_row", DType: tensor.I32})
	g, err := tensor.Trace(f.Name, f.Float, in, func(args []tensor.Value) (out []tensor.Value) {
		tensor.CopyRegion(f.Body, t.env, args[:len(f.In)], nil)
		w := &window{tiler: t, within: f.Body, start: args[len(f.In)], size: size, cut: map[along]tensor.Value{}}
		for _, v := range f.Body.Results {
			out = append(out, w.tile(v, 0))
		}
		return out
	})
	if err != nil {
		return nil, err
	}
	for i := range g.Out {
		g.Out[i].Name = f.Out[i].Name
	}
	return simplify.Exact(g), nil // drops the whole arrays that nothing reads
}
