package cli

import (
	"context"
	"fmt"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/view/canvas"
	"github.com/drey-sampler/drey/internal/view/plot"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/store"
)

// mostDrawn is how many parameters a picture of some kind has where none are named.
var mostDrawn = map[string]int{traceKind: 6, rankKind: 8, pairKind: 4, densityKind: 12}

// mostPairs is how many parameters have room beside one another.
const mostPairs = 8

// ofChains returns a picture of draws by chain.
func (c *command) ofChains(ctx context.Context, d results.Draws, dir string, how plotting) (p canvas.Picture, err error) {
	var diverging [][]float64
	if d.Run().Schema.SampleStats {
		if diverging, err = statOf(d, "diverging"); err != nil {
			return p, err
		}
	} else if how.kind != densityKind && how.kind != pairKind {
		return p, usage("--kind %s: %s has draws that no chain made: --kind density draws them", how.kind, dir)
	}
	if how.kind == energyKind && d.Run().Settings.Guide != "" {
		return p, usage("--kind %s: a fit has no energies: --kind %s draws how it went", how.kind, lossKind)
	}
	if how.kind == energyKind {
		energies, err := statOf(d, "energy")
		return plot.Energy(energies), err
	}
	s, err := summarised(d, dir, how.prob)
	if err != nil {
		return p, err
	}
	some, err := summary.Named(s, how.sites)
	if err != nil {
		return p, asUsage(err)
	}
	if len(how.sites) == 0 {
		some = summary.Telling(s, how.kind == pairKind)
	}
	if len(how.sites) == 0 && len(some) > mostDrawn[how.kind] {
		how.note(c, fmt.Sprintf("The picture has %d of %d parameters, the least certain ones: name others with --sites.", mostDrawn[how.kind], len(some)))
		some = some[:mostDrawn[how.kind]]
	}
	switch {
	case len(some) == 0:
		return p, usage("plot: no parameter of the run varies")
	case how.kind == pairKind && len(some) == 1:
		return p, usage("--kind pair: %s is one parameter: name others with --sites", some[0].Label)
	case how.kind == pairKind && len(some) > mostPairs:
		return p, usage("--sites: these are %d parameters, and a picture of pairs has room for %d", len(some), mostPairs)
	case len(some) > mostRows:
		how.note(c, fmt.Sprintf("The picture has the first %d of %d parameters: name others with --sites.", mostRows, len(some)))
		some = some[:mostRows]
	}
	parameters, err := drawsOf(ctx, d, some)
	if err != nil {
		return p, err
	}
	switch how.kind {
	case traceKind:
		return plot.Trace(parameters, diverging), nil
	case rankKind:
		return plot.Ranks(parameters), nil
	case pairKind:
		return plot.Pairs(parameters, diverging), nil
	}
	return plot.Density(parameters, how.prob), nil
}

// note says what a picture leaves out.
func (how *plotting) note(c *command, line string) {
	if !how.quiet {
		c.note(line)
	}
}

func statOf(d results.Draws, name string) ([][]float64, error) {
	a, err := d.Stat(name, store.Sampling)
	if err != nil {
		return nil, err
	}
	return a.Element(0)
}

// drawsOf returns the draws of parameters, under the names that people read.
func drawsOf(ctx context.Context, d results.Draws, some []*results.Parameter) ([]plot.Parameter, error) {
	elements, out := make([]store.Element, len(some)), make([]plot.Parameter, len(some))
	for i, p := range some {
		elements[i], _ = elementOf(d.Run(), p.Name)
		out[i].Name = p.Label
	}
	draws, err := d.Elements(ctx, store.Sampling, d.Len(store.Sampling), elements)
	for i := range draws {
		out[i].Draws = draws[i]
	}
	return out, err
}
