package model

import (
	"errors"
	"reflect"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// WithGuide returns the function with a custom guide (variational approximation). The guide takes the same data and
// samples each continuous latent site of the model from distributions whose parameters Param declares. The zero
// Function means no guide.
func (f Function) WithGuide(guide Function) Function {
	switch {
	case f.wrong != nil || guide.call == nil && guide.wrong == nil:
	case guide.wrong != nil || !reflect.DeepEqual(f.fields, guide.fields):
		f.wrong = schemaError("the guide and the model take different data types: give both functions the same struct")
	default:
		f.guide = guide.call
	}
	return f
}

// ErrNoGuide is returned if Options.Guide is set for a model without a custom guide.
var ErrNoGuide = errors.New("the model has no custom guide: add one to a Go model with the option drey.OwnGuide")

var seedParam = tensor.Param{Name: inSeed, DType: tensor.U64}

// guidedDiscretes returns the discrete sites that the model's custom guide samples.
func (m *Model) guidedDiscretes() (names []string, err error) {
	if m.guide == nil {
		return nil, nil
	}
	_, err = m.traceColumns("guide", []tensor.Param{seedParam}, nil, func(lead, columns, _ []tensor.Value) []result {
		h := &learning{seed: lead[0]}
		record(anchored(m.guide(columns, m.Statics), h.seed).With(handle(allRows{}), handle(h)), false)
		names = h.discrete
		return nil
	})
	return names, err
}

// guide traces the programs of the model's custom guide.
func (k *compiler) guide() (g bundle.Guide, err error) {
	if k.m.guide == nil {
		return g, ErrNoGuide
	}
	discrete := false
	g.Start, err = k.m.traceColumns("guide_start", []tensor.Param{seedParam}, nil, func(lead, columns, _ []tensor.Value) []result {
		h := &learning{seed: lead[0]}
		k.runGuide(h, columns, false)
		if len(h.starts) == 0 {
			tensor.Fail("guide", "it has no parameters to fit: declare one with c.Param")
		}
		discrete = len(h.discrete) > 0
		return h.starts
	})
	if err != nil {
		return g, err
	}
	params := tensor.Param{Name: "params", DType: k.m.Float, Shape: []int{g.Size()}}
	g.Draw, err = k.m.traceColumns("guide_draw", []tensor.Param{params, seedParam}, nil, func(lead, columns, _ []tensor.Value) []result {
		position, logDensity := k.drawGuide(lead[0], lead[1], columns)
		return []result{{inPosition, position}, {"log_density", logDensity}}
	})
	if err != nil {
		return g, err
	}
	if plates, _ := k.indexParams(); len(plates) > 0 || discrete || k.opts.Loss == bundle.MeanFieldLoss {
		g.Bound, err = (&estimator{k: k, params: params}).program()
		return g, err
	}
	pull := k.positionParam()
	pull.Name, pull.Finite = "pull", false
	g.Gradient, err = k.m.traceColumns("guide_gradient", []tensor.Param{params, seedParam, pull}, nil, func(lead, columns, _ []tensor.Value) []result {
		_, gradient := grad.Of(func(params tensor.Value) tensor.Value {
			position, logDensity := k.drawGuide(params, lead[1], columns)
			return position.Mul(lead[2]).Sum().Sub(logDensity)
		}, lead[0])
		return []result{{"gradient", gradient}}
	})
	return g, err
}

// drawGuide returns the position of a draw for all rows, and the guide's log density on unconstrained space.
func (k *compiler) drawGuide(params, seed tensor.Value, columns []tensor.Value) (position, logDensity tensor.Value) {
	guide, model := k.runGuide(&learning{seed: seed, params: params}, columns, false)
	logDensity = guide.LogDensity()
	for _, s := range model.Sites {
		if s.jacobian.IsValid() {
			logDensity = logDensity.Add(s.jacobian.Sum())
		}
	}
	return k.startOf(model), logDensity
}

// runGuide runs the guide and replays the model on its values. The model's sites get log densities if densities is set,
// and unconstrained values otherwise.
func (k *compiler) runGuide(h *learning, columns []tensor.Value, densities bool) (guide, model *Trace) {
	rows := handle(sameRows{index: h.index, plates: k.manifest.Plates})
	guide = Record(anchored(k.m.guide(columns, k.m.Statics), h.seed).With(rows, handle(h.listedValues), handle(h)))
	for _, s := range guide.Sites {
		if _, ok := k.layout.slots[s.Name]; s.Kind.Random() && !ok {
			s.fail("is in the guide, but the model has no latent site of this name that a guide can sample")
		}
	}
	return guide, record(anchored(k.m.bind(columns), h.seed).With(rows, handle(h.summedValues), handle(guided{guide: guide, of: h, layout: &k.layout, places: !densities})), densities)
}

// sameRows gives the model and the guide the same subsample in a step. Plates without an index use all rows.
type sameRows struct {
	passive
	index  map[string]tensor.Value
	plates []PlateInfo // the model's
}

func (h sameRows) Process(s *Site) {
	if s.Kind != PlateSite {
		return
	}
	p, index := s.plate, h.index[s.Name]
	if !index.IsValid() || p.Rows == p.Size {
		p.Rows = p.Size
		return
	}
	if of := h.plates[slices.IndexFunc(h.plates, func(q PlateInfo) bool { return q.Name == p.Name })]; of.Size != p.Size {
		s.fail("has %d elements in the guide and %d in the model: give it the same size, or another name", p.Size, of.Size)
	}
	p.Rows, s.Value = index.Dim(0), index
}

// learning samples the sites of a guide and sets its parameters, from params or else to their initial values.
type learning struct {
	passive
	seed, params tensor.Value
	index        map[string]tensor.Value // of subsampled plates; nil: all rows are read
	// Values of the discrete sites that are enumerated in the guide, and of those marginalised in the model.
	listedValues, summedValues valuing
	lists                      bool // enumerate discrete sites where possible

	at       int             // offset in params
	starts   []result        // the unconstrained initial values
	discrete []string        // the discrete sites that were drawn
	listed   discretes       // those to enumerate, which have placeholders
	stepwise map[string]bool // sites in a Scan or Cond, whose distributions are invalid outside it
}

func (h *learning) Process(s *Site) {
	h.see(s)
	switch {
	case s.Kind == ParamSite && !s.substituted:
		s.Value = h.param(s, s.Value)
	case s.Kind == Observed || s.Kind == FactorSite:
		s.fail("is in the guide, which may only sample: observations and factors belong in the model")
	case !s.wanted():
	case s.isDiscrete() && !isDelta(s.Dist):
		if len(s.Dist.Event()) > 0 {
			s.fail("is discrete, and its values are vectors: remove it from the guide so that it is marginalised")
		}
		if _, finite := dist.SupportSize(s.Dist); finite && h.lists {
			h.listed.list(s, h.seed)
			return
		}
		h.discrete = append(h.discrete, s.Name)
		s.give(s.Draw(h.key()).StopGradient())
	default:
		d := s.Dist
		if !slices.Equal(d.Batch(), s.Batch) {
			d = dist.Expand(d, s.Batch...)
		}
		s.give(smoothDraw(d, s.stream(h.key())))
	}
}

func (h *learning) see(s *Site) {
	if h.stepwise == nil {
		h.stepwise = map[string]bool{}
	}
	h.stepwise[s.Name] = h.stepwise[s.Name] || s.inner != nil
}

func (h *learning) key() rng.Key {
	zero := tensor.ZerosLike(h.seed).Convert(tensor.U32)
	return rng.Key{Seed: h.seed, Chain: zero, Draw: zero, Purpose: rng.PurposeGuide}
}

// param returns the value of a parameter whose initial value is first.
func (h *learning) param(s *Site, first tensor.Value) tensor.Value {
	b, err := dist.BijectTo(s.constraint())
	if err != nil {
		s.fail("%v", err)
	}
	u := b.Inverse(tensor.In(h.seed, first.Float()))
	h.starts = append(h.starts, result{s.Name, u})
	if h.params.IsValid() {
		u = h.params.Slice(0, h.at, h.at+u.Size()).Reshape(u.Shape()...)
	}
	h.at += u.Size()
	return b.Forward(u)
}

// element strips the Independent and Expanded wrappers from d.
func element(d dist.Distribution) dist.Distribution {
	switch d := d.(type) {
	case dist.IndependentDist:
		return element(d.Base)
	case dist.ExpandedDist:
		return element(d.Base)
	}
	return d
}

func isDelta(d dist.Distribution) bool {
	_, ok := element(d).(dist.DeltaDist)
	return ok
}

// smoothDraw returns a reparametrised draw, which gives unbiased gradients of expectations. Differentiating a rejection
// sampler does not, so such draws are differentiated implicitly through the CDF. Source: Figurnov, Mohamed & Mnih
// (2018), "Implicit reparameterization gradients".
func smoothDraw(d dist.Distribution, k rng.Key) tensor.Value {
	one := element(d)
	if simplex, ok := one.(dist.DirichletDist); ok {
		x := smoothDraw(dist.Gamma(simplex.Concentration.BroadcastTo(slices.Concat(d.Batch(), d.Event())...), 1), k)
		return x.Div(x.Sum(-1).ExpandDims(-1))
	}
	x := d.Sample(k)
	if !loopsSince(x, k.Seed.Node().ID, map[*tensor.Node]bool{}) {
		return x
	}
	cdf, ok := one.(dist.CDF)
	if !ok {
		tensor.Fail("guide", "draws of %s are not differentiable: use another distribution", (&Site{Dist: one}).distribution())
	}
	x = x.StopGradient()
	below := cdf.CDF(x)
	return x.Sub(below.Sub(below.StopGradient()).Div(one.LogProb(x).Exp().StopGradient()))
}

// loopsSince reports whether v depends on a While created after the instruction with the given ID.
func loopsSince(v tensor.Value, id int, seen map[*tensor.Node]bool) bool {
	n := v.Node()
	if n.ID <= id || seen[n] {
		return false
	}
	seen[n] = true
	return n.Op == tensor.OpWhile || slices.ContainsFunc(n.In, func(in tensor.Value) bool { return loopsSince(in, id, seen) })
}

// guided gives the latent sites of a model the values that a guide has drawn.
type guided struct {
	passive
	guide  *Trace
	of     *learning
	layout *layout
	places bool // compute the sites' unconstrained values and Jacobians
}

func (h guided) Process(s *Site) {
	h.of.see(s)
	if s.Kind == Collapsed && !s.Value.IsValid() {
		s.hold(h.of.seed.Float())
	}
	if !s.wanted() {
		return
	}
	if h.layout.sums(s) {
		s.give(s.placeholder(h.of.seed))
		return
	}
	discrete, b := s.isDiscrete(), s.bijector()
	x := h.value(s)
	if discrete {
		x = x.Convert(tensor.I32)
	}
	if s.give(x); !h.places {
		return
	}
	if s.start = b.Inverse(x); !s.isPoint() && !discrete {
		s.jacobian = b.LogAbsDetJacobian(s.start, x)
	}
}

// value returns the guide's value for a site. A model parameter takes the guide's parameter of the same name, if any.
func (h guided) value(s *Site) tensor.Value {
	drawn := h.guide.Site(s.Name)
	switch {
	case s.isPoint() && drawn == nil:
		return h.of.param(s, s.first)
	case s.isPoint() && drawn.Kind != ParamSite:
		s.fail("is a Param in the model but not in the guide: remove it from the guide, or give it a prior in the model")
	case s.isPoint():
	case drawn == nil || !drawn.Kind.Random():
		s.fail("is not in the guide: the guide must Sample every latent site that is not marginalised")
	case drawn.Dist.Support().Discrete() != s.isDiscrete() && !isDelta(drawn.Dist):
		s.fail("has the support %s, but %s in the guide: use a distribution with the same support in the guide", s.Dist.Support(), drawn.Dist.Support())
	case drawn.Dist.Support().String() == dist.Real.String() && s.Dist.Support().String() != dist.Real.String():
		s.fail("has the support %s, but the guide samples any real number: use a distribution with that support in the guide", s.Dist.Support())
	}
	x := s.part("the guide's value", drawn.Value, len(s.shape()))
	for _, p := range s.Plates {
		if axis := len(s.Batch) + p.Dim; p.index.IsValid() && !drawn.shares(p) && x.Rank() == len(s.shape()) {
			if x.Dim(axis) != p.Size {
				s.fail("is in the subsampled plate %q, but not in the guide: declare it in a plate of that name in the guide", p.Name)
			}
			x = x.Take(p.index, axis)
		}
	}
	if !slices.Equal(x.Shape(), s.shape()) {
		s.fail("has shape %v, but %v in the guide: use the same plates in both", s.shape(), x.Shape())
	}
	return x
}

// shares reports whether the site is in plate p, with the same axis and number of rows.
func (s *Site) shares(p Plate) bool {
	return slices.ContainsFunc(s.Plates, func(q Plate) bool { return q.Name == p.Name && q.Dim == p.Dim && q.Rows == p.Rows })
}
