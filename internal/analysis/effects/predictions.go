package effects

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/predict"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Predictions of what marginal effects average: the expected response of each row, with or without group-level effects.

// Prediction says what is predicted. The zero value is a new observation, given the row's own groups.
type Prediction struct {
	Expected   bool      // the expected response, as from posterior_epred of brms
	Scale      string    // of the expected response; any but ResponseScale implies Expected, and LinkScale is brms's posterior_linpred
	Population bool      // set the group-level effects to 0, as with re_formula = NA
	Times      []float64 // of survival probabilities, as in Method; they imply Expected
}

// IsExpected reports whether expected values are predicted, and not observations.
func (p Prediction) IsExpected() bool {
	return p.Expected || p.Times != nil || cmp.Or(p.Scale, ResponseScale) != ResponseScale
}

// Predict is predict.Draw for any kind of prediction. All but the default kind need a formula.
func Predict(ctx context.Context, run *fitted.Run, o predict.Options, kind Prediction) (*predict.Predictions, error) {
	if err := checkScale(kind.Scale); err != nil {
		return nil, err
	}
	if kind.Expected = kind.IsExpected(); !kind.Expected && !kind.Population {
		return predict.Draw(ctx, run, o)
	}
	if o.Prior || o.MostLikely || kind.Population && o.NewGroups {
		return nil, fitted.Invalidf("predict: --expected, --scale and --population go with neither --prior nor --most-likely, " +
			"and --population not with --new-groups")
	}
	m, err := formulaOf(run, "predict", "--expected, --scale and --population need one; "+
		"in other models, declare the quantity as a generated quantity or deterministic site")
	if err != nil {
		return nil, err
	}
	if kind.Times != nil { // they are compared with the observed times
		if m, err = run.LoadRows(ctx, m); err != nil {
			return nil, err
		}
	}
	if o.Variant, err = variantOf(run, m, kind); err != nil {
		return nil, err
	}
	return predict.Draw(ctx, run, o)
}

// variantOf returns the changes to a formula's model that give a kind of prediction.
func variantOf(run *fitted.Run, m modeldata.Model, kind Prediction) (*predict.Variant, error) {
	v := new(predict.Variant)
	survivals, err := survivalsOf(m.Model, kind.Times, kind.Scale, false)
	if err != nil {
		return nil, err
	}
	var p *predict.Bound
	if kind.Population || len(survivals) > 0 {
		if p, err = predict.Bind(run.Draws, m); err != nil {
			return nil, err
		}
	}
	if kind.Population {
		withoutGroups(v, &intervention{m: survivals.apply(m.Model), bundle: p.Bundle, groupings: groupingsOf(m.Model, &p.Bundle.Manifest)})
	}
	if !kind.Expected {
		return v, nil
	}
	if len(survivals) > 0 {
		survivals.predict(v)
		if err := ignoreEntry(v, m.Model, &intervention{m: survivals.apply(m.Model), bundle: p.Bundle}); err != nil {
			return nil, err
		}
	}
	return v, expecting(v, m.Model, kind.Scale, survivals)
}

// withoutGroups sets the group-level effects to 0. The columns that only name groups then need not be in new data.
func withoutGroups(v *predict.Variant, in *intervention) {
	v.Handlers, v.AnyGroups = append(v.Handlers, model.HandlerOf(zeroing(sitesOf(in.groupings)))), true
	if in.trace() != nil { // a family without a mean: the data then have to name groups
		return
	}
	v.Ignored = map[string]string{}
	for column, c := range in.m.Columns {
		derived := in.sources(column) != nil
		if !derived && !in.used(column) && (in.groups(column) || in.labelsGroups(column)) && !in.feedsUsed(column) {
			v.Ignored[c.Name] = c.Groups[0]
		}
	}
}

// feedsUsed reports whether an outcome depends on a factor that is derived from a column.
func (in *intervention) feedsUsed(column int) bool {
	for other := range in.m.Columns {
		if in.used(other) && slices.Contains(in.sources(other), column) {
			return true
		}
	}
	return false
}

// expecting replaces each observed site with a deterministic one, its expected value on a scale.
func expecting(v *predict.Variant, m *model.Model, scale string, except survivals) error {
	all := map[string]expectation{}
	for _, site := range slices.Sorted(maps.Keys(m.Responses)) {
		if except[site] != nil {
			continue
		}
		r := responseOf(m, site)
		of, err := r.on(scale)
		if err != nil {
			return err
		}
		e := expectation{response: r, scale: scale, of: of, Site: predict.RowSite{Name: r.Column + "_expected"}}
		switch {
		case scale == LinkScale:
			e.Site.Name = r.Column + "_link"
		case scale == GeometricScale && r.transformation().logarithmic():
			e.Site.Name = r.transformation().of + "_" + scale
		case scale == GeometricScale || scale == ScoreScale:
			e.Site.Name = r.Column + "_" + scale
		case scale == CumulativeScale:
			e.Site.Name, e.Site.Categories = r.Column+"_at_least", r.column.Groups[1:]
		case r.categorical():
			e.Site.Categories = r.column.Groups
		case r.hasTrials():
			e.Site.Name = r.Column + "_share"
		case r.logged() && !r.exponentiated():
			e.Site.Name = "log_" + e.Site.Name
		}
		if r.Serial && of == nil {
			e.Site.Replaces = site
		}
		all[site], v.Sites = e, append(v.Sites, e.Site)
	}
	replace := func(p model.Program) model.Program {
		return func(c *model.Context) { p(c.Under(replacing{c, all})) }
	}
	v.Handlers = append(v.Handlers, replace)
	return nil
}

// expectation is the site that replaces an observed one.
type expectation struct {
	response
	Site  predict.RowSite
	scale string
	of    quantity // nil for the mean
}

// replacing declares expectations in the outer context. An observed site takes its mean, so that outcomes which are
// declared given it get their marginal mean.
type replacing struct {
	outer *model.Context
	sites map[string]expectation
}

func (h replacing) Process(s *model.Site) {
	e, ok := h.sites[s.Name]
	if !ok || s.Kind != model.Observed {
		return
	}
	if e.Site.Replaces != "" {
		s.Dist = withoutNoise(s.Dist)
		return
	}
	d := uncensored(s.Dist)
	rows := slices.Concat(s.Batch, d.Event())
	var expected, value tensor.Value
	if !e.categorical() {
		value = dist.Mean(d).BroadcastTo(rows...)
		if expected = value; e.of != nil {
			expected = e.of(d).BroadcastTo(rows...)
		}
		if e.scale == GeometricScale {
			expected = e.geometric(expected)
		}
	} else {
		each := make([]any, len(e.column.Groups))
		for k := range each {
			each[k] = d.LogProb(tensor.Lift(int32(k))).Exp().BroadcastTo(rows...)
		}
		probabilities := tensor.Stack(1, each...)
		expected, value = e.fromCategories(e.scale, probabilities, 1), probabilities.Take(0, -1)
	}
	h.outer.Deterministic(e.Site.Name, expected)
	s.Kind, s.Dist, s.Value = model.Deterministic, nil, value
}

func (h replacing) Postprocess(s *model.Site) {
	if e := h.sites[s.Name]; e.Site.Replaces != "" && e.scale == GeometricScale {
		s.Value = e.geometric(s.Value)
	}
}
