package stablehlo

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// filterCase is a convolution along one axis. rows and inputs are those of one group.
type filterCase struct {
	window
	featureGroups, batchGroups    int
	rows, inputs, outputs, length int
}

func (c filterCase) text() string {
	return fmt.Sprintf(`module @m { func.func @main(%%x: %[1]s, %%w: %[2]s) -> %[3]s {
  %%y = stablehlo.convolution(%%x, %%w) dim_numbers = [b, f, 0]x[o, i, 0]->[b, f, 0], window = {pad = [[%[4]d, %[5]d]], reverse = [%[6]t]}
    {feature_group_count = %[7]d : i64, batch_group_count = %[8]d : i64} : (%[1]s, %[2]s) -> %[3]s
  return %%y : %[3]s } }`,
		fmt.Sprintf("tensor<%dx%dx%dxf64>", c.rows*c.batchGroups, c.inputs*c.featureGroups, c.length),
		fmt.Sprintf("tensor<%dx%dx%dxf64>", c.outputs, c.inputs, c.size),
		fmt.Sprintf("tensor<%dx%dx%dxf64>", c.rows, c.outputs, c.steps(c.length)),
		c.low, c.high, c.reverse, c.featureGroups, c.batchGroups)
}

// byLoops returns the result, and the adjoints of x and w for the cotangent dy.
func (c filterCase) byLoops(x, w, dy []float64) [][]float64 {
	y, dx, dw := make([]float64, len(dy)), make([]float64, len(x)), make([]float64, len(w))
	for at := range y {
		count := c.steps(c.length)
		row, output, t := at/count/c.outputs, at/count%c.outputs, at%count
		group := output / (c.outputs / c.featureGroups / c.batchGroups)
		series := ((group%c.batchGroups*c.rows+row)*c.featureGroups + group%c.featureGroups) * c.inputs
		for input := range c.inputs {
			for k := max(0, c.low-t); k < min(c.size, c.length+c.low-t); k++ {
				i, j := (series+input)*c.length+t+k-c.low, (output*c.inputs+input)*c.size+k
				if c.reverse {
					j += c.size - 1 - 2*k
				}
				y[at] += x[i] * w[j]
				dx[i] += dy[at] * w[j]
				dw[j] += dy[at] * x[i]
			}
		}
	}
	return [][]float64{y, dx, dw}
}

// TestFilters compares short and long filters with loops, on whole numbers, whose sums are exact in any order.
func TestFilters(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 80 {
		size := []int{1, 2, 15, 16, 17, 18, 33, 90}[r.IntN(8)]
		c := filterCase{rows: 1 + r.IntN(2), inputs: 1 + r.IntN(2), length: []int{1, 2, 16, 31, 50, 300}[r.IntN(6)]}
		c.featureGroups, c.batchGroups = 1+r.IntN(3), 1
		if r.IntN(2) == 0 {
			c.featureGroups, c.batchGroups = c.batchGroups, c.featureGroups
		}
		c.outputs = c.featureGroups * c.batchGroups * (1 + r.IntN(2))
		c.window = window{size: size, low: r.IntN(size+8) - 3, high: r.IntN(size+8) - 3, reverse: r.IntN(2) == 0, stride: 1, dilation: 1, spread: 1}
		f, err := Parse(c.text())
		if err != nil {
			t.Fatal(err)
		}
		vjp, err := grad.VJP(f, 0, 1)
		if err != nil {
			t.Fatal(err)
		}
		var args []*tensor.Array
		for _, p := range vjp.In {
			numbers := make([]float64, tensor.NumElements(p.Shape))
			for i := range numbers {
				numbers[i] = float64(r.IntN(19) - 9)
			}
			args = append(args, tensor.ArrayOf(tensor.F64, p.Shape, numbers))
		}
		check := func(results int) {
			got, err := eval.Run(vjp, args)
			for i, want := range c.byLoops(args[0].Float64s(), args[1].Float64s(), args[2].Float64s())[:results] {
				if err != nil || slices.CompareFunc(got[i].Float64s(), want, cmp.Compare) != 0 {
					t.Fatalf("%+v: result %d of %d differs (error: %v)", c, i, results, err)
				}
			}
		}
		check(3)
		args[0].Bits[r.IntN(len(args[0].Bits))] = math.Float64bits(math.NaN()) // it must reach only its own windows
		check(1)
	}
}
