package svi

import (
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestRestartAfterDivergence checks that after a window with loss 5 the fit restarts at a lower rate if the loss stays
// far higher, but not for a single outlier.
func TestRestartAfterDivergence(t *testing.T) {
	const n = 20
	a := Ascent{Guide: Normal{1}, Frame: Frame{Dim: 1}, Scout: new(newInitializer(1)), Optimiser: Adam, Schedule: Plateau, Window: n, Tame: true}
	f := traced(t, []int{n}, func(v []tensor.Value) []tensor.Value {
		s := a.Init(filled(v[0], 0, 1))
		s.Params, s.Watch.Last = s.Params.Add(7), filled(v[0], 5)
		for i := range n {
			s.Course.Loss = v[0].At(i)
			s.Watch = s.Watch.add(s.Course.Loss, s.Course.Loss.IsFinite())
		}
		s = a.endWindow(s)
		return []tensor.Value{ravel(s.Params.At(0), s.Watch.Part, s.Watch.Cuts.Convert(tensor.F64))}
	})
	calm := slices.Repeat([]float64{5}, n-1)
	for name, c := range map[string]struct{ losses, want []float64 }{
		"one wild draw":   {append([]float64{1e9}, calm...), []float64{7, 1.0 / 3, 1}},
		"every other one": {slices.Repeat([]float64{2000, 5}, n/2), []float64{0, 1.0 / 3, 0}},
		"on its way":      {append(calm, 1e200), []float64{0, 1.0 / 3, 0}},
	} {
		if got := f(c.losses)[0]; !slices.EqualFunc(got, c.want, near) {
			t.Errorf("%s: mean, part of the rate and cuts are %v, want %v", name, got, c.want)
		}
	}
}
