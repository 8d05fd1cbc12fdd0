package bundle

import "github.com/drey-sampler/drey/pkg/tensor"

// Model is the model of a bundle, which can trace further programs.
type Model interface {
	LogLikelihood(b *Bundle) (*tensor.Func, error)
	PriorAndLikelihood(b *Bundle, priors []string) (*tensor.Func, error)
}

// LogLikelihood traces the program of a model's log likelihood, observation by observation: (values f[…] of all latent and auxiliary sites, one
// after another in the manifest's order, columns…) → three results for each site that Observe declares. The first has its name: its log density,
// an element for each of its batch, scaled, without Jacobians. The others do not depend on the values: bool, which elements are in no mask, and
// f64, what was observed, NaN where that is not known. b is the model's bundle. The error says why a model has no such program.
func (b *Bundle) LogLikelihood(m Model) (*tensor.Func, error) { return m.LogLikelihood(b) }

// PriorAndLikelihood returns the program of the two parts of a model's log density, without Jacobians: (values f[…] of all latent and auxiliary
// sites, one after another in the manifest's order, columns…) → the sum of the priors, and that of what Observe declares and of factors. priors
// are the sites whose priors count; none: all. A factor that is the prior of a site with a flat density counts as that prior. b is the model's bundle.
func (b *Bundle) PriorAndLikelihood(m Model, priors []string) (*tensor.Func, error) {
	return m.PriorAndLikelihood(b, priors)
}
