package kernels_test

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestSplitIsExactForNormal checks that a trajectory on a normal target with any mean is a rotation of about a quarter
// period, without an energy error, whatever the step size.
func TestSplitIsExactForNormal(t *testing.T) {
	mean, sd := []float64{40, -3, 0}, []float64{0.1, 1, 7}
	centred := normal(sd...)
	shifted := density{dim: 3, traced: func(q tensor.Value) (tensor.Value, tensor.Value) { return centred.traced(q.Sub(mean)) }}
	random := rand.New(rand.NewPCG(7, 0))
	program := stepper(t, kernels.Split{}, shifted, []*tensor.Array{u64(0), u32(0), u32(0), vector(mean...), scalar(1), vector(sd...)})
	for trial := range 40 {
		z, q, stepSize := make([]float64, 3), make([]float64, 3), 3*math.Exp(-4*random.Float64())
		for i := range q {
			z[i] = 2 * random.NormFloat64()
			q[i] = mean[i] + sd[i]*z[i]
		}
		in := []*tensor.Array{u64(random.Uint64()), u32(0), u32(uint32(trial)), vector(q...), scalar(stepSize), vector(sd...)}
		got := take(t, program, in)
		angle := got.size * float64(got.steps)
		if got.accept < 1-1e-10 || math.Abs(angle/(math.Pi/2)-1) > 0.15 || math.Abs(float64(got.steps)-math.Pi/2/stepSize) > 1 {
			t.Errorf("step size %v: %+v", stepSize, got)
		}
		for i, p := range momentum(t, in) {
			if want := mean[i] + sd[i]*(z[i]*math.Cos(angle)+p*math.Sin(angle)); math.Abs(got.position[i]-want) > 1e-10 {
				t.Errorf("step size %v: element %d is %v, want %v", stepSize, i, got.position[i], want)
			}
		}
	}
}
