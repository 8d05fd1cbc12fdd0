package loo

import (
	"errors"
	"sync"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// evaluatorPool keeps compiled programs for reuse, since compiling a prior takes longer than sampling a small data set.
// It is safe for concurrent use. A nil pool compiles every time.
type evaluatorPool struct {
	mu   sync.Mutex                       // guards the fields below
	idle map[string][]*compiled.Evaluator // by the digest of their program
	size int
}

// get returns an evaluator of f for the caller's exclusive use. Its inputs may hold the values of an earlier use.
func (p *evaluatorPool) get(eng engine.Engine, f *tensor.Func, digest string) (*compiled.Evaluator, error) {
	if p != nil {
		if e := p.take(digestOf(f, digest)); e != nil {
			return e, nil
		}
	}
	return compiled.NewEvaluator(eng, f)
}

// digestOf returns the digest of f, which it computes unless it is known.
func digestOf(f *tensor.Func, known string) string {
	if known != "" {
		return known
	}
	return f.Digest()
}

func (p *evaluatorPool) take(digest string) *compiled.Evaluator {
	p.mu.Lock()
	defer p.mu.Unlock()
	idle := p.idle[digest]
	if len(idle) == 0 {
		return nil
	}
	p.idle[digest], p.size = idle[1:], p.size-1
	return idle[0]
}

// put returns an evaluator of f to the pool, or closes it if the pool is full.
func (p *evaluatorPool) put(f *tensor.Func, digest string, e *compiled.Evaluator) error {
	if p == nil {
		return e.Close()
	}
	digest = digestOf(f, digest)
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.size >= prepared.MaxCached {
		return e.Close()
	}
	if p.idle == nil {
		p.idle = map[string][]*compiled.Evaluator{}
	}
	p.idle[digest], p.size = append(p.idle[digest], e), p.size+1
	return nil
}

func (p *evaluatorPool) close() (err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, idle := range p.idle {
		for _, e := range idle {
			err = errors.Join(err, e.Close())
		}
	}
	p.idle, p.size = nil, 0
	return err
}
