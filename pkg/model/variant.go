package model

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Variant describes a version of a model for refitting. What changes between refits, the held-out observations or the
// simulated ones, is in extra data columns, so all refits share one set of programs.
type Variant struct {
	// HeldOut lists sites whose observations can be left out of the log density, with the shapes of their pointwise log
	// likelihoods. A deterministic site that holds a log likelihood, such as Stan's log_lik, is subtracted instead.
	HeldOut []SiteShape `json:"held_out,omitempty"`
	// Simulated lists sites whose observed values are replaced, with the shapes of those values. Other uses of the
	// data, as a lagged predictor for example, keep the original values.
	Simulated []SiteShape `json:"simulated,omitempty"`
	// Stepwise splits each observed series with a dist.Sequential distribution into one observation per step.
	Stepwise bool `json:"stepwise,omitempty"`
}

// SiteShape is the name of a site with a shape.
type SiteShape struct {
	Site  string `json:"site"`
	Shape []int  `json:"shape"`
}

// Variant returns that version of the model. Its extra columns are empty until WithValues fills them.
func (m *Model) Variant(v Variant) (*Model, error) {
	if m.variant != nil {
		return nil, fmt.Errorf("model %s is a variant already", m.Name)
	}
	if m.imported != nil {
		return m.imported.variant(v)
	}
	out, extra := *m, v.columns(m.Float)
	out.variant, out.again, out.Columns = &v, nil, slices.Concat(m.Columns, extra)
	out.data.Columns, out.data.Fields = out.Columns, slices.Clip(m.data.Fields)
	for _, c := range extra {
		out.data.Fields = append(out.data.Fields, dataset.Field{Name: c.Name, DType: c.DType})
	}
	n := len(m.Columns)
	wrap := func(bind func([]tensor.Value, map[string]int) Program) func([]tensor.Value, map[string]int) Program {
		if bind == nil {
			return nil
		}
		return func(columns []tensor.Value, statics map[string]int) Program {
			return v.apply(bind(columns[:n], statics), columns[n:])
		}
	}
	out.program, out.normalised, out.guide = wrap(m.program), wrap(m.normalised), wrap(m.guide)
	return &out, nil
}

// WithValues returns a variant with its extra columns set, in row-major order: for each site of HeldOut 1 where an
// observation counts and 0 where it is left out, then the finite values of each site of Simulated. It panics if the
// model is not a variant, or if the number or the sizes of the values are wrong.
func (m *Model) WithValues(values ...[]float64) *Model {
	if m.variant == nil || len(values) != len(m.variant.HeldOut)+len(m.variant.Simulated) {
		panic("model: WithValues needs a variant, and values for each of its sites")
	}
	out, first := *m, len(m.Columns)-len(values)
	out.Columns = slices.Clone(m.Columns)
	for i, x := range values {
		c := &out.Columns[first+i]
		*c = ColumnOf(c.Name, tensor.ArrayOf(c.DType, c.Shape, x))
	}
	return &out
}

// columns returns the extra columns, filled with zeros. Simulated integers are floats there, because programs are
// specialised to the range of an integer column.
func (v *Variant) columns(float tensor.DType) (out []Column) {
	for i, s := range v.HeldOut {
		out = append(out, ColumnOf(fmt.Sprint("kept:", i), tensor.NewArray(tensor.Bool, s.Shape)))
	}
	for i, s := range v.Simulated {
		out = append(out, ColumnOf(fmt.Sprint("simulated:", i), tensor.NewArray(float, s.Shape)))
	}
	return out
}

// apply returns p as the variant, given the extra columns.
func (v *Variant) apply(p Program, extra []tensor.Value) Program {
	return func(c *Context) {
		h := &variantHandler{Variant: v, kept: extra[:len(v.HeldOut)], simulated: extra[len(v.HeldOut):]}
		p(c.Under(h))
		if h.excess.IsValid() {
			c.Factor("held out", h.excess.Neg())
		}
	}
}

// variantHandler masks, replaces and splits the observations of a Variant.
type variantHandler struct {
	*Variant
	passive
	kept, simulated []tensor.Value
	excess          tensor.Value // the log likelihood of held-out observations that are still in the log density
}

func indexOfSite(sites []SiteShape, name string) int {
	return slices.IndexFunc(sites, func(s SiteShape) bool { return s.Site == name })
}

func (h *variantHandler) Process(s *Site) {
	if h.Stepwise {
		s.splitSteps()
	}
	switch i := indexOfSite(h.HeldOut, s.Name); {
	case i >= 0 && s.Kind == Observed:
		masking{h.kept[i]}.Process(s)
	case i >= 0 && s.Kind == Deterministic:
		h.excess = tensor.Select(h.kept[i], 0.0, s.Value).Sum()
	}
	if i := indexOfSite(h.Simulated, s.Name); i >= 0 && s.Kind == Observed {
		if s.known.IsValid() || s.partly.IsValid() {
			s.fail("has missing values that the model infers, and those cannot be simulated: use the complete rows")
		}
		value := s.part("observed value", h.simulated[i], len(s.shape()))
		if s.dtype.Size() > 0 {
			value = value.Convert(s.dtype)
		}
		s.Value = value
	}
}

// splitSteps turns an observed series with a dist.Sequential distribution into one observation per step.
func (s *Site) splitSteps() {
	if s.Kind != Observed || len(s.Dist.Event()) != 1 || s.mask.IsValid() || s.scales.IsValid() {
		return
	}
	if terms := dist.StepLogProb(s.Dist); terms != nil {
		s.Batch = s.shape()
		s.Dist = stepwise{s.Dist, s.Batch, terms}
	}
}

// splittingPanels gives each row of a Panel its own log density. Their sums within groups are independent terms.
type splittingPanels struct{ passive }

func (splittingPanels) Process(s *Site) {
	if s.series().plate != "" {
		s.splitSteps()
	}
}

// stepwise is the distribution of a real series as a batch of steps, each conditional on the earlier ones.
type stepwise struct {
	dist.Distribution
	batch []int
	terms func(tensor.Value) tensor.Value
}

func (d stepwise) Batch() []int                        { return d.batch }
func (stepwise) Event() []int                          { return nil }
func (stepwise) Support() dist.Constraint              { return dist.Real }
func (d stepwise) LogProb(x tensor.Value) tensor.Value { return d.terms(x) }
