package vec

import (
	"math"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/pkg/rng"
)

// Random draws vectors of random numbers from a stream.
type Random struct{ *rng.Stream }

// Normals returns n standard normal numbers, by Marsaglia's polar method.
func (r Random) Normals(n int) []float64 {
	out := make([]float64, 0, n+1)
	for len(out) < n {
		a, b := float64(int32(r.Uint32()))/(1<<31), float64(int32(r.Uint32()))/(1<<31)
		if s := Square(a) + Square(b); s < 1 && s > 0 {
			by := math.Sqrt(-2 * numeric.Log(s) / s)
			out = append(out, a*by, b*by)
		}
	}
	return out[:n]
}

// Signs returns n numbers that are 1 or −1.
func (r Random) Signs(n int) []float64 {
	out := make([]float64, n)
	for i := range out {
		out[i] = float64(int(r.Uint32()&2) - 1)
	}
	return out
}
