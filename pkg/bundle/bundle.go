package bundle

import (
	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/compiler/mixed"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Bundle is a model compiled to tensor programs: the form in which it runs and is sent to other machines. In the
// signatures below, f is the model's float type, D is the dimension of the position (the concatenated latent sites on
// unconstrained space), and "columns" are the data columns in manifest order. Results are named in Func.Out, by site
// where applicable.
type Bundle struct {
	Manifest Manifest

	// LogDensity: (position f[D], columns…, index i32[rows] of each subsampled plate…) → (log density f[], gradient f[D]),
	// on unconstrained space, Jacobians included.
	LogDensity *tensor.Func
	// Init: (seed u64, chain u32, attempt u32, value of each of Options.Given…, columns…) → position.
	Init *tensor.Func
	// StartCheck takes Init's arguments and returns three results for each site in Options.Given whose support depends
	// only on the data and the given values: whether each batch element is in the support (bool); whether all map to
	// finite unconstrained points, where that can be determined (bool[]); and the value. CheckStart interprets them.
	StartCheck *tensor.Func
	// Unconstrain: (value of each latent and auxiliary site…, columns…) → position.
	Unconstrain *tensor.Func
	// Constrain: (position, columns…) → values of Manifest.Kept, in its order.
	Constrain *tensor.Func
	// SiteLogDensity: (position, columns…) → the log density of each random site and factor, unsummed, masked and
	// scaled, without Jacobians. It is maximised over the values of marginalised discrete sites.
	SiteLogDensity *tensor.Func
	// Predictive: (position, seed u64, chain u32, draw u32, columns…) → draws of the sites declared by Observe and of
	// the deterministic sites, given the latent ones, and of the discrete sites, given also the data. If it is nil,
	// Manifest.Unavailable says why.
	Predictive *tensor.Func
	// Prior: (seed u64, chain u32, draw u32, columns…) → draws of all sites in the manifest, including observations
	// whether or not they have data. If it is nil, Manifest.Unavailable says why.
	Prior *tensor.Func
	// DataCheck: (position, columns…) → two results for each observed site whose support depends only on the data:
	// whether each batch element is in the support (bool), and the observed value. Any position will do. CheckData
	// interprets them.
	DataCheck *tensor.Func

	// Supports describes, by site, the support that StartCheck checks.
	Supports map[string]string
	// Gaps maps each site whose log density depends on missing values to the column that has them.
	Gaps map[string]string
	// Places has the source line of each site with a log density, where it is known.
	Places map[string]string
	// Notes holds warnings about likely mistakes in a model that can nevertheless run.
	Notes []string

	// Density is LogDensity without the gradient; Reduce rewrites and differentiates it. It is nil for imported models
	// and for those with custom derivatives.
	Density *tensor.Func

	// Surrogate gives access to the rows that LogDensity approximates or omits. It is nil if LogDensity covers all
	// rows.
	Surrogate *Surrogate

	// Guide is the model's own variational approximation, if Options.Guide requested it. Otherwise its programs are
	// nil.
	Guide Guide

	// Conditionals: (position, seed u64, chain u32, draw u32, columns…) → the position with each site in Options.Own
	// redrawn from the full conditional that the model supplies, given the other sites' input values. It is nil if
	// there are no such sites.
	Conditionals *tensor.Func

	Digest string // SHA-256 of the canonical text of LogDensity, hexadecimal
}

// Names of program parameters and results. Data columns, model parameters, discrete sites and plate indices are
// prefixed so that the model's names cannot collide.
const (
	beta      = "beta"
	sum       = "sum"   // log likelihood of the rows outside the program
	slope     = "slope" // its gradient
	rowPrefix = "row:"

	DataPrefix     = "data:"
	ParamPrefix    = "param:"
	DiscretePrefix = "discrete:"
	IndexPrefix    = "index:"
	DrawnPrefix    = "drawn:"  // results of predictive programs after the sites: see Drawn
	BeforePrefix   = "before:" // the run's own columns in a program for other rows
)

// WithGradient returns the program LogDensity of a log density.
func WithGradient(f *tensor.Func, narrow bool) (*tensor.Func, error) {
	differentiate := grad.ValueAndGrad
	if narrow {
		differentiate = mixed.ValueAndGrad
	}
	g, err := differentiate(f, 0)
	if err != nil {
		return nil, err
	}
	g.Name = f.Name
	g.Out[0].Name, g.Out[1].Name = "log_density", "gradient"
	return g, nil
}
