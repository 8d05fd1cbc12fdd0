//go:build !dreytrace

package drey

import (
	"cmp"
	"context"
	"io"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/text/screen"
	"github.com/drey-sampler/drey/internal/view/canvas"
	"github.com/drey-sampler/drey/internal/view/runplot"
	"github.com/drey-sampler/drey/internal/view/summary"
)

// PlotKind is a kind of plot. Its values are those of drey plot --kind.
type PlotKind string

// The kinds of plots.
const (
	IntervalPlot PlotKind = runplot.Interval // medians and credible intervals; with X, predictions against a column
	DensityPlot  PlotKind = runplot.Density  // marginal densities
	PairPlot     PlotKind = runplot.Pair     // scatter plots of pairs of parameters, with divergences
	TracePlot    PlotKind = runplot.Trace    // the draws of each chain in order
	RankPlot     PlotKind = runplot.Rank     // rank histograms by chain
	EnergyPlot   PlotKind = runplot.Energy   // marginal and transition energies, with E-BFMI
	CheckPlot    PlotKind = runplot.Check    // a posterior (or prior) predictive check
	ForecastPlot PlotKind = runplot.Forecast // the result of Forecast or PredictRows after its history
	LossPlot     PlotKind = runplot.Loss     // the loss of Fit by step
)

// PlotOptions are the options of Posterior.Plot. The zero value plots the intervals of all parameters.
type PlotOptions struct {
	Kind PlotKind // "" means IntervalPlot
	// Sites are the sites or elements to plot, such as "mu" or "theta[Linz]". By default they are all, or a selection
	// where there are many.
	Sites []string
	// X names the x axis of an IntervalPlot or ForecastPlot: a column of the data, for predictions, or a parameter, for
	// a scatter plot. A CheckPlot gets a panel for each value of that column.
	X string
	// Sort is the order of an IntervalPlot, a word of drey plot --sort such as "mean" or "r_hat"; "" for the model's.
	Sort string
	// Prob is the probability of the intervals; 0 means 0.9.
	Prob float64
}

// Plot is a plot that can be rendered as SVG, PNG or text. It does not need the Posterior any more.
type Plot struct {
	Dark bool // render light marks on a dark background

	figure canvas.Figure
}

// Plot plots the draws, as drey plot does. Plots of predictions make the posterior predictive draws that they need.
func (p *Posterior) Plot(ctx context.Context, o PlotOptions) (*Plot, error) {
	out := new(Plot)
	err := p.analyse(func(run *fitted.Run) error {
		prob, err := probOrDefault(o.Prob)
		options := runplot.Options{
			Kind: string(cmp.Or(o.Kind, IntervalPlot)), Sites: o.Sites, X: o.X, Sort: cmp.Or(o.Sort, summary.Model),
			Prob: prob, Predict: true,
		}
		if err = cmp.Or(err, options.Validate()); err == nil {
			out.figure, err = runplot.Draw(ctx, run, options)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return out, nil
}

func (p *Plot) theme() *canvas.Theme {
	if p.Dark {
		return canvas.Dark
	}
	return canvas.Light
}

// Save writes the plot to a file: as PNG if the name ends in .png, and otherwise as SVG.
func (p *Plot) Save(path string) error { return runplot.Save(path, p.figure, p.theme()) }

// WriteSVG writes the plot as an SVG image.
func (p *Plot) WriteSVG(w io.Writer) error { return runplot.WriteSVG(w, p.figure, p.theme()) }

// WritePNG writes the plot as a PNG image.
func (p *Plot) WritePNG(w io.Writer) error { return runplot.WritePNG(w, p.figure, p.theme()) }

// String renders the plot for a terminal of 80 columns, without colours.
func (p *Plot) String() string { return p.figure.Terminal(screen.Columns, false) }
