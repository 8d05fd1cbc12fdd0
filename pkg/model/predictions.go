package model

import (
	"fmt"
	"maps"
	"slices"

	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// CompilePredictions traces the posterior predictive program for new rows (see WithRows). Instead of a position,
// Predictive takes the value of each latent site in manifest order; drawn gives their shapes and dimensions. The other
// programs of the bundle are nil.
//
// New groups, which come last in their plate, are sampled from the model. So is a site with one element per row if
// newRows is true; otherwise such a site is an error. Missing elements of a column are sampled regardless of newRows,
// because nothing that depends on them has been observed yet.
func CompilePredictions(m *Model, drawn map[string]SiteInfo, newRows bool) (b *Bundle, err error) {
	defer m.recovered(&err)
	if m.tracer != nil {
		return m.tracedBundle(Task{Program: predictionsAlone, Drawn: drawn, NewRows: newRows})
	}
	m = m.as(slices.Collect(maps.Values(drawn)))
	rows := m.rowwise()
	before, goesOn, doubt := m.ahead(rows, newRows)
	if !goesOn {
		return m.predictions(rows, drawn, newRows)
	}
	t, err := m.together(rows, before, drawn)
	if err != nil {
		return nil, err
	}
	if t == nil {
		all := *m
		all.order.Joined = m.order.Begins()
		b, err = all.predictions(rows, drawn, newRows)
	} else {
		b, err = t.predictions(drawn, newRows)
	}
	if err == nil && doubt != "" {
		b.Notes = append(b.Notes, doubt)
	}
	return b, err
}

// predictions implements CompilePredictions without prepending training rows.
func (m *Model) predictions(rows *rowwise, drawn map[string]SiteInfo, newRows bool) (*Bundle, error) {
	k := &compiler{m: m, unobserved: true, rows: rows}
	if err := k.lay(false); err != nil {
		return nil, err
	}
	var lead []tensor.Param
	for _, s := range k.manifest.Sites {
		if s.IsLatent() {
			lead = append(lead, tensor.Param{Name: s.Name, DType: tensor.ParseDType(s.DType), Shape: drawn[s.Name].Shape})
		}
	}
	n := len(lead)
	var given observations
	states, err := k.tell(lead)
	if err != nil {
		return nil, err
	}
	f, err := k.m.trace("predictions", append(lead, keyParams()...), k.beforeParams(), func(p Program, in, before []tensor.Value) []result {
		given = observations{}
		h := valued{drawn: drawn, values: map[string]tensor.Value{}, rows: k.rows, order: m.order, newRows: newRows, anew: &given.anew, key: keyOf(in[n:], rng.PurposeSite)}
		for i, v := range in[:n] {
			h.values[lead[i].Name] = v
		}
		if states != nil {
			states.draw(&h, in[:n], before, keyOf(in[n:], rng.PurposePredictive))
		}
		past := continuing{before: k.past(before, h.values, h.key), rows: k.rows, order: m.order, key: h.key, anew: keyOf(in[n:], rng.PurposePredictive)}
		t := record(p.With(handle(allRows{}), handle(&given), handle(redrawing{}), handle(predicted{}), handle(past), handle(h), Seed(keyOf(in[n:], rng.PurposePredictive))), false)
		t.keepKnown()
		return withDrawn(t, siteValues(t, func(s *Site) bool {
			return s.Kind == Deterministic && !s.imputed || s.Kind == Observed && !s.conditioned || k.layout.discrete.has(s)
		}))
	})
	if err != nil {
		return nil, err
	}
	return &Bundle{Manifest: k.manifest, Predictive: f, Notes: given.notes()}, nil
}

// observations records which observed sites have data in the new rows. Predictions sample all of them regardless.
type observations struct {
	passive
	known, wanted []string // observed sites with data and without
	anew          string   // a latent site that was drawn for each row, "" for none
}

func (o *observations) Process(s *Site) {
	switch {
	case s.Kind != Observed || s.conditioned || s.known.IsValid():
	case s.Value.IsValid():
		o.known = append(o.known, s.Name)
	default:
		o.wanted = append(o.wanted, s.Name)
	}
}

// notes warns if the new rows' known outcomes would inform the unknown ones through a per-row latent variable, such as
// the true value behind a noisy measurement. Using them would require inference, not prediction.
func (o *observations) notes() []string {
	if o.anew == "" || len(o.known) == 0 || len(o.wanted) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("the new rows have %s, but predictions of %s ignore it: %q is drawn from the model for these rows. To condition on it, add the rows to the training data with %[2]s empty, and predict the training rows",
		phrase.Names(o.known), phrase.Names(o.wanted), o.anew)}
}

// grouped reports whether a dimension runs over groups, which new rows share with the training rows.
func (m *Model) grouped(dim string) bool { return m.data.Indexed(dim) || m.data.Groups[dim] != nil }

// valued sets latent sites to their posterior draws, extended for new groups.
type valued struct {
	passive
	drawn   map[string]SiteInfo
	values  map[string]tensor.Value
	rows    *rowwise
	order   dataset.Succession
	newRows bool
	anew    *string // receives the name of a per-row site that was sampled for new rows
	key     rng.Key
}

func (h valued) Process(s *Site) {
	if s.Kind == Collapsed {
		s.fail("was integrated out (Collapse): it can be drawn only for the training rows; run the model without Collapse")
	}
	if !s.wanted() {
		return
	}
	if _, ok := h.values[s.Name]; !ok && s.isDiscrete() {
		s.give(h.discrete(s))
		return
	}
	was, ok := h.drawn[s.Name]
	if !ok {
		s.fail("is needed for predictions, but the run did not store it")
	}
	shape, steps := s.shape(), s.steps()
	if len(was.Shape) != len(steps)+len(shape) {
		s.fail("has shape %v with these data, but %v in the run", slices.Concat(steps, shape), was.Shape)
	}
	v := h.values[s.Name]
	for _, in := range s.scans() {
		v = v.At(in.step)
	}
	defer h.goOn(s, was.Shape[:len(steps)])
	for i := range s.Batch {
		if h.rows.has(was, len(steps)+i) {
			h.ofNewRows(s, v, dimOf(was, len(steps)+i))
			return
		}
	}
	s.give(h.longer(s, v, was.Shape[len(steps):]))
}

// ofNewRows samples a per-row site from the model, if newRows allows it. dim is the row dimension. If the rows start
// with the training rows, those keep the value v.
func (h valued) ofNewRows(s *Site, v tensor.Value, dim string) {
	if !h.newRows {
		hint := ""
		if h.rows.grouped(dim) {
			hint = fmt.Sprintf("; for one element per group of %q, size the plate with the groups' Len() and index it with At", dim)
		}
		s.fail("has an element for each row (dimension %q), and new rows have none: --new-groups draws them from the model%s", dim, hint)
	}
	*h.anew = s.Name
	if h.order.Joined {
		s.give(s.Draw(h.key).DynamicUpdate(v, slices.Repeat([]any{int32(0)}, v.Rank())...))
		return
	}
	s.give(s.Draw(h.key))
}

// longer extends the fitted value v, of shape was, to the site's current shape. New groups are sampled from the model,
// and a series continues from its last values.
func (h valued) longer(s *Site, v tensor.Value, was []int) tensor.Value {
	shape, n := s.shape(), len(s.Batch)
	if slices.Equal(shape, was) {
		return v
	}
	if slices.Equal(shape[:n], was[:n]) && h.rows.isSeries(s) {
		s.mustBegin(h.order)
		return s.following(v, h.key)
	}
	for i := range shape {
		if shape[i] < was[i] || shape[i] > was[i] && i >= n {
			s.fail("has shape %v with these data, but %v in the run", shape, was)
		}
	}
	return s.Draw(h.key).DynamicUpdate(v, slices.Repeat([]any{int32(0)}, len(shape))...)
}

// discrete samples a marginalised site for rows without observations. It fails unless the site is per-row, since any
// other is informed by the training data.
func (h valued) discrete(s *Site) tensor.Value {
	if !h.rows.any(h.rows.run[s.Name]) {
		s.fail("is marginalised, so its values can be inferred only from the training data: predictions for new rows need a site with one element per row")
	}
	return s.Draw(h.key)
}

// goOn samples the Scan steps beyond the training data from the model.
func (h valued) goOn(s *Site, was []int) {
	known := tensor.Lift(true)
	for i, in := range s.scans() {
		if in.time.Size > was[i] {
			known = known.And(in.step.Lt(was[i]))
		}
	}
	if _, ended := tensor.Static(known); !ended && s.Value.IsValid() {
		s.Value = tensor.Select(known, s.Value, s.Draw(h.key))
	}
}
