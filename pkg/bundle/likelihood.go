package bundle

import "github.com/drey-sampler/drey/pkg/tensor"

// Model is the model of a bundle, which can trace further programs.
type Model interface {
	LogLikelihood(b *Bundle) (*tensor.Func, error)
	PriorAndLikelihood(b *Bundle, priors []string) (*tensor.Func, error)
}

// LogLikelihood traces the pointwise log likelihood of m, whose bundle is b: (values f[…] of all latent and auxiliary
// sites, concatenated in manifest order, columns…) → three results for each site declared by Observe. The first, named
// after the site, is the scaled log density of each batch element, without Jacobians. The other two do not depend on
// the values: which elements are unmasked (bool), and the observations (f64, NaN if unknown). The error says why a
// model has no such program.
func (b *Bundle) LogLikelihood(m Model) (*tensor.Func, error) { return m.LogLikelihood(b) }

// PriorAndLikelihood traces the two components of the log density of m, whose bundle is b, without Jacobians: (values
// f[…] of all latent and auxiliary sites, concatenated in manifest order, columns…) → the log prior, and the log
// likelihood of the sites declared by Observe and of factors. priors lists the sites whose priors count; empty means
// all. A factor that acts as the prior of a site with a flat density counts as that prior.
func (b *Bundle) PriorAndLikelihood(m Model, priors []string) (*tensor.Func, error) {
	return m.PriorAndLikelihood(b, priors)
}
