package testmodels

import (
	"encoding/json"
	"slices"

	"gonum.org/v1/gonum/mat"

	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
	"github.com/drey-sampler/drey/pkg/tensor/stablehlo"
)

// Evaluator returns a program's first two results as a function of its first argument. The others are columns, by name.
func Evaluator(f *tensor.Func, columns []dataset.Column) func(q []float64) (first, second []float64) {
	program, args := Must(eval.Compile(f)), []*tensor.Array{nil}
	for _, p := range f.In[1:] {
		i := slices.IndexFunc(columns, func(c dataset.Column) bool { return bundle.DataPrefix+c.Name == p.Name })
		args = append(args, columns[i].Shared())
	}
	return func(q []float64) (_, _ []float64) {
		args[0] = vec.Vector(q)
		out := Must(program.Run(args))
		return out[0].Float64s(), out[1].Float64s()
	}
}

// LogDetError returns a map's log determinant less that of its numerical Jacobian.
func LogDetError(forward func([]float64) (position, logDet []float64), q []float64) float64 {
	var jacobian []float64
	for i := range q {
		jacobian = append(jacobian, CentralDifference(func(q []float64) []float64 { x, _ := forward(q); return x }, q, i)...)
	}
	numerical, _ := mat.LogDet(mat.NewDense(len(q), len(q), jacobian))
	_, logDet := forward(q)
	return logDet[0] - numerical
}

// CentralDifference returns the derivative of f in element i.
func CentralDifference(f func([]float64) []float64, q []float64, i int) []float64 {
	const h = 1e-6
	return vec.Slope(f(vec.Moved(q, i, -h)), f(vec.Moved(q, i, h)), 2*h)
}

// Forward returns the Evaluator of the forward program in a map's stored form. mapped is the result of its Apply.
func Forward(m *transportmap.Map, mapped *bundle.Reduced) func(q []float64) (position, logDet []float64) {
	var stored struct{ Forward string }
	if err := json.Unmarshal(Must(m.Encode()), &stored); err != nil {
		panic(err)
	}
	return Evaluator(Must(stablehlo.Parse(stored.Forward)), mapped.Columns)
}
