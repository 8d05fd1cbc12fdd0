package bundle

import "github.com/drey-sampler/drey/pkg/tensor"

// Guide holds the programs for variational inference. The first four belong to a guide (variational approximation)
// written in the modelling language. P is the number of guide and model parameters on unconstrained space; "indices"
// are those of the subsampled plates.
type Guide struct {
	// Start: (seed u64, columns…) → the initial value of each parameter.
	Start *tensor.Func
	// Draw: (parameters f[P], seed u64, columns…) → (position, the guide's log density there on unconstrained space).
	Draw *tensor.Func
	// Gradient: (parameters f[P], seed u64, pull f[D], columns…) → the gradient f[P] of position·pull minus the guide's
	// log density. A step can then use the model's LogDensity, which may use sufficient statistics.
	Gradient *tensor.Func
	// Bound replaces Gradient when a step needs more than that, or subsamples the guide: (parameters f[P], seed u64,
	// columns…, indices…) → unbiased estimates of the ELBO f[] and of its gradient f[P].
	Bound *tensor.Func

	// Annealed is the log density that a guide anneals towards, if it differs from LogDensity. It covers all rows, or
	// takes (position, columns…, indices…, weights f[rows] of each subsampled plate…) with one weight per row.
	Annealed *tensor.Func
}

// Size returns P.
func (g Guide) Size() (n int) {
	for _, p := range g.Start.Out {
		n += tensor.NumElements(p.Shape)
	}
	return n
}

// Loss selects the ELBO estimator of Guide.Bound. The names follow NumPyro's.
type Loss string

// The losses.
const (
	// TraceLoss is the log weight of one draw. The gradient of a discrete draw is its score times that weight.
	TraceLoss Loss = "trace"
	// GraphLoss multiplies a score only by the terms that depend on the draw: TraceGraph_ELBO.
	GraphLoss Loss = "graph"
	// MeanFieldLoss is GraphLoss with analytic Kullback–Leibler divergences where available: TraceMeanField_ELBO.
	MeanFieldLoss Loss = "mean-field"
	// EnumLoss is GraphLoss with exact expectations over enumerable discrete sites: TraceEnum_ELBO.
	EnumLoss Loss = "enum"
)

// Apply applies f in the current trace to the leading arguments, looking up the rest in e by name.
func (e Env) Apply(f *tensor.Func, lead ...tensor.Value) []tensor.Value {
	args := make([]any, len(f.In))
	for i, p := range f.In {
		v := e.input(p.Name)
		if i < len(lead) {
			v = lead[i]
		}
		if !v.IsValid() {
			tensor.Fail(f.Name, "the environment has no %s", p.Name)
		}
		args[i] = v
	}
	return f.Apply(args...)
}
