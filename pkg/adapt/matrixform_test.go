package adapt

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// TestMatrixForm compares MatrixForm with Form, without a dense factor and with one that is off or on. Two of the three
// stored directions are in use. "large" is the form for more than mostMultiplied dimensions.
func TestMatrixForm(t *testing.T) {
	stretch, vectors := PackDirections([]Direction{{9, []float64{0.6, 0.8, 0}}, {0.25, []float64{0, 0, 1}}, {4, []float64{0.8, -0.6, 0}}}, 3)
	in := []tensor.Param{{Name: "x", DType: tensor.F64, Shape: []int{3}}}
	for _, dense := range []string{"absent", "large", "off", "on"} {
		f, err := tensor.Trace("forms", tensor.F64, in, func(v []tensor.Value) []tensor.Value {
			x := v[0]
			s := State{Factor: tensor.In(x, []float64{2, 3, 0.5})}
			s.Directions = Directions{tensor.In(x, 2), tensor.In(x, stretch), tensor.In(x, vectors).Reshape(maxRank, 3)}
			if dense == "off" || dense == "on" {
				s.Full = DenseFactor{tensor.In(x, dense == "on"), tensor.In(x, [][]float64{{1, 0, 0}, {2, 3, 0}, {-1, 4, 5}})}
			}
			a, b := s.Form(), s.MatrixForm()
			if dense == "large" {
				b = scaledDirections{s.Factor, s.Directions}
			}
			return []tensor.Value{tensor.Concat(0, a.Velocity(x), a.Whiten(x)), tensor.Concat(0, b.Velocity(x), b.Whiten(x))}
		})
		if err != nil {
			t.Fatal(err)
		}
		out, err := eval.Run(f, []*tensor.Array{tensor.ArrayOf(tensor.F64, []int{3}, []float64{0.3, -1.1, 0.7})})
		if err != nil {
			t.Fatal(err)
		}
		for i, want := range out[0].Float64s() {
			if got := out[1].Float64s()[i]; !(math.Abs(got-want) <= 1e-13) {
				t.Errorf("dense factor %s: element %d is %v, want %v", dense, i, got, want)
			}
		}
	}
}
