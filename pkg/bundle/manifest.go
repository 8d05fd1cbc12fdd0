package bundle

import "github.com/drey-sampler/drey/pkg/dataset"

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
	// Reference is where the particles of a run under smc begin; nil: at a wide normal distribution about 0.
	Reference *Reference `json:"reference,omitempty"`
	// Modes are those that chains jump between under tempering and smc; nil unless several are known.
	Modes []Mode `json:"modes,omitempty"`
}

// Mode is a local maximum of the log density on unconstrained space, with its Laplace approximation.
type Mode struct {
	Position []float64 `json:"position"`
	// Factor is the lower Cholesky factor of minus the Hessian: D² numbers, row by row.
	Factor []float64 `json:"factor"`
	// LogDensity is the height of the approximation: that of the mode, or less where the approximation is far too wide.
	LogDensity float64 `json:"log_density"`
}

// Reference is a normal distribution of the position, whose elements are independent.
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
	FromOne   bool     `json:"from_one,omitempty"`  // places that have no names count from 1 in the output
	Generated bool     `json:"generated,omitempty"` // a deterministic site that only predictions have: it is random
	// Distribution names the distribution of a latent or observed site, Constraint says its support in words.
	Distribution string `json:"distribution,omitempty"`
	Constraint   string `json:"constraint,omitempty"`
	// Offset and UnconstrainedSize say which elements of the position a latent or auxiliary site has.
	Offset            int `json:"offset"`
	UnconstrainedSize int `json:"unconstrained_size"`
	// Weighted says that the log density of an observed site is multiplied by weights.
	Weighted bool `json:"weighted,omitempty"`
	// Point says that a latent site is a parameter without a prior, of which a fit finds one value.
	Point bool `json:"point,omitempty"`
	// Centred says that the distribution of a latent site depends on other latent ones, and that it can be sampled apart from these: see NonCentred.
	Centred bool `json:"centred,omitempty"`
	// SummedOut says that the value is known only once discrete sites are drawn, which the log density sums out: this is one, or is computed from
	// them. Values says how many a discrete site has, Terms how many numbers a log density adds up for it, and StepByStep that its elements are a
	// chain: each depends on the one before.
	SummedOut  bool `json:"summed_out,omitempty"`
	Values     int  `json:"values,omitempty"`
	Terms      int  `json:"terms,omitempty"`
	StepByStep bool `json:"step_by_step,omitempty"`
	// Drawn says that a latent site is discrete and not summed out: its part of the position is its values. If these can be listed, they are the Values
	// whole numbers from Lowest on.
	Drawn  bool `json:"drawn,omitempty"`
	Lowest int  `json:"lowest,omitempty"`
}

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

// Kept returns the sites that Constrain gives, in its order: latent, auxiliary and deterministic ones, but for those that are summed out.
func (m *Manifest) Kept() []SiteInfo {
	var out []SiteInfo
	for _, s := range m.Sites {
		if s.Kind != Observed && s.Kind != ParamSite && s.Kind != Collapsed && !s.SummedOut && !s.Generated {
			out = append(out, s)
		}
	}
	return out
}

// IsLatent reports whether the site has a part of the position.
func (s *SiteInfo) IsLatent() bool { return s.Kind == Latent || s.Kind == Auxiliary }

// ColumnInfos describes columns.
func ColumnInfos(columns []dataset.Column) []ColumnInfo {
	out := make([]ColumnInfo, len(columns))
	for i, c := range columns {
		out[i] = ColumnInfo{c.Name, c.DType.String(), c.Shape}
	}
	return out
}
