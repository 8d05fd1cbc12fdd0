package store

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/numeric/scalar"
)

// DType is the element type of a column, by the name that programs use.
type DType string

// The element types. Bool values are passed as one byte each, 0 or 1.
const (
	F64  DType = "f64"
	F32  DType = "f32"
	I32  DType = "i32"
	I64  DType = "i64"
	U32  DType = "u32"
	U64  DType = "u64"
	Bool DType = "bool"
)

// Type returns the type of that name.
func (d DType) Type() scalar.Type { return scalar.Parse(string(d)) }

// Size returns the bytes of one element in a row passed to Append, 0 for an unknown type.
func (d DType) Size() int { return d.Type().Size() }

// Kind says what a site is in its model.
type Kind string

// The kinds. Latent and deterministic sites are declared by the model. Auxiliary sites come from a reparametrisation
// and are shown only on request. Predictive sites are drawn conditional on the others, as are discrete sites: latent
// variables that the sampler marginalises out.
const (
	Latent        Kind = "latent"
	Deterministic Kind = "deterministic"
	Auxiliary     Kind = "auxiliary"
	Predictive    Kind = "predictive"
	Discrete      Kind = "discrete"
)

// Site describes one stored quantity of a model.
type Site struct {
	Name    string              `json:"name"`
	Shape   []int               `json:"shape"`            // empty for a scalar
	Dims    []string            `json:"dims,omitempty"`   // axis (plate) names, one per axis, or none
	Coords  map[string][]string `json:"coords,omitempty"` // dim → its coordinate labels
	DType   DType               `json:"dtype"`
	Kind    Kind                `json:"kind"`
	FromOne bool                `json:"from_one,omitempty"` // element names use 1-based indices
	// Centred marks a latent site whose distribution depends on other sites and that has a non-centred parametrisation.
	Centred bool `json:"centred,omitempty"`
	// NonCentred says how to write that parametrisation, where the model's text shows it: in Stan programs.
	NonCentred string `json:"non_centred,omitempty"`
}

// Size returns the number of elements.
func (s *Site) Size() int {
	n := 1
	for _, d := range s.Shape {
		n *= d
	}
	return n
}

// Schema lists what each row of a run holds.
type Schema struct {
	Sites       []Site `json:"sites"`
	SampleStats bool   `json:"sample_stats"`        // rows carry the sampler's statistics; predictive draws have none
	Stats       []Site `json:"own_stats,omitempty"` // scalar statistics specific to this sampler
}

// Stats are the sample statistics of one draw, stored under ArviZ's names.
type Stats struct {
	LogDensity     float64 // lp: log density at the draw on unconstrained space, up to a constant
	Energy         float64 // energy: potential plus kinetic energy at the start of the last transition's accepted state
	Diverging      bool    // diverging
	AcceptanceRate float64 // acceptance_rate: mean over the trajectory, 0 to 1
	StepSize       float64 // step_size
	TreeDepth      int32   // tree_depth
	Steps          int32   // n_steps: leapfrog steps
}

// StatSites describes the sample statistics as scalar sites, in their order in a segment: those that all samplers have come first.
func (s *Schema) StatSites() []Site {
	if !s.SampleStats {
		return nil
	}
	var out []Site
	for _, stat := range scalar.Statistics[:scalar.Common] {
		out = append(out, Site{Name: stat.Name, DType: DType(stat.Type.String())})
	}
	return append(out, s.Stats...)
}

// Site returns the site of that name, or nil.
func (s *Schema) Site(name string) *Site {
	for i := range s.Sites {
		if s.Sites[i].Name == name {
			return &s.Sites[i]
		}
	}
	return nil
}

// RowBytes returns the size of one row in memory: values, statistics, chain, draw and phase.
func (s *Schema) RowBytes() int {
	n := 4 + 8 + 1
	for _, st := range s.StatSites() {
		n += st.DType.Size()
	}
	for i := range s.Sites {
		n += s.Sites[i].Size() * s.Sites[i].DType.Size()
	}
	return n
}

// Validate returns all problems of the schema joined, or nil.
func (s *Schema) Validate() error {
	var errs []error
	seen := map[string]bool{}
	for i := range s.Sites {
		site := &s.Sites[i]
		if seen[site.Name] {
			errs = append(errs, fmt.Errorf("site %q is listed twice", site.Name))
		}
		seen[site.Name] = true
		if err := site.validate(); err != nil {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

func (s *Site) validate() error {
	size := 1
	for _, d := range s.Shape {
		if d <= 0 {
			return fmt.Errorf("site %q has shape %v: a stored site needs at least one element", s.Name, s.Shape)
		}
		if size > (1<<31-1)/d { // the size of a FixedSizeList is an int32
			return fmt.Errorf("site %q has shape %v: more than 2^31-1 elements can't be stored", s.Name, s.Shape)
		}
		size *= d
	}
	switch {
	case s.Name == "":
		return errors.New("a site has no name")
	case s.DType.Size() == 0:
		return fmt.Errorf("site %q has the unknown dtype %q", s.Name, s.DType)
	case s.Kind != Latent && s.Kind != Deterministic && s.Kind != Auxiliary && s.Kind != Predictive && s.Kind != Discrete:
		return fmt.Errorf("site %q has the unknown kind %q", s.Name, s.Kind)
	case len(s.Dims) != 0 && len(s.Dims) != len(s.Shape):
		return fmt.Errorf("site %q has %d axes and %d dims", s.Name, len(s.Shape), len(s.Dims))
	}
	for i, dim := range s.Dims {
		if c, ok := s.Coords[dim]; ok && len(c) != s.Shape[i] {
			return fmt.Errorf("site %q: dim %q has %d positions and %d coords", s.Name, dim, s.Shape[i], len(c))
		}
	}
	return nil
}

// Naming selects how export columns name the elements of a plate with coordinate labels.
type Naming string

// ByCoords gives a[Linz], as in summaries. ByIndex gives a[3], as in exports of earlier releases.
const (
	ByCoords Naming = "coords"
	ByIndex  Naming = "index"
)

// FlatNames returns the names of a site's elements in row-major order: mu, theta[0], theta[0,1].
func FlatNames(s Site) []string {
	return flat(&s, func(_, i int) string { return strconv.Itoa(i + s.first()) })
}

// Labels is like FlatNames but uses coordinate labels instead of indices where a plate has them: a[Linz].
func Labels(s Site) []string {
	coords := make([][]string, len(s.Shape))
	for k, dim := range s.Dims {
		if names := s.Coords[dim]; distinct(names) {
			coords[k] = names
		}
	}
	return flat(&s, func(k, i int) string {
		if i < len(coords[k]) {
			return coords[k][i]
		}
		return strconv.Itoa(i + s.first())
	})
}

// first returns the index base, 0 or 1.
func (s *Site) first() int {
	if s.FromOne {
		return 1
	}
	return 0
}

// distinct reports whether names are unique and non-empty.
func distinct(names []string) bool {
	seen := make(map[string]bool, len(names))
	for _, name := range names {
		if name == "" || seen[name] {
			return false
		}
		seen[name] = true
	}
	return true
}

// flat returns the names of a site's elements, with position(k, i) as the label of index i on axis k.
func flat(s *Site, position func(k, i int) string) []string {
	if len(s.Shape) == 0 {
		return []string{s.Name}
	}
	names := make([]string, 0, s.Size())
	idx := make([]int, len(s.Shape))
	var b strings.Builder
	for range s.Size() {
		b.Reset()
		b.WriteString(s.Name)
		for k, i := range idx {
			b.WriteByte("[,"[min(k, 1)])
			b.WriteString(position(k, i))
		}
		b.WriteByte(']')
		names = append(names, b.String())
		for k := len(idx) - 1; k >= 0; k-- {
			if idx[k]++; idx[k] < s.Shape[k] {
				break
			}
			idx[k] = 0
		}
	}
	return names
}
