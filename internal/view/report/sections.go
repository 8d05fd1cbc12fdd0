package report

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/forecast"
	"github.com/drey-sampler/drey/internal/analysis/predict"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/internal/view/canvas"
	"github.com/drey-sampler/drey/internal/view/modelgraph"
	"github.com/drey-sampler/drey/internal/view/plot"
	"github.com/drey-sampler/drey/internal/view/runplot"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
)

func figure(p canvas.Figure) Block { return Block{Figure: &p} }

// question names what is observed and what is estimated, and shows the model graph.
func (b *builder) question() []Block {
	var unknown, observed []string
	for _, s := range b.run.Info.Schema.Sites {
		if s.Kind == store.Latent || s.Kind == store.Discrete {
			unknown = append(unknown, s.Name)
		}
	}
	for _, o := range b.data.Observed {
		observed = append(observed, o.Site.Name)
	}
	text := fmt.Sprintf("What do the data say about %s?", phrase.List(unknown))
	if len(observed) > 0 {
		these := "these parameters"
		if len(unknown) == 1 {
			these = "this parameter"
		}
		text = fmt.Sprintf("The model %s explains %s in terms of %s. What do the data say about %s?",
			b.run.Info.Model, phrase.List(observed), phrase.List(unknown), these)
	}
	out := []Block{{Text: text}}
	if b.model == nil {
		return out
	}
	if g, err := model.StructureOf(b.model); err == nil {
		out = append(out, figure(modelgraph.Draw(g)), Block{Text: "Arrows point from a variable to those that depend on it. " +
			"Observed variables are grey. A box (a plate) encloses variables that are repeated, once for each row or group."})
	}
	return out
}

const (
	maxDensities = 9   // scalar parameters with a density plot
	maxElements  = 40  // of a site that is plotted without being named
	maxListed    = 500 // rows of the table
	firstListed  = 25  // of them; the others are collapsed
)

// posterior has any forecast, and plots and a table of the parameters.
func (b *builder) posterior(ctx context.Context) (out []Block, err error) {
	// Predictions for new rows need not be a forecast, and then they are left out.
	if p, err := runplot.ForecastOf(ctx, b.run, forecast.Options{Strict: true}, b.Prob); err == nil {
		out = append(out, Block{Text: "Forecast:"}, figure(p))
	}
	all, err := summary.Named(b.summary, b.Sites)
	if err != nil {
		return nil, fitted.Invalid(err)
	}
	var derived, sampled []*results.Parameter // derived quantities come first: they are usually what was asked
	for _, p := range all {
		switch {
		case p.Fixed && len(b.Sites) == 0:
		case p.Kind == store.Deterministic:
			derived = append(derived, p)
		default:
			sampled = append(sampled, p)
		}
	}
	all = append(derived, sampled...)
	plots, err := b.parameterPlots(ctx, all)
	if err != nil {
		return nil, err
	}
	out = append(out, plots...)
	if coding := summary.Coding(b.run.Info); coding != "" {
		out = append(out, Block{Text: coding})
	}
	return append(out, b.parameterTable(all)...), nil
}

// parameterPlots has intervals for each array, and densities of the scalars.
func (b *builder) parameterPlots(ctx context.Context, all []*results.Parameter) (out []Block, err error) {
	var scalars []*results.Parameter
	var omitted []string
	for _, site := range runplot.BySite(all) {
		switch {
		case len(site) == 1 && site[0].Kind != store.Discrete:
			scalars = append(scalars, site[0])
		case len(site) > maxElements && len(b.Sites) == 0:
			omitted = append(omitted, fmt.Sprintf("%s (%d)", site[0].Site, len(site)))
		default:
			rows := runplot.IntervalsOf(b.summary, site[:min(len(site), runplot.MaxParameters)])
			out = append(out, figure(plot.Intervals(rows, "")))
		}
	}
	if len(scalars) > 0 {
		parameters, err := runplot.DrawsOf(ctx, b.run.Draws, scalars[:min(maxDensities, len(scalars))])
		if err != nil {
			return nil, err
		}
		out = append(out, figure(plot.Density(parameters, b.Prob)))
	}
	out = append(out, Block{Text: fmt.Sprintf("Dots are posterior medians. Lines are %.4g %% credible intervals: "+
		"each contains its quantity with that probability.", 100*b.Prob)})
	if len(omitted) > 0 {
		out = append(out, Block{Text: "Too many elements to plot: " + strings.Join(omitted, ", ") + "."})
	}
	return out, nil
}

func (b *builder) parameterTable(all []*results.Parameter) []Block {
	header, cells := summary.Cells(b.summary, all[:min(maxListed, len(all))])
	first := Block{Table: &Table{header, cells[:min(firstListed, len(cells))]}}
	if len(cells) <= firstListed {
		return []Block{first}
	}
	rest := Block{Summary: fmt.Sprintf("%d more", len(all)-firstListed), Details: []Block{{Table: &Table{header, cells[firstListed:]}}}}
	if len(all) > maxListed {
		text := fmt.Sprintf("The table lists %d of %d parameters", maxListed, len(all))
		if b.run.Dir != "" {
			text += fmt.Sprintf(": %s summary %s --to summary.xlsx writes all", b.run.Command, b.run.Name)
		}
		rest.Details = append(rest.Details, Block{Text: text + "."})
	}
	return []Block{first, rest}
}

// maxPredicted is how many numbers a report predicts at most, for a run that has no predictive draws yet.
const maxPredicted = 20e6

// predictiveChecks has a posterior predictive check for each observed site; it is nil if there can be none.
func (b *builder) predictiveChecks(ctx context.Context) (out []Block) {
	if !b.run.Has(store.PosteriorPredictive) {
		n := 0
		for _, o := range b.data.Observed {
			n += len(o.Values)
		}
		if b.model == nil || n == 0 || float64(n*b.summary.Draws*b.run.Info.Settings.Chains) > maxPredicted {
			return nil
		}
	}
	replicated, err := predict.Replicate(ctx, b.run)
	if err != nil {
		return nil
	}
	for _, o := range b.data.Observed {
		options := runplot.Options{Kind: runplot.Check, Sites: []string{o.Site.Name}, Prob: b.Prob}
		if p, err := runplot.Draw(ctx, replicated, options); err == nil {
			out = append(out, figure(p))
		}
	}
	if out == nil {
		return nil
	}
	return slices.Insert(out, 0, Block{Text: "A model that fits generates data that look like the observed data. " +
		"These posterior predictive checks compare the two:"})
}

// chainPlots returns the diagnostic plots, collapsed.
func (b *builder) chainPlots(ctx context.Context) Block {
	out := Block{Summary: "Diagnostic plots"}
	for _, kind := range []struct{ name, caption string }{
		{runplot.Trace, "Trace plots: the draws of each chain in order. Chains that agree look alike."},
		{runplot.Rank, "Rank plots: how each chain's draws rank among all draws. If the chains agree, the bars are near the line."},
		{runplot.Pair, "Pair plots: draws of two parameters. Red ones mark divergent transitions."},
		{runplot.Energy, "Energy plot: transitions much narrower than the marginal energy mean that chains explore the tails slowly."},
	} {
		if kind.name == runplot.Pair && b.summary.Divergences == 0 {
			continue
		}
		// Not every kind applies: a model with one parameter has no pairs.
		options := runplot.Options{Kind: kind.name, Prob: b.Prob, Quiet: true, Summary: b.summary}
		if p, err := runplot.Draw(ctx, b.run, options); err == nil {
			out.Details = append(out.Details, Block{Text: kind.caption}, figure(p))
		}
	}
	return out
}

// reproduction says how to get the same draws again.
func (b *builder) reproduction() []Block {
	run := b.run.Info
	rows := [][]string{{"drey version", cmp.Or(run.Versions.Drey, "unknown")}}
	values := plan.FlagValues(run.Settings)
	for _, d := range settings.All() {
		if value := values[d.Name]; run.Settings.Has(&d) && value != "" && value != "null" {
			rows = append(rows, []string{d.Name, value})
		}
	}
	for _, f := range run.Files {
		if f.Name == store.DataFile {
			rows = append(rows, []string{"SHA-256 of the data", f.SHA256})
		}
	}
	all := Block{Summary: "All settings", Details: []Block{{Table: &Table{[]string{"setting", "value"}, rows}}}}
	if b.Rerun == "" {
		return []Block{{Text: fmt.Sprintf("The draws were made with the seed %d and the settings below.", run.Seed)}, all}
	}
	text := "These commands reproduce the draws and this report:"
	switch {
	case run.TimingDependent:
		text = "This run depended on timing, so these commands give different draws, which should lead to the same conclusions:"
	case !run.Program.BuiltIn && run.Program.ImportPath != "":
		text = fmt.Sprintf("In the folder of the program %s, these commands reproduce the draws and this report:", run.Program.ImportPath)
	}
	return []Block{{Text: text}, {Code: b.Rerun + "\ndrey report result"}, all}
}
