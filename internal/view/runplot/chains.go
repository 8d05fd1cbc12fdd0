package runplot

import (
	"context"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/view/canvas"
	"github.com/drey-sampler/drey/internal/view/plot"
	"github.com/drey-sampler/drey/internal/view/summary"
)

// Plots of the draws themselves, chain by chain, and the loss curve of a variational fit.

// defaultCount is how many parameters a plot of each kind shows if none are named.
var defaultCount = map[string]int{Trace: 6, Rank: 8, Pair: 4, Density: 12}

// maxPairs is how many parameters fit side by side in a pair plot.
const maxPairs = 8

func ofChains(ctx context.Context, run *fitted.Run, o Options) (canvas.Figure, error) {
	switch {
	case !run.Info.Schema.SampleStats && o.Kind != Density && o.Kind != Pair:
		return invalid("--kind %s: the draws of %s are not from Markov chains: use --kind density", o.Kind, run.Name)
	case o.Kind == Energy && run.Info.Settings.Guide != "":
		return invalid("--kind %s: a variational fit has no energies: --kind %s shows its convergence", o.Kind, Loss)
	case o.Kind == Energy:
		energies, err := statistic(run, "energy")
		return plot.Energy(energies), err
	}
	diverging, err := statistic(run, "diverging")
	if err != nil {
		return canvas.Figure{}, err
	}
	selected, err := selectForChains(run, o)
	if err != nil {
		return canvas.Figure{}, err
	}
	parameters, err := DrawsOf(ctx, run.Draws, selected)
	if err != nil {
		return canvas.Figure{}, err
	}
	modes, err := results.DrawnModes(run.Draws)
	if err != nil {
		return canvas.Figure{}, err
	}
	switch o.Kind {
	case Trace:
		return plot.Trace(parameters, diverging), nil
	case Rank:
		return plot.Ranks(parameters), nil
	case Pair:
		return plot.Pairs(parameters, diverging, modes), nil
	}
	return plot.Density(parameters, o.Prob, modes), nil
}

// selectForChains returns the named parameters, or else those with the worst diagnostics.
func selectForChains(run *fitted.Run, o Options) (selected []*results.Parameter, err error) {
	s := o.Summary
	if s == nil {
		if s, err = run.Summarise(o.Prob); err != nil {
			return nil, err
		}
	}
	selected, err = summary.Named(s, o.Sites)
	if err != nil {
		return nil, fitted.Invalid(err)
	}
	limit, note := MaxParameters, firstParameters
	if len(o.Sites) == 0 {
		selected, limit = summary.MostDiagnostic(s, o.Kind == Pair), defaultCount[o.Kind]
		note = "The plot shows the %d of %d parameters with the worst diagnostics: choose others with --sites."
	}
	switch {
	case len(selected) == 0:
		return nil, fitted.Invalidf("plot: all parameters of the run are constant")
	case o.Kind == Pair && len(selected) == 1:
		return nil, fitted.Invalidf("--kind pair: %s is one parameter: name others with --sites", selected[0].Label)
	case o.Kind == Pair && len(o.Sites) > 0 && len(selected) > maxPairs:
		return nil, fitted.Invalidf("--sites: these are %d parameters, and a pair plot takes at most %d", len(selected), maxPairs)
	case len(selected) > limit && !o.Quiet:
		run.Notef(note, limit, len(selected))
	}
	return selected[:min(limit, len(selected))], nil
}

// statistic returns a sampler statistic by chain, or nil for draws that are not from a sampler.
func statistic(run *fitted.Run, name string) ([][]float64, error) {
	if !run.Info.Schema.SampleStats {
		return nil, nil
	}
	a, err := run.Draws.Stat(name, store.Sampling)
	if err != nil {
		return nil, err
	}
	return a.Element(0)
}

// DrawsOf returns the draws of parameters under their labels.
func DrawsOf(ctx context.Context, d results.Draws, parameters []*results.Parameter) ([]plot.Parameter, error) {
	elements, out := make([]store.Element, len(parameters)), make([]plot.Parameter, len(parameters))
	for i, p := range parameters {
		elements[i], _ = findElement(d.Run(), p.Name)
		out[i].Name = p.Label
	}
	draws, err := d.Elements(ctx, store.Sampling, d.Len(store.Sampling), elements)
	for i := range draws {
		out[i].Draws = draws[i]
	}
	return out, err
}

// lossCurve plots the loss by step. Losses of the first tenth of the steps are dropped if they would flatten the rest.
func lossCurve(run *fitted.Run) (canvas.Figure, error) {
	if run.Info.Settings.Guide == "" {
		return invalid("--kind %s is for the results of drey fit: --kind %s shows chains", Loss, Trace)
	}
	f, err := results.FitOf(run.Draws)
	if err != nil {
		return canvas.Figure{}, err
	}
	if len(f.Losses) == 0 {
		return invalid("--kind %s: the fit has no finite loss", Loss)
	}
	last, early := len(f.Losses)-1, 0
	for f.Ends[early] < f.Ends[last]/10 {
		early++
	}
	var steps, losses []float64
	for i, loss := range f.Losses {
		if i >= early || loss-f.Losses[last] <= max(10, 10*(f.Losses[early]-f.Losses[last])) {
			steps, losses = append(steps, float64(f.Ends[i])), append(losses, float64(loss))
		}
	}
	return plot.Scatter("step", "loss", steps, losses), nil
}
