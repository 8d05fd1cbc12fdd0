package predict

// This file runs a predictive program for the draws of all chains, on the host's cores or on the run's device.

import (
	"context"
	"errors"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/perdraw"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Draws are handed over in batches of at most this many, and of about this size.
const (
	maxBatchDraws = 256
	maxBatchBytes = 4 << 20
)

// threads has the compiled programs of each thread.
type threads struct {
	draw []*perdraw.Batch
	// unconstrain is nil if the others take the latent sites as they are, or none.
	unconstrain []*perdraw.Batch
}

func (t *threads) close() error {
	return errors.Join(perdraw.Close(t.draw), perdraw.Close(t.unconstrain))
}

// open compiles the programs, and sets the engine. The caller closes the result.
func (p *predictor) open() (_ *threads, err error) {
	if !perdraw.MayHaveDevice(p.sampledOn) {
		return p.openOnHost()
	}
	f, err := p.fromLatent()
	if err != nil {
		return nil, err
	}
	work := perdraw.Work{
		Program: f, Varying: len(f.In) - len(p.columns), Columns: p.columns,
		Chains: p.from.Chains, Draws: p.from.Draws, Passes: 1,
	}
	eng, batches := perdraw.OnDevice(p.sampledOn, work)
	if batches == nil {
		t, err := p.openOnHost()
		if err == nil {
			return t, nil
		}
		if eng, batches = perdraw.OnXLA(p.sampledOn, work); batches == nil {
			return nil, err
		}
	}
	p.engine = eng
	return &threads{draw: batches}, nil
}

func (p *predictor) openOnHost() (_ *threads, err error) {
	t := &threads{}
	if t.draw, err = p.onHost(p.program, p.from.Chains); err != nil || !p.takesPosition() {
		return t, err
	}
	if t.unconstrain, err = p.onHost(p.bundle.Unconstrain, len(t.draw)); err != nil {
		return nil, errors.Join(err, t.close())
	}
	return t, nil
}

// takesPosition reports whether the program takes an unconstrained position, as it does for the run's own rows.
func (p *predictor) takesPosition() bool { return p.posterior != nil && p.bundle.Unconstrain != nil }

// fromLatent returns the program with the latent sites as its first parameters. A device then needs one compilation, and
// the position doesn't cross to the host and back.
func (p *predictor) fromLatent() (*tensor.Func, error) {
	if !p.takesPosition() {
		return p.program, nil
	}
	sites := len(p.posterior)
	in := slices.Concat(p.bundle.Unconstrain.In[:sites], p.program.In[1:])
	return tensor.Trace(p.program.Name, p.program.Float, in, func(args []tensor.Value) []tensor.Value {
		columns := args[len(args)-len(p.columns):]
		position := p.bundle.Unconstrain.ApplyWith(nil, slices.Concat(args[:sites], columns)...)[:1]
		return p.program.ApplyWith(nil, slices.Concat(position, args[sites:])...)
	})
}

// onHost compiles a program once, for at most the given number of threads.
func (p *predictor) onHost(f *tensor.Func, most int) ([]*perdraw.Batch, error) {
	e, err := compiled.NewEvaluator(p.engine, f, p.columns...)
	if err != nil {
		return nil, err
	}
	first := perdraw.Single(e, f.In[:len(f.In)-len(p.columns)])
	batches := []*perdraw.Batch{first}
	for range min(most, first.Threads()) - 1 {
		next, err := first.Fork()
		if err != nil {
			return nil, errors.Join(err, perdraw.Close(batches))
		}
		batches = append(batches, next)
	}
	return batches, nil
}

// run makes the draws of all chains in parallel. Each chain appends to a sink from to.
func (p *predictor) run(ctx context.Context, all *threads, to func() chain.Sink) error {
	workers := len(all.draw)
	if all.unconstrain != nil {
		workers = min(workers, len(all.unconstrain))
	}
	return concurrent.For(workers, p.from.Chains, func(worker, c int) error {
		t := p.newChain(c, all.draw[worker], to())
		if all.unconstrain != nil {
			t.unconstrain = all.unconstrain[worker]
		}
		return t.run(ctx)
	})
}

// predictChain makes the draws of a chain.
type predictChain struct {
	p           *predictor
	draw        *perdraw.Batch
	unconstrain *perdraw.Batch // may be nil; otherwise both have one lane
	values      [][]float64    // of the latent sites
	sink        chain.Sink
	batch       chain.Batch
	capacity    int // of the batch, in draws
}

func (p *predictor) newChain(c int, draw *perdraw.Batch, sink chain.Sink) *predictChain {
	t := &predictChain{p: p, draw: draw, sink: sink, batch: chain.Batch{Chain: c}}
	for _, a := range p.posterior {
		site := a.Site()
		t.values = append(t.values, make([]float64, site.Size()))
	}
	t.capacity = min(max(maxBatchBytes/(1+p.drawBytes()), 1), maxBatchDraws)
	for i := range p.sites {
		t.batch.Values = append(t.batch.Values, make([]byte, 0, t.capacity*p.sites[i].Size()*p.sites[i].DType.Size()))
	}
	return t
}

func (t *predictChain) run(ctx context.Context) error {
	draws := t.p.from.Draws
	for first := 0; first < draws; first += t.draw.Width {
		if err := ctx.Err(); err != nil {
			return context.Cause(ctx)
		}
		n := min(t.draw.Width, draws-first)
		for lane := range n {
			if err := t.put(t.draw.Lane(lane), first+lane); err != nil {
				return err
			}
		}
		if err := t.draw.Run(n); err != nil {
			return err
		}
		for lane := range n {
			if err := t.keep(ctx, t.draw.Lane(lane), first+lane == draws-1); err != nil {
				return err
			}
		}
	}
	return nil
}

// put gives a lane the arguments of draw d.
func (t *predictChain) put(lane perdraw.Lane, d int) error {
	p, c := t.p, t.batch.Chain
	sites, key := lane, len(p.posterior) // key is the index of the seed among the program's parameters
	if t.unconstrain != nil {
		sites, key = t.unconstrain.Lane(0), 1
	}
	for i, a := range p.posterior {
		if err := a.Draw(t.values[i], c, d*p.stride); err != nil {
			return err
		}
		sites.PutFloats(i, t.values[i])
	}
	if t.unconstrain != nil {
		if err := t.unconstrain.Run(1); err != nil {
			return err
		}
		lane.Put(0, sites.Raw(0))
	}
	lane.PutKey(key, p.seed, c, p.first+d*p.step)
	return nil
}

// keep checks a lane's draw and adds it to the batch, which it hands over if it is full or the chain ends.
func (t *predictChain) keep(ctx context.Context, lane perdraw.Lane, isLast bool) error {
	if err := t.p.inspect(lane); err != nil {
		return err
	}
	b := &t.batch
	for i := range b.Values {
		b.Values[i] = append(b.Values[i], lane.Raw(t.p.outputs[i])...)
	}
	if b.Len++; b.Len < t.capacity && !isLast {
		return nil
	}
	chain.AddProgress(ctx, float64(b.Len)/float64(t.p.from.Draws*t.p.from.Chains))
	if err := t.sink.Append(b); err != nil {
		return err
	}
	b.First, b.Len = b.First+int64(b.Len), 0
	for i := range b.Values {
		b.Values[i] = b.Values[i][:0]
	}
	return nil
}
