package bundle

import (
	"strings"

	"github.com/drey-sampler/drey/pkg/dataset"
)

// Manifest describes a bundle: what its programs take and what their results mean.
type Manifest struct {
	Model     string              `json:"model"`
	Float     string              `json:"float"`     // f64 or f32
	Dimension int                 `json:"dimension"` // length of the position
	Sites     []SiteInfo          `json:"sites"`     // in order of first appearance, factors left out
	Coords    map[string][]string `json:"coords,omitempty"`
	Columns   []ColumnInfo        `json:"columns"` // the data parameters of every program, in order
	Statics   map[string]int      `json:"statics,omitempty"`
	Plates    []PlateInfo         `json:"plates,omitempty"`
	// Unavailable says why a program of the bundle is missing: its name → the reason.
	Unavailable map[string]string `json:"unavailable,omitempty"`
	// Reference is the initial distribution of smc particles; nil means a wide normal distribution centred at 0.
	Reference *Reference `json:"reference,omitempty"`
	// Modes lists the modes that chains jump between under tempering and smc; nil unless several are known.
	Modes []Mode `json:"modes,omitempty"`
	// JointConditional lists the sites that Bundle.Conditionals draws jointly; nil if it draws each given all others.
	JointConditional []string `json:"joint_conditional,omitempty"`
}

// Mode is a local maximum of the log density on unconstrained space, with its Laplace approximation.
type Mode struct {
	Position []float64 `json:"position"`
	// Factor is the lower Cholesky factor of the negative Hessian: D² values in row-major order.
	Factor []float64 `json:"factor"`
	// LogDensity is the height of the approximation: that of the mode, or less where the approximation is far too wide.
	LogDensity float64 `json:"log_density"`
	// Variational marks a wide component without a maximum of its own, whose approximation maximises the ELBO instead.
	// Such a fit understates the tails.
	Variational bool `json:"variational,omitempty"`
}

// Reference is a normal distribution over the position with diagonal covariance.
type Reference struct {
	Mean []float64 `json:"mean"`
	SD   []float64 `json:"sd"`
}

// SiteInfo describes a site of a model.
type SiteInfo struct {
	Name      string   `json:"name"`
	Kind      Kind     `json:"kind"`
	DType     string   `json:"dtype"`
	Shape     []int    `json:"shape"`               // of the value, on constrained space
	Dims      []string `json:"dims"`                // a name for each dimension: the plate's, the site's own, or NAME_dim_I
	FromOne   bool     `json:"from_one,omitempty"`  // unlabelled indices are 1-based in the output
	Generated bool     `json:"generated,omitempty"` // a random generated quantity: a deterministic site that exists only in predictions
	// Distribution names the distribution of a latent or observed site, and Constraint describes its support.
	Distribution string `json:"distribution,omitempty"`
	Constraint   string `json:"constraint,omitempty"`
	// Offset and UnconstrainedSize locate a latent or auxiliary site within the position.
	Offset            int `json:"offset"`
	UnconstrainedSize int `json:"unconstrained_size"`
	// Weighted says that the log density of an observed site is multiplied by weights.
	Weighted bool `json:"weighted,omitempty"`
	// Series names the factor whose groups are the independent series of an observed site: see model.Panel.
	Series string `json:"series,omitempty"`
	// Measure says what a deterministic site that holds a log likelihood is the log of, if that is known.
	Measure Measure `json:"measure,omitempty"`
	// Point marks a parameter without a prior, for which a fit returns a point estimate.
	Point bool `json:"point,omitempty"`
	// Centred marks a latent site whose distribution depends on other latent sites and that has a non-centred
	// parametrisation: see NonCentred.
	Centred bool `json:"centred,omitempty"`
	// SummedOut marks a marginalised discrete site, or a site computed from one: its value is known only once the
	// discrete sites are drawn. Values is the size of a discrete site's support, and Terms is the number of terms that
	// the log density sums for it. StepByStep means that its elements form a Markov chain.
	SummedOut  bool `json:"summed_out,omitempty"`
	Values     int  `json:"values,omitempty"`
	Terms      int  `json:"terms,omitempty"`
	StepByStep bool `json:"step_by_step,omitempty"`
	// Drawn marks a discrete latent site that is sampled rather than marginalised, so the position holds its values. If
	// its support is enumerable, it is the Values integers starting at Lowest.
	Drawn  bool `json:"drawn,omitempty"`
	Lowest int  `json:"lowest,omitempty"`
}

// Measure says whether a likelihood is a probability or a density.
type Measure string

// The measures.
const (
	Probability Measure = "probability"
	Density     Measure = "density"
)

// ColumnInfo describes a data column.
type ColumnInfo struct {
	Name  string `json:"name"`
	DType string `json:"dtype"`
	Shape []int  `json:"shape"`
}

// PlateInfo describes a plate; Rows is smaller than Size where the model takes a subsample.
type PlateInfo struct {
	Name string `json:"name"`
	Size int    `json:"size"`
	Rows int    `json:"rows"`
}

// Site returns the description of a site, or nil.
func (m *Manifest) Site(name string) *SiteInfo {
	for i := range m.Sites {
		if m.Sites[i].Name == name {
			return &m.Sites[i]
		}
	}
	return nil
}

// Kept returns the sites that Constrain outputs, in order: the latent, auxiliary and deterministic ones, except
// marginalised and generated ones.
func (m *Manifest) Kept() []SiteInfo {
	var out []SiteInfo
	for _, s := range m.Sites {
		if s.Kind != Observed && s.Kind != ParamSite && s.Kind != Collapsed && !s.SummedOut && !s.Generated {
			out = append(out, s)
		}
	}
	return out
}

// IsLatent reports whether the site is part of the position.
func (s *SiteInfo) IsLatent() bool { return s.Kind == Latent || s.Kind == Auxiliary }

// IsReal reports whether the site is known to have no constraint. Stored runs and exported models give the support only
// as the text Constraint.
func (s *SiteInfo) IsReal() bool { return strings.Contains(s.Constraint, "real") }

// ColumnInfos describes columns.
func ColumnInfos(columns []dataset.Column) []ColumnInfo {
	out := make([]ColumnInfo, len(columns))
	for i, c := range columns {
		out[i] = ColumnInfo{c.Name, c.DType.String(), c.Shape}
	}
	return out
}
