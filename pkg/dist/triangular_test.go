package dist

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestTriangularPeakAtBound: on [0, 2] the CDF is (x/2)² if the peak is at 2, and 1 - (1 - x/2)² if it is at 0.
func TestTriangularPeakAtBound(t *testing.T) {
	x := []float64{-1, 0, 1, 2, 3}
	for peak, want := range map[float64][]float64{2: {0, 0, 0.25, 1, 1}, 0: {0, 0, 0.75, 1, 1}} {
		b := block{sig: "Triangular", rows: make([]int, len(x))}
		d := func() TriangularDist { return Triangular(0.0, 2.0, peak) }
		cdf := b.run(t, tensor.F64, x, false, func(x tensor.Value, _ args) tensor.Value { return d().CDF(x) })[0]
		logSF := b.run(t, tensor.F64, x, false, func(x tensor.Value, _ args) tensor.Value { return d().LogSF(x) })[0]
		for i := range x {
			if !(math.Abs(cdf[i]-want[i]) < 1e-14 && math.Abs(math.Exp(logSF[i])+want[i]-1) < 1e-14) {
				t.Errorf("peak %v, x = %v: CDF %v, survival %v, want CDF %v", peak, x[i], cdf[i], math.Exp(logSF[i]), want[i])
			}
		}
	}
}
