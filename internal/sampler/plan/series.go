package plan

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Series plans the runs of one configuration for one data set after another. What was traced for one is used for all that it fits. One goroutine
// at a time may use it.
type Series struct {
	cfg     Config
	traced  map[string]*traced  // by model.Model.Signature
	general map[string]*general // by the Code of a plan that reads the rows; nil where there is none
}

// Member is the plan of one data set of a Series.
type Member struct {
	*Plan
	Outlined store.Run // what Outline returns
	Code     string    // the same for those whose chains can run the same compiled programs
}

// traced is a plan that serves all data of one signature.
type traced struct {
	Member
	check   *dataCheck
	general *general
}

// general is what runs in the place of a plan's bundle and of the programs of its starts.
type general struct {
	*model.General
	inits []*tensor.Func // of each chain
	code  string
}

const (
	// MostKept bounds the plans and programs that wait for data that they fit.
	MostKept = 256
	// smallData, in bytes, have a model.General. For more it pays to look at them, as a single run does, and to compile for them alone.
	smallData = 32 << 10
)

// NewSeries returns the Series of a configuration, which has a seed and names a kernel.
func NewSeries(cfg Config) *Series {
	if cfg.Traits().Has("reference") && cfg.Reference == "" { // priors may depend on the data, and the reference is part of the program
		cfg.Reference = FromWide
	}
	cfg.series = true
	return &Series{cfg: cfg, traced: map[string]*traced{}, general: map[string]*general{}}
}

// Plan checks a model's data and returns their plan. Its draws are those of New's, but for rounding where the data are small and Reduce is set,
// and but for jumps between modes, which it has none of.
func (s *Series) Plan(m Model) (Member, error) {
	t, err := s.trace(m)
	if err != nil {
		return Member{}, err
	}
	out, p := t.Member, *t.Plan
	if out.Plan = &p; p.Model.Model != m.Model {
		p.Model, p.Run = m, m.Whole(p.Run.Bundle)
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

// trace returns the plan of an earlier model that differs in the elements of its columns alone, or else a new one.
func (s *Series) trace(m Model) (*traced, error) {
	cfg, small := s.cfg, bytesOf(m.Columns) <= smallData
	cfg.Reduce = cfg.Reduce && !small
	signature, alike := m.Signature()
	if t := s.traced[signature]; alike && !cfg.Reduce && t != nil {
		return t, t.check.run(m.Model)
	}
	p, err := New(cfg, m)
	if err != nil {
		return nil, err
	}
	t := &traced{Member: Member{Plan: p}}
	if t.Outlined, err = p.Outline(); err != nil {
		return nil, err
	}
	t.Code = fmt.Sprint(p.Run.LogDensity.Digest(), p.Run.Constrain.Digest(), p.Run.Init.Digest(), t.Outlined.Settings)
	if s.cfg.Reduce && small {
		if t.general, err = s.generalOf(t.Member, alike); err != nil {
			return nil, fmt.Errorf("%w; --no-reduce does without sums of rows", err)
		}
	}
	if alike && !cfg.Reduce && len(s.traced) < MostKept {
		if t.check, err = newDataCheck(p.Bundle); err != nil {
			return nil, err
		}
		s.traced[signature] = t
	}
	return t, nil
}

// generalOf returns what runs in the place of a plan's bundle, or nil. alike says that the model's programs don't depend on the elements of its columns, so that
// only sums are worth it. Fits and kernels that take turns have more programs than a model.General sees to, and sums in f32 would have few digits.
func (s *Series) generalOf(p Member, alike bool) (g *general, err error) {
	if p.Config.Fits() || p.takesTurns() || p.Model.Precision() != model.F64 || p.Run.Bundle != p.Bundle {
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
	if err == nil && len(s.general) < MostKept {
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
