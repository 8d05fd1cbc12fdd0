package chain

import (
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// On returns the program for a bundle with the same Code and for its data, without compiling. It is to be closed before p is. It panics if p has rows or
// replicas outside of its chains.
func (p *Program) On(b *bundle.Bundle, columns []dataset.Column) *Program {
	var data [][]byte
	for _, c := range columns {
		data = append(data, c.Bytes)
	}
	q := p.with(data)
	q.bundle = b
	return q
}

// Seeded returns the program for chains with another seed. Otherwise as On.
func (p *Program) Seeded(seed uint64) *Program {
	q := p.with(p.columns)
	q.cfg.Seed = seed
	return q
}

func (p *Program) with(columns [][]byte) *Program {
	if p.pass != nil || p.replicas != nil {
		panic("chain: a program with rows or replicas outside of it has no other data")
	}
	q := &Program{
		cfg: p.cfg, bundle: p.bundle, engine: p.engine, sites: p.sites, statistics: p.statistics, windows: p.windows,
		layout: p.layout, starters: map[*tensor.Func]*starter{}, first: p.first, capacity: p.capacity, columns: columns,
	}
	q.refresher.trace, q.run, q.transform = p.refresher.trace, p.run.WithData(columns), p.transform.WithData(columns)
	q.tuner = newTuner(q, nil, p.tuner.exe.WithData(columns))
	for init, s := range p.starters {
		q.starters[init] = newStarter(s.program, q, len(s.given), s.exe.WithData(columns))
	}
	return q
}
