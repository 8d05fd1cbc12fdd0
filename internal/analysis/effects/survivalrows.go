package effects

import (
	"maps"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/predict"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Predictions of survival probabilities and restricted means for each row.

// predict makes a variant predict the quantities of each row: time_survival_365, and time_rmst_365.
func (all survivals) predict(v *predict.Variant) {
	for _, site := range slices.Sorted(maps.Keys(all)) {
		for _, name := range all[site].siteNames() {
			v.Sites = append(v.Sites, predict.RowSite{Name: name})
		}
	}
	v.Handlers = append(v.Handlers, model.HandlerOf(all), func(p model.Program) model.Program {
		return func(c *model.Context) { p(c.Under(predictingSurvival{c})) }
	})
}

func (s *survival) siteNames() (names []string) {
	for _, t := range s.times {
		names = append(names, s.Column+"_survival_"+timeLabel(t))
	}
	return append(names, s.Column+"_rmst_"+timeLabel(s.horizon()))
}

// predictingSurvival declares the quantities of survival responses in the outer context, in place of their sites.
type predictingSurvival struct{ outer *model.Context }

func (h predictingSurvival) Process(s *model.Site) {
	d, ok := s.Dist.(lifetime)
	if !ok {
		return
	}
	names := d.of.siteNames()
	for k, x := range d.Summaries() {
		s.Value = h.outer.Deterministic(names[k], x.BroadcastTo(s.Batch...))
	}
	s.Kind, s.Dist = model.Deterministic, nil
}

func (predictingSurvival) Postprocess(*model.Site) {}

// ignoreEntry lets new data lack the columns of a delayed entry, unless they are predictors too. The model of in is under
// the survivals' handler, and m is not.
func ignoreEntry(v *predict.Variant, m *model.Model, in *intervention) error {
	f, err := m.Design()
	if f == nil {
		return err
	}
	var entries []int
	_, err = tensor.TraceLike(f, func(args []tensor.Value) []tensor.Value {
		all := f.ApplyWith(nil, args...)
		for i, x := range all {
			if strings.HasPrefix(f.Out[i].Name, "entry:") {
				entries = append(entries, inputsOf(args[len(args)-len(m.Columns):], x)...)
			}
		}
		return all
	})
	if err != nil || entries == nil {
		return err
	}
	if err := in.trace(); err != nil {
		return err
	}
	for _, column := range entries {
		if c := m.Columns[column]; c.Groups == nil && c.Transform == nil && !in.used(column) && !in.feedsUsed(column) {
			if v.Ignored == nil {
				v.Ignored = map[string]string{}
			}
			v.Ignored[c.Name] = ""
		}
	}
	return nil
}
