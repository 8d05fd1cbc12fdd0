package model

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/compiler/algebra"
	"github.com/drey-sampler/drey/internal/compiler/solver"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// manyOperations is a program size that suggests a long unrolled loop. An unrolled autoregression has 1,800 operations
// with its gradient at 100 steps, and 17,000 at 1,000 steps.
const manyOperations = 10_000

// Options configure Compile.
type Options struct {
	Init InitStrategy // default InitUniform
	// Given names the sites whose constrained initial values Init takes as inputs, whatever the strategy: latent or
	// auxiliary sites, or sites that LocScaleReparam or TransformReparam made deterministic.
	Given []string
	// AllRows makes the log density use all elements of subsampled plates and take no indices, for kernels that do not
	// subsample.
	AllRows bool
	// LatentRows allows latent sites in subsampled plates. The position holds all their elements, and the log density
	// reads those of the subsample.
	LatentRows bool `json:",omitempty"`
	// NoJacobians omits the Jacobian adjustments, so that the mode of the log density is the MAP estimate in
	// constrained space.
	NoJacobians bool `json:",omitempty"`
	// Modes names individual sites whose Jacobian adjustments are omitted.
	Modes []string `json:",omitempty"`
	// Points turns the model's parameters without a prior into latent sites; see SiteInfo.Point.
	Points bool `json:",omitempty"`
	// Guided includes in the position the discrete sites that the model's custom guide samples.
	Guided bool `json:",omitempty"`
	// Guide also compiles the programs of that guide, for the objective Loss.
	Guide bool        `json:",omitempty"`
	Loss  bundle.Loss `json:",omitempty"`
	// Weighted makes the log density take a weight for each row of a subsample, after the indices.
	Weighted bool `json:",omitempty"`
	// MostLikely makes Predictive return the jointly most probable values of the discrete sites instead of a draw.
	MostLikely bool
	// Chains omits the programs that sampling does not need, Predictive and Prior, which take half of the time.
	Chains bool
	// Drawn names discrete sites to sample even if they could be marginalised.
	Drawn []string `json:",omitempty"`
	// Own names latent sites to sample from their Conditional.
	Own []string `json:",omitempty"`
	// Normalised keeps the normalising constants that the model's language drops, as Stan's ~ does: the evidence needs them.
	Normalised bool `json:",omitempty"`
}

// Validate returns an error for an unknown strategy, or for InitValue without Given.
func (o Options) Validate() error {
	if o.Init == InitValue && len(o.Given) == 0 {
		return fmt.Errorf("start strategy %q needs the names of the sites that have values", o.Init)
	}
	return o.Init.Validate()
}

// compiler builds the programs of one bundle.
type compiler struct {
	m        *Model
	opts     Options
	layout   layout
	manifest Manifest
	supports map[string]string // Bundle.Supports
	gaps     map[string]string // Bundle.Gaps
	places   map[string]string // Bundle.Places
	notes    []string          // Bundle.Notes
	apart    map[string]bool   // latent sites that NonCentred supports
	density  *tensor.Func      // Bundle.Density
	factors  *tensor.Func      // one result per factor of the density, given the discrete sites; nil without any

	found      *Trace   // the trace from lay; its Values are no longer valid
	continued  bool     // a site's distribution is a dist.Continued
	unobserved bool     // observed sites may lack data and are then sampled, for predictions
	rows       *rowwise // for predictions on new rows
}

// Compile traces the programs of a model. An error names the site and its source location.
func Compile(m *Model, opts Options) (_ *Bundle, err error) {
	defer m.recovered(&err)
	if err := opts.Validate(); err != nil {
		return nil, err
	}
	if m.imported != nil && m.part {
		return nil, m.imported.problem("its programs take all streamed rows, and can't be applied to some of them")
	}
	if m.imported != nil {
		return m.imported.compile(opts)
	}
	if m.tracer != nil {
		return m.tracedBundle(Task{Program: wholeBundle, Options: opts})
	}
	if opts.Guided || opts.Guide {
		names, err := m.guidedDiscretes()
		if err != nil {
			return nil, err
		}
		opts.Drawn = slices.Concat(opts.Drawn, names)
	}
	k := &compiler{m: m.withConstants(opts.Normalised).drawing(opts.Drawn).withPoints(opts.Points), opts: opts}
	if err := k.lay(false); err != nil {
		return nil, err
	}
	if names := k.layout.discrete.names; k.layout.dim == 0 && len(names) > 0 {
		err := fmt.Errorf("there is nothing left to sample: all latent sites (%s) are discrete", strings.Join(names, ", "))
		return k.compileDrawing(&namedError{m.Name, err})
	}
	if k.layout.dim == 0 {
		return nil, fmt.Errorf("model %s: no latent sites: there is nothing to infer; Sample declares one", m.Name)
	}
	density, err := k.logDensity()
	if err != nil {
		return k.compileDrawing(err)
	}
	return k.bundle(density)
}

// bundle traces the remaining programs of a model, given its layout and log density.
func (k *compiler) bundle(density *tensor.Func) (_ *Bundle, err error) {
	k.astray()
	b := &Bundle{LogDensity: density}
	for _, p := range []struct {
		program **tensor.Func
		build   func() (*tensor.Func, error)
	}{
		{&b.Init, k.start}, {&b.Unconstrain, k.unconstrain}, {&b.Constrain, k.constrain},
		{&b.SiteLogDensity, k.siteLogDensity}, {&b.DataCheck, k.dataCheck}, {&b.StartCheck, k.startCheck},
	} {
		f, err := p.build()
		if err != nil {
			return nil, err
		}
		*p.program = f
	}
	if n := len(b.LogDensity.Body.Nodes); n > manyOperations && k.m.Language.LoopHint() != "" {
		k.notes = append(k.notes, fmt.Sprintf("the log density has %d operations and takes long to compile: %s", n, k.m.Language.LoopHint()))
	}
	if k.opts.Guide {
		if b.Guide, err = k.guide(); err != nil {
			return nil, err
		}
	}
	if len(k.opts.Own) > 0 {
		if b.Conditionals, err = k.conditionals(); err != nil {
			return nil, err
		}
	}
	if !k.opts.Chains {
		b.Predictive = k.optional("predictive", k.predictive)
		b.Prior = k.optional("prior", k.prior)
	}
	b.Places = k.places
	b.Manifest, b.Supports, b.Gaps, b.Notes, b.Density = k.manifest, k.supports, k.gaps, k.notes, k.density
	b.Digest = b.LogDensity.Digest()
	return b, nil
}

// CompilePrior traces only the prior predictive program, for models whose observations have no data. The other programs
// of the bundle are nil, and its sites have no offsets in a position.
func CompilePrior(m *Model) (_ *Bundle, err error) {
	defer m.recovered(&err)
	if m.imported != nil {
		return m.imported.compilePrior()
	}
	if m.tracer != nil {
		return m.tracedBundle(Task{Program: priorAlone})
	}
	k := &compiler{m: m}
	if err := k.lay(true); err != nil {
		return nil, err
	}
	f, err := k.prior()
	if err != nil {
		return nil, err
	}
	return &Bundle{Manifest: k.manifest, Prior: f}, nil
}

// optional builds a program that not every model supports, for example because a distribution has no sampler.
func (k *compiler) optional(name string, build func() (*tensor.Func, error)) *tensor.Func {
	f, err := build()
	if err != nil {
		if k.manifest.Unavailable == nil {
			k.manifest.Unavailable = map[string]string{}
		}
		k.manifest.Unavailable[name] = err.Error()
		return nil
	}
	return f
}

func (k *compiler) positionParam() tensor.Param {
	return tensor.Param{Name: inPosition, DType: k.m.Float, Shape: []int{k.layout.dim}, Finite: true}
}

// Names of the program parameters that don't come from the model.
const (
	inPosition = "position"
	inSeed     = "seed"
	inChain    = "chain"
	inDraw     = "draw"
)

func keyParams() []tensor.Param {
	return []tensor.Param{{Name: inSeed, DType: tensor.U64}, {Name: inChain, DType: tensor.U32}, {Name: inDraw, DType: tensor.U32}}
}

// keyOf builds a key from the values of keyParams. Initialisation runs rarely, so it uses the rolled generator, which
// halves XLA's compile time.
func keyOf(v []tensor.Value, p rng.Purpose) rng.Key {
	return rng.Key{Seed: v[0], Chain: v[1], Draw: v[2], Purpose: p, Rolled: p == rng.PurposeInit}
}

// lay runs the model once to find its sites and lay out the position. If prior is set, all sites are sampled instead.
func (k *compiler) lay(prior bool) error {
	var t *Trace
	var plates []PlateInfo
	var summed dependents
	f, err := k.m.trace("layout", keyParams(), nil, func(p Program, key, _ []tensor.Value) []result {
		k.layout = layout{slots: map[string]slot{}, replaced: map[string]bool{}, drawn: k.m.drawn}
		plates = nil
		p = p.With(handle(allRows{found: &plates}))
		if prior {
			p = p.With(handle(redrawing{}), Seed(keyOf(key, rng.PurposeSite)))
		} else {
			if k.unobserved {
				p = p.With(handle(predicted{}))
			}
			p = p.With(handle(laying{layout: &k.layout, anchor: key[0], float: k.m.Float}))
			if k.unobserved {
				p = p.With(Seed(keyOf(key, rng.PurposeSite)))
			}
		}
		t = Record(p.With(handle(describing{})))
		summed = dependentsOf(k.layout.discrete.values)
		for _, s := range t.Sites {
			_, continued := s.Dist.(dist.Continued)
			k.continued = k.continued || continued || k.unobserved && s.Kind == Observed && (k.rows.isSeries(s) || s.feeds() && !s.known.IsValid())
		}
		k.found = t
		return siteValues(t, func(s *Site) bool { return s.Kind != FactorSite })
	})
	if err != nil {
		return err
	}
	k.layout.discrete.mark(t, summed)
	k.manifest = Manifest{
		Model: k.m.Name, Float: k.m.Float.String(), Dimension: k.layout.dim,
		Columns: bundle.ColumnInfos(k.m.Columns), Statics: k.m.Statics, Plates: uniquePlates(plates),
	}
	return k.describe(t, f)
}

// describing records the support of random sites. A bound computed from data emits instructions, so this must happen
// before the trace ends.
type describing struct{ passive }

func (describing) Postprocess(s *Site) {
	if !s.Kind.Random() {
		return
	}
	support := s.Dist.Support()
	s.support, s.countable = support.String(), support.Discrete()
	if d, ok := s.Dist.(dist.TransformedDist); ok {
		s.offDomain = d.OffDomain()
	}
}

// describe fills in the manifest from the trace t whose values are the results of f.
func (k *compiler) describe(t *Trace, f *tensor.Func) (err error) {
	defer k.m.recovered(&err) // a site with too many names of dimensions
	k.apart = map[string]bool{}
	for _, out := range f.Out {
		s := t.Site(out.Name)
		info := SiteInfo{Name: s.Name, Kind: s.Kind, DType: out.DType.String(), Shape: out.Shape}
		k.layout.discrete.describe(&info)
		if s.Kind == Observed {
			info.Shape, info.Weighted, info.Series = s.shape(), s.scales.IsValid(), s.series().plate
			k.label(s.series())
		} else if s.Name == k.m.likelihood {
			info.Measure = k.m.measure
		}
		info.Dims, info.FromOne, info.Generated, info.Point = s.dimNames(info.Shape), s.fromOne, s.generated, s.isPoint()
		if s.Kind == Latent && s.countable && !k.layout.slots[s.Name].drawn {
			info.Kind = Discrete
		}
		if s.Kind.Random() {
			info.Distribution, info.Constraint = s.distribution(), s.support
			k.apart[s.Name] = s.Kind == Latent && !s.countable && !s.imputed && s.gaps == nil && s.apart() != byNone
			if s.offDomain != "" {
				k.notes = append(k.notes, fmt.Sprintf("site %q: %s", s.Name, s.offDomain))
			}
		}
		if l, ok := k.layout.slots[s.Name]; ok {
			info.Offset, info.UnconstrainedSize = l.offset, l.size()
			info.Drawn, info.Lowest, info.Values = l.drawn, l.lowest, l.values
		}
		k.manifest.Sites = append(k.manifest.Sites, info)
	}
	for _, p := range t.Plates {
		if p.Coords != nil {
			if k.manifest.Coords == nil {
				k.manifest.Coords = map[string][]string{}
			}
			k.manifest.Coords[p.Name] = p.Coords
		}
	}
	k.nameGroups()
	if len(k.m.Columns) > 0 && !slices.ContainsFunc(t.Sites, func(s *Site) bool { return s.Kind == Observed || s.Kind == FactorSite }) {
		note := "the model has no observed sites, so its draws come from the prior, whatever the data"
		if k.m.Language == Go {
			note += ": Observe takes a column"
		}
		k.notes = append(k.notes, note)
	}
	return nil
}

// label records the levels of a factor, unless it is the zero Groups.
func (k *compiler) label(g Groups) {
	if g.plate == "" {
		return
	}
	if k.manifest.Coords == nil {
		k.manifest.Coords = map[string][]string{}
	}
	k.manifest.Coords[g.plate] = g.names
}

// nameGroups labels a dimension with the levels of the factor of the same name, if its size matches in every site.
func (k *compiler) nameGroups() {
	sizes := map[string]int{} // -1: they differ
	for _, s := range k.manifest.Sites {
		for i, dim := range s.Dims {
			if n, ok := sizes[dim]; ok && n != s.Shape[i] {
				sizes[dim] = -1
			} else {
				sizes[dim] = s.Shape[i]
			}
		}
	}
	for dim, names := range k.m.data.Groups {
		if _, own := k.manifest.Coords[dim]; own || len(names) != sizes[dim] {
			continue
		}
		if k.manifest.Coords == nil {
			k.manifest.Coords = map[string][]string{}
		}
		k.manifest.Coords[dim] = names
	}
}

func uniquePlates(all []PlateInfo) []PlateInfo {
	var out []PlateInfo
	seen := map[string]bool{}
	for _, p := range all {
		if !seen[p.Name] {
			seen[p.Name] = true
			out = append(out, p)
		}
	}
	return out
}

// siteValues returns the values of the sites that satisfy keep, in order.
func siteValues(t *Trace, keep func(*Site) bool) []result {
	var out []result
	for _, s := range t.Sites {
		if keep(s) {
			out = append(out, result{s.Name, s.Value})
		}
	}
	return out
}

// indexParams returns the subsampled plates and the log density's parameters for their indices.
func (k *compiler) indexParams() (subsampled []string, index []tensor.Param) {
	for _, p := range k.manifest.Plates {
		if p.Rows < p.Size && !k.opts.AllRows {
			subsampled = append(subsampled, p.Name)
			index = append(index, tensor.Param{Name: bundle.IndexPrefix + p.Name, DType: tensor.I32, Shape: []int{p.Rows}})
		}
	}
	return subsampled, index
}

// byPlate maps each plate name to the value at the same index.
func byPlate(plates []string, values []tensor.Value) map[string]tensor.Value {
	out := map[string]tensor.Value{}
	for i, name := range plates {
		out[name] = values[i]
	}
	return out
}

func (k *compiler) logDensity() (*tensor.Func, error) {
	subsampled, index := k.indexParams()
	for i := 0; k.opts.Weighted && i < len(subsampled); i++ {
		index = append(index, tensor.Param{Name: bundle.ParamPrefix + subsampled[i], DType: k.m.Float, Shape: index[i].Shape})
	}
	discrete := &k.layout.discrete
	f, err := k.m.trace("log_density", []tensor.Param{k.positionParam()}, slices.Concat(index, discrete.params()), func(p Program, lead, trail []tensor.Value) []result {
		choice := handle(allRows{})
		if len(subsampled) > 0 {
			rows := givenRows{index: byPlate(subsampled, trail), latent: k.opts.LatentRows, layout: &k.layout}
			if k.opts.Weighted {
				rows.weights = byPlate(subsampled, trail[len(subsampled):])
			}
			choice = handle(rows)
		}
		values := trail[len(index):]
		t := Record(p.With(choice, handle(discrete.valuing(values)), handle(positioned{layout: &k.layout, position: lead[0], jacobians: !k.opts.NoJacobians, modes: k.opts.Modes})))
		if len(values) > 0 {
			return t.factors(lead[0], values)
		}
		return []result{{"log_density", t.logDensity(lead[0])}}
	})
	if err != nil {
		return nil, err
	}
	if len(discrete.names) > 0 {
		k.factors = f
		if f, err = k.summed(f); err != nil {
			return nil, &namedError{k.m.Name, err}
		}
	}
	if f, err = rewritten(f); err != nil {
		return nil, err
	}
	if !ownGradient(f.Body) {
		k.density = f
	}
	g, err := bundle.WithGradient(f, k.m.mixed)
	if err != nil {
		return nil, &namedError{k.m.Name, err}
	}
	return g, nil
}

// rewritten rewrites a sum of log densities to be faster and more accurate in the tails.
func rewritten(f *tensor.Func) (_ *tensor.Func, err error) {
	for _, rewrite := range []func(*tensor.Func) (*tensor.Func, error){algebra.BeforeGathers, algebra.ExactLogs, algebra.BeforeGathers} {
		if f, err = rewrite(f); err != nil {
			return nil, err
		}
	}
	return f, nil
}

// ownGradient reports whether a program calls functions with custom derivatives.
func ownGradient(r *tensor.Region) bool {
	return slices.ContainsFunc(r.Nodes, func(n *tensor.Node) bool {
		own := n.Op == tensor.OpCall && !solver.IsSwitch(n) && !solver.IsShortcut(n)
		return own || slices.ContainsFunc(n.Regions, ownGradient)
	})
}

func (k *compiler) constrain() (*tensor.Func, error) {
	return k.m.trace("constrain", []tensor.Param{k.positionParam()}, nil, func(p Program, lead, _ []tensor.Value) []result {
		t := record(p.With(handle(allRows{}), handle(positioned{layout: &k.layout, position: lead[0]})), false)
		return siteValues(t, func(s *Site) bool {
			return (s.Kind == Latent || s.Kind == Auxiliary || s.Kind == Deterministic && !s.generated) && !k.layout.discrete.summedOut[s.Name]
		})
	})
}

func (k *compiler) siteLogDensity() (*tensor.Func, error) {
	k.places = map[string]string{}
	discrete := &k.layout.discrete
	f, err := k.m.trace("site_log_density", []tensor.Param{k.positionParam()}, discrete.params(), func(p Program, lead, trail []tensor.Value) []result {
		t := Record(p.With(handle(allRows{}), handle(discrete.valuing(trail)), handle(positioned{layout: &k.layout, position: lead[0]})))
		var out []result
		for _, s := range t.Sites {
			if s.logProb.IsValid() {
				out = append(out, result{s.Name, s.LogDensity()})
			}
			if s.logProb.IsValid() && s.File != "" {
				k.places[s.Name] = fmt.Sprintf("%s:%d", path.Base(s.File), s.Line)
			}
		}
		return out
	})
	if err != nil {
		return nil, err
	}
	if f, err = discrete.largest(f); err != nil {
		return nil, err
	}
	k.findGaps(f)
	findCentred(&k.manifest, f, func(s *SiteInfo) bool { return k.apart[s.Name] })
	return algebra.ExactLogs(f)
}
