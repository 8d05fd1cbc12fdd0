package prepared

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Series plans runs of one configuration on many data sets, reusing each traced plan for all data sets that it fits. It
// is not safe for concurrent use.
type Series struct {
	cfg     plan.Config
	traced  map[string]*traced  // by model.Model.Signature
	general map[string]*general // by the Code of a plan that reads the rows; nil if there is none
}

// Member is the plan of one data set of a Series.
type Member struct {
	*Sampler
	Outlined store.Run // the result of Outline
	Code     string    // equal for members whose chains can share compiled programs; "" if they share none
}

// traced is a plan that serves all data sets with one signature.
type traced struct {
	Member
	check   *modeldata.DataCheck
	general *general
}

// general replaces a plan's bundle and initialisation programs by ones that take sufficient statistics as inputs.
type general struct {
	*model.General
	inits []*tensor.Func // per chain
	code  string
}

const (
	// MaxCached bounds the number of cached plans and programs.
	MaxCached = 256
	// Data sets up to smallData bytes use a model.General. For larger ones it pays to inspect the data and compile for
	// them alone, as a single run does.
	smallData = 32 << 10
)

// NewSeries returns the Series of a configuration, which must have a seed.
func NewSeries(cfg plan.Config) *Series {
	if cfg.Traits().Has("reference") && cfg.Reference == "" { // priors may depend on the data, and the reference is compiled in
		cfg.Reference = plan.FromWide
	}
	cfg.Series = true
	return &Series{cfg: cfg, traced: map[string]*traced{}, general: map[string]*general{}}
}

// Plan checks a model's data and returns their plan. It gives the same draws as New, with three exceptions: rounding
// differs if the data are small and Reduce is set, and without plan.Config.OwnModes there are no mode jumps and no
// transport maps.
func (s *Series) Plan(m modeldata.Model) (Member, error) {
	t, err := s.trace(m)
	if err != nil {
		return Member{}, err
	}
	out, p := t.Member, *t.Sampler
	if out.Sampler = &p; p.Model.Model != m.Model {
		p.Model, p.Run = m, m.Whole(p.Run.Bundle)
		p.unmapped = p.Run
		p.setPosterior(p.separatePosterior)
	}
	if m.Seed != nil {
		p.Config.Seed, p.Chain.Seed, out.Outlined.Seed = m.Seed, *m.Seed, *m.Seed
	}
	if t.general == nil {
		return out, nil
	}
	run, err := t.general.For(m.Columns)
	if run == nil || err != nil {
		return out, err
	}
	p.Run, p.Starts, out.Code = run, slices.Clone(p.Starts), t.general.code
	for i, init := range t.general.inits {
		p.Starts[i].Init = init
	}
	return out, nil
}

// trace returns the plan of an earlier model that differs only in its column values, or else a new plan.
func (s *Series) trace(m modeldata.Model) (*traced, error) {
	if s.cfg.OwnModes {
		p, err := New(s.cfg, m)
		if err != nil {
			return nil, err
		}
		outlined, err := p.Outline()
		return &traced{Member: Member{Sampler: p, Outlined: outlined}}, err
	}
	cfg, small := s.cfg, modeldata.BytesOf(m.Columns) <= smallData
	cfg.Reduce = cfg.Reduce && !small
	signature, alike := m.Signature()
	if t := s.traced[signature]; alike && !cfg.Reduce && t != nil {
		return t, t.check.Run(m.Model)
	}
	p, err := New(cfg, m)
	if err != nil {
		return nil, err
	}
	t := &traced{Member: Member{Sampler: p}}
	if t.Outlined, err = p.Outline(); err != nil {
		return nil, err
	}
	t.Code = fmt.Sprint(p.Run.LogDensity.Digest(), p.Run.Constrain.Digest(), p.Run.Init.Digest(), t.Outlined.Settings)
	if s.cfg.Reduce && small {
		if t.general, err = s.generalOf(t.Member, alike); err != nil {
			return nil, message.Errorf("%w; --no-reduce disables sufficient statistics", err)
		}
	}
	if alike && !cfg.Reduce && len(s.traced) < MaxCached {
		if t.check, err = modeldata.NewDataCheck(p.Bundle); err != nil {
			return nil, err
		}
		s.traced[signature] = t
	}
	return t, nil
}

// generalOf returns the replacement for a plan's bundle, or nil. alike says that the programs do not depend on column
// values, so a replacement pays only if it has sufficient statistics. Fits and Gibbs compositions have programs that a
// model.General does not cover, and statistics in f32 would be too imprecise.
func (s *Series) generalOf(p Member, alike bool) (g *general, err error) {
	if p.Config.IsVariational() || p.UsesGibbs() || p.Model.Precision() != model.F64 || p.Run.Bundle != p.Bundle {
		return nil, nil
	}
	g, known := s.general[p.Code]
	if known {
		return g, nil
	}
	err = chain.Guard(func() error {
		made, err := p.Bundle.General(p.Model.Columns)
		if err == nil && made != nil && (made.Summed || !alike) {
			g, err = newGeneral(p, made)
		}
		return err
	})
	if err == nil && len(s.general) < MaxCached {
		s.general[p.Code] = g
	}
	return g, err
}

func newGeneral(p Member, made *model.General) (_ *general, err error) {
	g, inits, unique := &general{General: made}, map[*tensor.Func]*tensor.Func{}, []*tensor.Func{}
	for _, start := range p.Starts {
		if inits[start.Init] == nil {
			if inits[start.Init], err = made.Take(start.Init); err != nil {
				return nil, err
			}
			unique = append(unique, inits[start.Init])
		}
		g.inits = append(g.inits, inits[start.Init])
	}
	g.code = fmt.Sprint(made.Code(unique...), p.Outlined.Settings)
	return g, nil
}
