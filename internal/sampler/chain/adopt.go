package chain

import (
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// refresher recomputes the density values cached in chain states. It is traced and compiled on first use.
type refresher struct {
	trace func() (*tensor.Func, error) // traces kernels.Spec.Refresh

	mu  sync.Mutex // guards the field below
	exe *compiled.Func
}

// Adopt prepares chains for resuming from checkpoints of another drey version, whose compiled model may differ. The
// chains keep their positions, adaptation and counters, and the cached densities are recomputed. A transition in
// progress restarts from its current proposal, which is a valid transition of a smaller tree. On a bit-reproducible
// engine, a chain between transitions whose program has not changed continues with identical draws.
func (p *Program) Adopt(chains []*Chain) (err error) {
	exe, err := p.refresher.compile(p)
	if err != nil {
		return err
	}
	s, err := exe.NewSession()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	l := p.layout
	var answers responder
	answers.init(p, 1, requestLayout{open: -1, values: slices.Index(l.kernel, l.values), answer: len(l.kernel), slope: len(l.kernel) + 1, left: -1})
	for _, c := range chains {
		if !c.started {
			continue
		}
		if err := c.adopt(s, &answers); err != nil {
			return err
		}
	}
	return nil
}

func (r *refresher) compile(p *Program) (*compiled.Func, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.exe != nil {
		return r.exe, nil
	}
	traced, err := r.trace()
	if err != nil {
		return nil, err
	}
	r.exe, err = compiled.Compile(p.engine, traced, p.columns, engine.Options{Seldom: true}, nil)
	return r.exe, err
}

// close frees the program if it was compiled.
func (r *refresher) close() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.exe.Close()
}

// adopt runs the refresher's program on a chain's state.
func (c *Chain) adopt(s engine.Session, answers *responder) error {
	l := c.p.layout
	for k, i := range l.kernel {
		if c.part(i) == nil {
			continue
		}
		if err := s.Put(k, c.part(i)); err != nil {
			return err
		}
	}
	if err := s.Run(); err != nil {
		return err
	}
	if l.externalRows() {
		if _, err := answers.serve(s); err != nil {
			return err
		}
		if err := s.Run(); err != nil {
			return err
		}
	}
	clear(c.part(l.running))
	c.resize()
	for k, i := range l.kernel {
		if c.part(i) == nil {
			continue
		}
		if err := s.Get(k, c.part(i)); err != nil {
			return err
		}
	}
	c.home = nil
	for _, i := range []int{l.logDensity, l.gradient} {
		if slices.IndexFunc(c.p.floats(c, i), numeric.NotFinite) >= 0 {
			return fmt.Errorf("chain %d: the model's density or its gradient is no longer finite where an earlier version of drey stopped it: start the run again", c.index)
		}
	}
	return nil
}
