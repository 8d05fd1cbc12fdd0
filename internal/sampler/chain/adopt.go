package chain

import (
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/sampler/compiled"
	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// refresher computes anew what chains' states hold of the density. It is traced and compiled for the first chain that needs it.
type refresher struct {
	trace func() (*tensor.Func, error) // of kernels.Spec.Refresh

	mu  sync.Mutex // guards the field below
	exe *compiled.Func
}

// Adopt has chains go on whose states another version of drey has left, in which the model's program was another. They keep their
// places, their adaptation and their counters; what the states hold of the density at those places is computed anew. A transition that
// was under way begins again, from where its trajectory had come: what was built of it was a transition of a smaller tree.
// On an engine that keeps bits a chain between transitions whose program has not changed makes the draws that it would have made.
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
	var answers answering
	answers.init(p, 1, questions{-1, slices.Index(l.kernel, l.values), len(l.kernel), len(l.kernel) + 1})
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

// close frees the program, where it was compiled.
func (r *refresher) close() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.exe.Close()
}

// adopt gives a chain the results of the refresher's program for its state.
func (c *Chain) adopt(s engine.Session, answers *answering) error {
	l := c.p.layout
	for k, i := range l.kernel {
		if err := s.Put(k, c.part(i)); err != nil {
			return err
		}
	}
	if err := s.Run(); err != nil {
		return err
	}
	if l.asksAlways() {
		if _, err := answers.ask(s); err != nil {
			return err
		}
		if err := s.Run(); err != nil {
			return err
		}
	}
	for k, i := range l.kernel {
		if err := s.Get(k, c.part(i)); err != nil {
			return err
		}
	}
	clear(c.part(l.running))
	c.home = nil
	for _, i := range []int{l.logDensity, l.gradient} {
		if firstBad(c.p.floats(c, i)) >= 0 {
			return fmt.Errorf("chain %d: an earlier version of drey has left it where the model's density or its gradient is not finite now: begin the run anew", c.index)
		}
	}
	return nil
}
