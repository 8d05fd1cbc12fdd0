package special

import (
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// LogFirstPassage returns the log density of the Wiener first-passage time t > 0 at the upper of two boundaries. apart
// is the boundary separation, and the process starts at a distance w·apart below the upper boundary. It uses the
// small-time and large-time series of Navarro & Fuss (2009), equations 5 and 6. At the switch between them, both
// truncation errors are below 10⁻²⁰.
func LogFirstPassage(t, apart, w, drift tensor.Value) tensor.Value {
	x := t.Div(apart.Square())
	short, long := w, w.Mul(math.Pi).Sin()
	for k := 1.0; k <= 4; k++ {
		for _, far := range []tensor.Value{w.Add(2 * k), w.Sub(2 * k)} {
			short = short.Add(far.Mul(w.Square().Sub(far.Square()).Div(x.Mul(2.0)).Exp()))
		}
		long = long.Add(w.Mul(math.Pi * (k + 1)).Sin().Mul(x.Mul(-math.Pi * math.Pi / 2 * k * (k + 2)).Exp()).Mul(k + 1))
	}
	early := x.Lt(0.5)
	sum := tensor.Select(early, short, long).Log() // the other one may be negative
	log := sum.Add(tensor.Select(early,
		w.Square().Div(x.Mul(-2.0)).Sub(x.Log().Mul(1.5)).Sub(math.Log(2*math.Pi)/2),
		x.Mul(-math.Pi*math.Pi/2).Add(math.Log(math.Pi))))
	return log.Add(drift.Mul(apart).Mul(w)).Sub(drift.Square().Mul(t).Mul(0.5)).Sub(apart.Log().Mul(2.0))
}
