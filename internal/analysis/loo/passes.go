package loo

import (
	"context"
	"encoding/binary"
	"errors"
	"runtime"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/perdraw"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/compiler/cost"
	"github.com/drey-sampler/drey/internal/compiler/tile"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/system/freemem"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// PSIS needs all draws of an observation. To bound the memory, the observations are estimated in passes over the draws,
// each of which evaluates the model for some rows only.

const (
	// usualHeld is the number of log densities in memory at once, 32 MiB, unless passes repeat much of each other's work.
	usualHeld = 4 << 20
	// maxRepeats is the most work that the passes may take, in evaluations of the whole model. More log densities are
	// held to stay below it, up to maxHeld (512 MiB) or a quarter of the free memory if that is more.
	maxRepeats, maxHeld = 4, 64 << 20
	// batchSize is the number of observations estimated together, for locality of memory access.
	batchSize = 32
	// evaluationShare is the approximate share of the time spent evaluating the model, for the progress display.
	evaluationShare = 0.25
)

// passes evaluates a site's log densities for one window of consecutive rows after another.
type passes struct {
	*evaluation
	total, size int  // elements of the site, and of a window
	whole       bool // the window is the site, and the program has no parameter for its first row
	held        int  // observations in a pass
	buffer      []float64
}

// passes plans the passes over the site at an index. held is the number of observations that a pass should take.
func (s *Source) passes(d results.Draws, at, held int) (*passes, error) {
	f, err := s.results(resultsPerSite * at)
	if err != nil {
		return nil, err
	}
	p := &passes{total: tensor.NumElements(f.Out[0].Shape), whole: true}
	p.size, p.held = p.total, held
	if p.held < p.total {
		draws := max(1, d.Run().Settings.Chains*d.Len(store.Sampling))
		if f, err = p.narrow(f, max(maxHeld, int(freemem.Bytes()/4/8))/draws); err != nil {
			return nil, err
		}
	}
	p.evaluation, err = s.startPasses(d, f, (p.total+p.held-1)/p.held)
	return p, err
}

// narrow returns the program of a window, and raises held, up to most, as far as maxRepeats requires.
func (p *passes) narrow(f *tensor.Func, most int) (*tensor.Func, error) {
	rows := f.Out[0].Shape[0]
	full, err := tile.Rows(f, rows)
	if err != nil {
		return nil, err
	}
	for width := p.total / rows; ; p.held *= 2 {
		n := min(rows, max(1, p.held/width))
		window, err := tile.Rows(f, n)
		if err != nil {
			return nil, err
		}
		count := (p.total + p.held - 1) / p.held
		if count <= maxRepeats || 2*p.held > most || float64(count)*work(window) <= maxRepeats*work(full) {
			p.size, p.whole = n*width, false
			return window, nil
		}
	}
}

// work estimates the operations of an evaluation, including the reading of the draw.
func work(f *tensor.Func) float64 {
	const perValue = 20 // operations that take as long as reading and converting a stored value
	sum := perValue * float64(tensor.NumElements(f.In[0].Shape))
	for _, n := range f.Body.Nodes {
		switch n.Op {
		case tensor.OpDynamicSlice, tensor.OpTake, tensor.OpSlice: // they read only what they return
			sum += float64(tensor.NumElements(n.Shape))
		default:
			sum += cost.Of(n)
		}
		for _, body := range n.Regions {
			sum += float64(cost.OfTurn(body) * float64(max(1, n.Attr.Length)))
		}
	}
	return sum
}

// estimate computes the estimates for some elements, which are in increasing order.
func (p *passes) estimate(ctx context.Context, elements []int, relativeESS float64) (loo, waic diag.Predictive, err error) {
	var loos, waics []diag.Predictive
	for rest := elements; len(rest) > 0; {
		first, err := p.moveTo(rest[0])
		if err != nil {
			return loo, waic, err
		}
		n, _ := slices.BinarySearch(rest, first+p.size)
		n = min(n, p.held)
		l, w, err := p.pass(ctx, rest[:n], first, relativeESS, float64(n)/float64(len(elements)))
		if err != nil {
			return loo, waic, err
		}
		loos, waics, rest = append(loos, l...), append(waics, w...), rest[n:]
	}
	return diag.Join(loos...), diag.Join(waics...), nil
}

// moveTo moves the window to the row of an element, or as near as it fits, and returns the window's first element.
func (p *passes) moveTo(element int) (first int, err error) {
	if p.whole {
		return 0, nil
	}
	width := p.size / p.density.Out[0].Shape[0]
	row := min(element, p.total-p.size) / width
	for _, t := range p.threads {
		err = errors.Join(err, t.Evaluator.Put(len(p.density.In)-1, binary.LittleEndian.AppendUint32(nil, uint32(row))))
	}
	return row * width, err
}

// pass evaluates the window that begins with the element first in every draw, and returns the estimates for elements,
// in batches of batchSize. share is their fraction of all the work.
func (p *passes) pass(ctx context.Context, elements []int, first int, relativeESS, share float64) (loo, waic []diag.Predictive, err error) {
	rows := make([][]float64, p.chains*p.draws)
	p.buffer = slices.Grow(p.buffer[:0], len(rows)*len(elements))[:len(rows)*len(elements)]
	dtype := p.density.Out[0].DType
	err = p.each(ctx, p.taskDraws(), share*evaluationShare, func(c, draw int, densities perdraw.Lane) error {
		at, raw := c*p.draws+draw, densities.Raw(0)
		row := p.buffer[at*len(elements) : (at+1)*len(elements)]
		for k, i := range elements {
			row[k] = dtype.Float(raw[(i-first)*dtype.Size():])
		}
		rows[at] = row
		return nil
	})
	if err != nil {
		return nil, nil, err
	}
	n := (len(elements) + batchSize - 1) / batchSize
	loo, waic = make([]diag.Predictive, n), make([]diag.Predictive, n)
	err = concurrent.For(runtime.GOMAXPROCS(0), n, func(_, i int) error {
		if err := ctx.Err(); err != nil {
			return context.Cause(ctx)
		}
		some := make([][]float64, len(rows))
		for r, row := range rows {
			some[r] = row[i*batchSize : min((i+1)*batchSize, len(elements))]
		}
		loo[i], waic[i] = diag.LOOAndWAIC([][][]float64{some}, relativeESS)
		chain.AddProgress(ctx, share*(1-evaluationShare)/float64(n))
		return nil
	})
	return loo, waic, err
}
