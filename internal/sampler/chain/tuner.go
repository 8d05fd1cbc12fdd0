package chain

import (
	"encoding/binary"
	"errors"
	"sync"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// tuner adapts chains between warmup windows. They share its single session, which holds the data.
type tuner struct {
	p   *Program
	exe *compiled.Func // nil if nothing happens between windows

	mu      sync.Mutex // guards the fields below
	session engine.Session
	word    [8]byte
	lanes   interleaver
	search  *searcher // nil if one run completes the search
}

func newTuner(p *Program, f *tensor.Func, exe *compiled.Func) *tuner {
	t := &tuner{p: p, exe: exe, lanes: interleaver{width: p.lanes()}}
	if p.layout.externalRows() && len(f.Out) > len(p.layout.adapt) { // not every warmup searches for a step size
		t.search = newSearcher(p, f)
	}
	return t
}

// Parameters of the tune program.
const (
	tuneSeed = iota
	tuneIndex
	tuneDraw
	tuneEvent
	tuneChain // without external rows
)

// chain returns the index of the first parameter that belongs to the chain.
func (t *tuner) chain() int {
	if t.search != nil {
		return tuneChain + t.search.params
	}
	return tuneChain
}

// tune updates the adaptation state of chains, at most one batch, whose state is saved in their parts.
func (t *tuner) tune(chains []*Chain, occasion int32) (err error) {
	if t.exe == nil {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.p.layout.dimension >= hugeDimension {
		defer func() { err = errors.Join(err, t.closeSession()) }()
	}
	if t.session == nil {
		if t.session, err = t.exe.NewSession(); err != nil {
			return err
		}
	}
	if err := t.put(chains, occasion); err != nil {
		return err
	}
	if err := t.session.Run(); err != nil {
		return err
	}
	if t.search != nil {
		if err := t.search.finish(t.session); err != nil {
			return err
		}
	}
	l := t.p.layout
	for k, i := range l.adapt {
		part := l.part(i)
		if err := t.lanes.getPart(t.session, k, l.dtype(part), chains, part); err != nil {
			return err
		}
	}
	return nil
}

func (t *tuner) put(chains []*Chain, occasion int32) error {
	l, s := t.p.layout, t.session
	binary.LittleEndian.PutUint64(t.word[:], t.p.cfg.Seed)
	err := s.Put(tuneSeed, t.word[:])
	binary.LittleEndian.PutUint32(t.word[:4], uint32(occasion))
	err = errors.Join(err, s.Put(tuneEvent, t.word[:4]), t.lanes.putIndices(s, tuneIndex, chains))
	draw := l.part(l.draw)
	err = errors.Join(err, t.lanes.putPart(s, tuneDraw, l.dtype(draw), chains, draw))
	if t.search != nil {
		err = errors.Join(err, t.search.begin(s))
	}
	for k := range len(l.kernel) + len(l.adapt) { // the parts that the program takes
		err = errors.Join(err, t.lanes.putPart(s, t.chain()+k, l.dtype(k), chains, k))
	}
	return err
}

// free closes the session, whose data can be large. The next event opens a new one.
func (t *tuner) free() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.closeSession()
}

// closeSession is free for a caller that holds mu.
func (t *tuner) closeSession() error {
	if t.session == nil {
		return nil
	}
	err := t.session.Close()
	t.session = nil
	return err
}

func (t *tuner) close() error { return errors.Join(t.free(), t.exe.Close()) }
