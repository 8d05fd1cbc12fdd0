package cli

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/predict"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/view/canvas"
	"github.com/drey-sampler/drey/internal/view/modelgraph"
	"github.com/drey-sampler/drey/internal/view/plot"
	"github.com/drey-sampler/drey/internal/view/report"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
)

// reportPage is what the parts of a page are made from.
type reportPage struct {
	*command
	at      place
	how     documented
	draws   results.Draws
	summary *results.Summary
	table   table
	model   *plan.Model // nil where it isn't here
}

func drawing(p canvas.Picture) report.Block { return report.Block{Picture: &p} }

// question says what the model wants to know, and draws it.
func (p *reportPage) question() (out []report.Block) {
	var unknown, observed []string
	for _, s := range p.draws.Run().Schema.Sites {
		if s.Kind == store.Latent || s.Kind == store.Discrete {
			unknown = append(unknown, s.Name)
		}
	}
	for _, o := range p.table.observed {
		observed = append(observed, o.Site.Name)
	}
	text := fmt.Sprintf("What do the data say about %s?", join(unknown))
	if len(observed) > 0 {
		text = fmt.Sprintf("The model %s explains %s by %s. What do the data say about %s?", p.draws.Run().Model, join(observed), join(unknown), map[bool]string{true: "it", false: "these"}[len(unknown) == 1])
	}
	out = append(out, report.Block{Text: text})
	if p.model == nil {
		return out
	}
	if g, err := model.StructureOf(p.model.Model); err == nil {
		out = append(out, drawing(modelgraph.Picture(g)), report.Block{Text: "An arrow leads from a quantity to what depends on it. What was observed is grey; a frame stands around what there is once for each of its things."})
	}
	return out
}

// Sizes of an answer.
const (
	mostScalars  = 9
	mostElements = 40  // of a site that has a picture
	mostListed   = 500 // parameters in the table
	shownFirst   = 25  // of them; the reader opens the rest
)

// answer has pictures of the parameters, and their table.
func (p *reportPage) answer(ctx context.Context) (out []report.Block, err error) {
	// Other rows are a forecast only along a column of the data: row numbers put them in no order.
	if along, _ := p.table.time(""); along != rowNumber && store.Exists(filepath.Join(p.at.dir, store.Predictions)) {
		if picture, err := p.forecast(ctx, p.at, plotting{prob: p.how.prob}); err == nil { // predictions may be of anything
			out = append(out, report.Block{Text: "What is to be expected:"}, drawing(picture))
		}
	}
	all, err := summary.Named(p.summary, p.how.sites)
	if err != nil {
		return nil, asUsage(err)
	}
	all = slices.DeleteFunc(slices.Clone(all), func(q *results.Parameter) bool { return q.Fixed && len(p.how.sites) == 0 })
	slices.SortStableFunc(all, func(a, b *results.Parameter) int { // what is computed from the rest is what was asked
		return cmp.Compare(btoi(b.Kind == store.Deterministic), btoi(a.Kind == store.Deterministic))
	})
	var scalars []*results.Parameter
	var left []string
	for first := 0; first < len(all); {
		end := first
		for end < len(all) && all[end].Site == all[first].Site {
			end++
		}
		site := all[first:end]
		first = end
		switch {
		case len(site) == 1 && site[0].Kind != store.Discrete:
			scalars = append(scalars, site[0])
		case len(site) > mostElements && len(p.how.sites) == 0:
			left = append(left, fmt.Sprintf("%s (%d)", site[0].Site, len(site)))
		default:
			rows := make([]plot.Interval, min(len(site), mostRows))
			for i := range rows {
				if rows[i] = interval(site[i]); !p.summary.HasObserved {
					rows[i].Observed = math.NaN()
				}
			}
			out = append(out, drawing(plot.Intervals(rows, "")))
		}
	}
	if len(scalars) > 0 {
		parameters, err := drawsOf(ctx, p.draws, scalars[:min(mostScalars, len(scalars))])
		if err != nil {
			return nil, err
		}
		out = append(out, drawing(plot.Density(parameters, p.how.prob)))
	}
	out = append(out, report.Block{Text: fmt.Sprintf("Dots are medians. With a probability of %g %% a quantity lies within its line.", 100*p.how.prob)})
	if len(left) > 0 {
		out = append(out, report.Block{Text: "Without a picture, for they have many elements: " + strings.Join(left, ", ") + "."})
	}
	if coding := summary.Coding(p.draws.Run()); coding != "" {
		out = append(out, report.Block{Text: coding})
	}
	header, cells := summary.Cells(p.summary, all[:min(mostListed, len(all))])
	out = append(out, report.Block{Table: &report.Table{Header: header, Rows: cells[:min(shownFirst, len(cells))]}})
	if len(cells) > shownFirst {
		rest := report.Block{Fold: fmt.Sprintf("%d more", len(all)-shownFirst), Folded: []report.Block{{Table: &report.Table{Header: header, Rows: cells[shownFirst:]}}}}
		if len(all) > mostListed {
			rest.Folded = append(rest.Folded, report.Block{Text: fmt.Sprintf("The table has %d of %d: %s summary %s --to summary.xlsx writes all.", mostListed, len(all), p.call(), p.at.run)})
		}
		out = append(out, rest)
	}
	return out, nil
}

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}

// mostPredicted is how many numbers a page has predicted that are not there yet.
const mostPredicted = 20e6

// fit draws the data over predictions of them. Where there are none yet they are made for the page alone; nil: there can't be any.
func (p *reportPage) fit(ctx context.Context) []report.Block {
	dir := filepath.Join(p.at.dir, store.PosteriorPredictive)
	if !store.Exists(dir) {
		n := 0
		for _, o := range p.table.observed {
			n += len(o.Values)
		}
		if p.model == nil || n == 0 || float64(n*p.summary.Draws*p.draws.Run().Settings.Chains) > mostPredicted {
			return nil
		}
		scratch, remove, err := p.scratch.directory("drey-report-")
		if err != nil {
			return nil
		}
		defer func() { _ = remove() }() // the end of the command removes it else
		dir = filepath.Join(scratch, store.PosteriorPredictive)
		made, err := predict.Run(ctx, p.at.dir, dir, *p.model, false)
		if err != nil {
			return nil
		}
		_ = made.Close() // it is opened again
	}
	var out []report.Block
	for _, o := range p.table.observed {
		if drawn, err := p.checkedIn(here(p.at.dir), dir, plotting{prob: p.how.prob, sites: []string{o.Site.Name}}); err == nil {
			out = append(out, drawing(drawn))
		}
	}
	if len(out) > 0 {
		out = append([]report.Block{{Text: "The model should be able to make data like those that there are. These are the data, and what it predicts in their place:"}}, out...)
	}
	return out
}

// chains says what is wrong with the run and what to do, or that nothing is, and draws the chains for those who want to see for themselves.
func (p *reportPage) chains(ctx context.Context) (out []report.Block, err error) {
	out = trustBlocks(p.summary)
	how := plotting{prob: p.how.prob, quiet: true}
	var folded []report.Block
	for _, kind := range []struct{ name, text string }{
		{traceKind, "The draws of each chain in their order. Chains that agree look alike:"},
		{rankKind, "How the draws of each chain rank among those of all. Where chains agree, bars reach the line:"},
		{pairKind, "Draws of two quantities; red ones come before a divergence:"},
		{energyKind, "Energies. Changes that are much smaller than the energies mean that chains reach the tails slowly:"},
	} {
		if kind.name == pairKind && p.summary.Divergences == 0 {
			continue
		}
		how.kind = kind.name
		if drawn, err := p.ofChains(ctx, p.draws, p.at.dir, how); err == nil { // a model of one parameter has no pairs
			folded = append(folded, report.Block{Text: kind.text}, drawing(drawn))
		}
	}
	return append(out, report.Block{Fold: "Pictures of the chains", Folded: folded}), nil
}
