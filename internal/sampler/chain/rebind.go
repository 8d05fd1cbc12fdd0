package chain

import (
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// WithData returns the program for other data and a bundle with the same Code, without recompiling. The result must be
// closed before p. It panics if p has external rows or concurrent replicas.
func (p *Program) WithData(b *bundle.Bundle, columns []dataset.Column) *Program {
	q := p.with(compiled.Data(columns))
	q.bundle = b
	return q
}

// WithDataAndSeed is like WithData, and also changes the seed.
func (p *Program) WithDataAndSeed(b *bundle.Bundle, columns []dataset.Column, seed uint64) *Program {
	q := p.WithData(b, columns)
	q.cfg.Seed = seed
	return q
}

// WithSeed is like WithData, but changes only the seed.
func (p *Program) WithSeed(seed uint64) *Program {
	q := p.with(p.columns)
	q.cfg.Seed = seed
	return q
}

func (p *Program) with(columns [][]byte) *Program {
	if p.pass != nil || p.replicas != nil {
		panic("chain: cannot rebind a program with external rows or concurrent replicas")
	}
	q := &Program{
		cfg: p.cfg, bundle: p.bundle, engine: p.engine, sites: p.sites, statistics: p.statistics, windows: p.windows,
		layout: p.layout, starters: map[*tensor.Func]*starter{}, first: p.first, capacity: p.capacity, chunk: p.chunk, columns: columns,
	}
	q.refresher.trace, q.run, q.transform = p.refresher.trace, p.run.WithData(columns), p.transform.WithData(columns)
	q.tuner = newTuner(q, nil, p.tuner.exe.WithData(columns))
	for init, s := range p.starters {
		q.starters[init] = newStarter(s.program, q, len(s.given), s.exe.WithData(columns))
	}
	return q
}
