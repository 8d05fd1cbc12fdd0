package summary

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
)

// Data are what a run was given, as far as it is known.
type Data struct {
	Columns  datafile.Columns
	Observed []loo.Observation
}

// Explain finds what in the model and its data is behind a run that has gone badly, so that Advice says that in the place of more draws and smaller steps. data
// is asked for where it is needed.
func Explain(s *results.Summary, d results.Draws, data func() Data) error {
	if !judged(s) || !troubled(s) && !slices.ContainsFunc(s.Parameters, func(p results.Parameter) bool { return oneSided(p) && sampled(s, &p) }) {
		return nil
	}
	given := data()
	if s.Cause = warn(message.Separation, decided(s, &given)); s.Cause.Text != "" || !troubled(s) {
		return nil
	}
	if s.Tempered != nil { // jumps between modes correlate parameters that the data tell apart
		return nil
	}
	ties, err := s.Ties(context.Background(), d)
	ties = slices.DeleteFunc(ties, func(t results.Tie) bool { // what is drawn around another is near it by its nature
		return s.Run.Schema.Site(t.A.Site).Centred || s.Run.Schema.Site(t.B.Site).Centred
	})
	if err != nil || len(ties) == 0 {
		return err
	}
	s.Cause = warn(message.Collinearity, tied(s, ties, predictorsOf(&given)))
	return nil
}

// judged reports whether a run is one of chains, with draws enough to tell a cause.
func judged(s *results.Summary) bool {
	return s.Run.Schema.SampleStats && s.Fit == nil && !few(s) && s.Lost == nil
}

// oneSided reports whether a parameter is like half of a very wide prior, whose mean lies a fifth of a standard deviation from its median. Chains that halve their
// steps sample that without any trouble.
func oneSided(p results.Parameter) bool {
	return p.SD > 10*runaway && math.Abs(p.Mean-p.Median) > p.SD/10
}

// sampled reports whether a parameter has a prior: it is latent, or it is a coefficient of a formula, which chains
// sample as the rescaled NAME_base. A formula's intercept is extrapolated to 0 from where its prior is, and doesn't count.
func sampled(s *results.Summary, p *results.Parameter) bool {
	if p.Kind != store.Deterministic || languageOf(s) != model.Formula {
		return p.Kind == store.Latent
	}
	return s.Run.Schema.Site(p.Site+"_base") != nil && !strings.HasSuffix(p.Site, "Intercept")
}

// troubled reports whether a run has gone so badly that a cause is worth to be looked for.
func troubled(s *results.Summary) bool {
	return s.Divergences > 0 || part(s, s.Saturated) >= manySaturated || slices.ContainsFunc(s.Parameters, func(p results.Parameter) bool { return badness(s, &p) > 0 })
}

// tied says why two parameters can't be told apart, or hardly. The first tie is the strongest.
func tied(s *results.Summary, ties []results.Tie, x []predictor) string {
	names := func(t *results.Tie) string {
		return fmt.Sprintf("%s and %s have a correlation of %.4f", t.A.Label, t.B.Label, t.Correlation)
	}
	for i := range ties {
		t := &ties[i]
		if far := farFrom0(x, t); far != nil {
			return fmt.Sprintf("%s is far from 0 (from %s to %s), so %s: %s.", far.name, far.text(far.low), far.text(far.high), names(t), centre(s, far.name))
		}
		if level, effects := levelAndEffects(s, t); level != "" {
			return fmt.Sprintf("The data identify only the sums of %s and %s (%s): %s.", level, effects, names(t), identify(s, level, effects))
		}
	}
	for _, d := range dependent(x) {
		if i := slices.IndexFunc(ties, func(t results.Tie) bool { return d.ties(&t) }); i >= 0 {
			return fmt.Sprintf("%s is collinear with %s, so their effects are not identified (%s): remove one of them.", d.name, list(d.from), names(&ties[i]))
		}
	}
	return fmt.Sprintf("%s and %s are only weakly identified: their correlation is %.4f. Typical causes are a predictor far from 0 (subtract its mean) and redundant terms (remove one).",
		ties[0].A.Label, ties[0].B.Label, ties[0].Correlation)
}

// levelAndEffects returns the names of two tied sites of which one is a number that all elements of the other are added to; "" where they are none.
func levelAndEffects(s *results.Summary, t *results.Tie) (level, effects string) {
	a, b := s.Run.Schema.Site(t.A.Site), s.Run.Schema.Site(t.B.Site)
	const same = 0.01 // of slopes, which are -1
	switch {
	case t.Slope > -1-same && t.Slope < -1+same && len(a.Shape) == 0 && len(b.Shape) > 0:
		return a.Name, b.Name
	case t.Slope > -1-same && t.Slope < -1+same && len(b.Shape) == 0 && len(a.Shape) > 0:
		return b.Name, a.Name
	}
	return "", ""
}
