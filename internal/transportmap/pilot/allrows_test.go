package pilot

import (
	"testing"

	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/pkg/rng"
)

// TestRetune starts from the step that suits a standard normal density, where all rows make one coordinate narrower.
func TestRetune(t *testing.T) {
	for _, c := range []struct{ sd, least, most float64 }{{1, 1, 1}, {0.2, 4, 14}, {0.001, 32, 64}} {
		passes, gradients := 0, 0
		pass := func(points [][]float64) (values []float64, slopes [][]float64, _ error) {
			passes++
			gradients += len(points)
			for _, q := range points {
				values = append(values, -(vec.Square(q[0]/c.sd)+vec.Square(q[1]))/2)
				slopes = append(slopes, []float64{-q[0] / vec.Square(c.sd), -q[1]})
			}
			return values, slopes, nil
		}
		r := vec.Random{Stream: rng.NewStream(1, 0, 0, rng.PurposeInit, 0)}
		chains := New(nil, r, nil)
		chains.Step, chains.Target, chains.MaxSteps = QuarterPeriod, 0.85, 32
		var points [][]float64
		for range Superchains {
			points = append(points, vec.Multiply(r.Normals(2), []float64{c.sd, 1}))
		}
		if err := chains.Retune(pass, points); err != nil {
			t.Fatal(err)
		}
		if steps := chains.Steps(); steps < c.least || steps > c.most || chains.TooSlow() != (c.sd < 0.01) {
			t.Errorf("sd %v: %.1f steps, want %v to %v", c.sd, steps, c.least, c.most)
		}
		if gradients < passes*Superchains/2 {
			t.Errorf("sd %v: %d passes served only %d gradients", c.sd, passes, gradients)
		}
	}
}
