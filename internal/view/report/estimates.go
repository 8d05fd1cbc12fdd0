package report

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/forecast"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/frontend/formula"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/view/canvas"
	"github.com/drey-sampler/drey/internal/view/plot"
	"github.com/drey-sampler/drey/internal/view/runplot"
	"github.com/drey-sampler/drey/internal/view/summary"
)

// The tables and plots of the posterior.

const (
	maxDensities = 9   // scalar parameters with a density plot
	maxElements  = 40  // intervals on one axis, unless their site was named
	maxListed    = 500 // rows of a table
	firstListed  = 25  // of them; the others are collapsed
)

func figure(p canvas.Figure, caption string) Block { return Block{Figure: &p, Caption: caption} }

// estimates has tables and plots of the parameters, and any forecast.
func (b *builder) estimates(ctx context.Context) (out []Block, err error) {
	if hasProblems(b.summary) {
		out = append(out, Block{Warnings: []string{"This run has warnings. Read the section Diagnostics before you rely on these estimates."}})
	} else if b.summary.Fit != nil && !isMode(b.summary) {
		out = append(out, Block{Warnings: []string{"These estimates are approximate. The section Diagnostics says how far they can be trusted."}})
	}
	all, err := summary.Named(b.summary, b.Sites)
	if err != nil {
		return nil, fitted.Invalid(err)
	}
	all = slices.DeleteFunc(all, func(p *results.Parameter) bool { return p.Fixed && len(b.Sites) == 0 })
	var blocks []Block
	if b.run.IsFormula() {
		blocks = b.regressionEstimates(all)
	} else if blocks, err = b.siteEstimates(ctx, all); err != nil {
		return nil, err
	}
	modes, err := b.modes(ctx)
	if err != nil {
		return nil, err
	}
	out = slices.Concat(out, modes, blocks)
	// Predictions for new rows need not be a forecast, and then they are left out.
	if p, err := runplot.ForecastOf(ctx, b.run, forecast.Options{Strict: true}, b.Prob); err == nil {
		out = append(out, Block{Heading: "Forecast"}, figure(p, "Forecast: the observed series and its predictive distribution."))
	}
	return out, nil
}

// regressionEstimates has a subsection for each kind of a formula's parameters, in the order of brms's summary.
func (b *builder) regressionEstimates(all []*results.Parameter) (out []Block) {
	for groups := runplot.ByRole(b.summary, b.data.Columns.Names(), all); len(groups) > 0; {
		title, role := groups[0].Title(), groups[0].Role
		var parameters []*results.Parameter
		var panels []plot.IntervalPanel
		for ; len(groups) > 0 && groups[0].Title() == title; groups = groups[1:] {
			parameters, panels = append(parameters, groups[0].Parameters...), append(panels, groups[0].Panels(b.summary)...)
		}
		out = append(out, Block{Heading: title})
		tables := b.parameterTable(parameters, title+b.scaleNote(role))
		if role >= formula.RoleGroupEffect && len(b.Sites) == 0 {
			tables = []Block{{Summary: "Table of " + summary.Count(len(parameters), "value"), Details: tables}}
		}
		switch role {
		case formula.RoleIntercept, formula.RoleCoefficient:
			out = slices.Concat(out, tables, b.intervalPlots(title, panels))
		case formula.RoleGroupEffect:
			out = slices.Concat(out, b.caterpillarPlots(panels), tables)
		default:
			out = append(out, tables...)
		}
	}
	return out
}

// caterpillarPlots has a figure for each panel of group-level effects, sorted by their medians.
func (b *builder) caterpillarPlots(panels []plot.IntervalPanel) (out []Block) {
	for _, p := range panels {
		slices.SortStableFunc(p.Rows, func(x, y plot.Interval) int { return cmp.Compare(y.Middle, x.Middle) })
		out = append(out, b.intervalPlots("Deviations of the groups from the population-level effect, sorted", []plot.IntervalPanel{p})...)
	}
	return out
}

// scaleNote says which scale the effects of a role are on, if the formula has only one link.
func (b *builder) scaleNote(role formula.Role) string {
	if role > formula.RoleGroupCorrelation && role != formula.RoleGroupEffect || len(b.spec.Families) != 1 || len(b.parameterLinks()) > 0 {
		return ""
	}
	if link := b.spec.Families[0].Link; link != "" && link != "identity" {
		return " (" + link + " link)"
	}
	return ""
}

// siteEstimates has a table of all parameters, densities of the scalars, and intervals for each array.
func (b *builder) siteEstimates(ctx context.Context, all []*results.Parameter) (out []Block, err error) {
	// Scalars precede arrays, as population-level effects precede those of groups. Among either, derived quantities
	// come first: they are usually what was asked.
	rank := func(site []*results.Parameter) (rank int) {
		if len(site) > 1 {
			rank = 2
		}
		if site[0].Kind != store.Deterministic {
			rank++
		}
		return rank
	}
	sites := runplot.BySite(all)
	slices.SortStableFunc(sites, func(a, b []*results.Parameter) int { return rank(a) - rank(b) })
	var scalars []*results.Parameter
	for _, site := range sites {
		if len(site) == 1 && site[0].Kind != store.Discrete {
			scalars = append(scalars, site[0])
			continue
		}
		out = append(out, b.intervalPlots(site[0].Site, []plot.IntervalPanel{{Rows: runplot.IntervalsOf(b.summary, site)}})...)
	}
	if len(scalars) > 0 && !isMode(b.summary) {
		densities, err := b.densities(ctx, scalars, "Marginal posterior densities")
		if err != nil {
			return nil, err
		}
		out = slices.Insert(out, 0, densities)
	}
	return append(b.parameterTable(slices.Concat(sites...), "Parameters"), out...), nil
}

func (b *builder) dotsAndLines() string {
	return fmt.Sprintf("medians (dots) and %.4g %% credible intervals (lines)", 100*b.Prob)
}

// intervalPlots returns a figure of the panels that are small enough to read, and a note on the others.
func (b *builder) intervalPlots(title string, panels []plot.IntervalPanel) (out []Block) {
	if isMode(b.summary) {
		return nil
	}
	limit := maxElements
	if len(b.Sites) > 0 {
		limit = runplot.MaxParameters
	}
	var shown []plot.IntervalPanel
	for _, p := range panels {
		if len(p.Rows) <= limit {
			shown = append(shown, p)
		} else {
			out = append(out, Block{Text: fmt.Sprintf("Too many to plot: %s and %d more.", p.Rows[0].Name, len(p.Rows)-1)})
		}
	}
	if shown == nil {
		return out
	}
	caption := title + ": posterior " + b.dotsAndLines() + "."
	if len(shown) > 1 {
		caption += " The panels have different scales."
	}
	return slices.Insert(out, 0, figure(plot.IntervalPanels(shown, ""), caption))
}

// columnTitles are the headers of the summary's columns in print.
var columnTitles = map[string]string{"": "Parameter", "mean": "Mean", "mode": "Mode", "sd": "SD", "ess_bulk": "Bulk ESS", "r_hat": "R-hat"}

func (b *builder) parameterTable(all []*results.Parameter, title string) []Block {
	header, cells := summary.Cells(b.summary, all[:min(maxListed, len(all))])
	caption := fmt.Sprintf("%s: posterior means, standard deviations and %.4g %% credible intervals.", title, 100*b.Prob)
	if isMode(b.summary) {
		caption = title + " at the posterior mode."
	}
	for i, name := range header {
		if percent, ok := strings.CutPrefix(name, "q"); ok {
			name = percent + " %"
		}
		header[i] = cmp.Or(columnTitles[name], name)
	}
	first := Block{Table: &Table{Header: header, Rows: cells}, Caption: caption}
	if len(cells) <= 2*firstListed {
		return []Block{first}
	}
	first.Table.Rows = cells[:firstListed]
	rest := Block{Summary: fmt.Sprintf("%d more", len(all)-firstListed), Details: []Block{{Table: &Table{Header: header, Rows: cells[firstListed:]}}}}
	if len(all) > maxListed {
		text := fmt.Sprintf("The table lists %d of %d parameters", maxListed, len(all))
		if b.run.Dir != "" {
			text += fmt.Sprintf(": %s summary %s --to summary.xlsx writes all", b.run.Command, b.run.Name)
		}
		rest.Details = append(rest.Details, Block{Text: text + "."})
	}
	return []Block{first, rest}
}
