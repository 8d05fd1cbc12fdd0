package bundle

// Kind says what a site is.
type Kind string

// The kinds of sites.
const (
	Latent        Kind = "latent"        // a random variable to be inferred
	Auxiliary     Kind = "auxiliary"     // a latent site introduced by a reparametrisation
	Discrete      Kind = "discrete"      // a marginalised latent site; in manifests only
	Observed      Kind = "observed"      // a random variable with data
	Deterministic Kind = "deterministic" // a function of other sites
	FactorSite    Kind = "factor"        // a term of the log density
	ParamSite     Kind = "param"         // a parameter without a prior
	Collapsed     Kind = "collapsed"     // a random variable that Collapse integrated out
	PlateSite     Kind = "plate"         // the rows of a plate
)

// Random reports whether a site of kind k has a distribution.
func (k Kind) Random() bool { return k == Latent || k == Auxiliary || k == Observed }
