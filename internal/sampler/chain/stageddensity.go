package chain

// This file evaluates a density with external rows outside the chains' programs, for all lanes of a pack at once. The
// transport map is then compiled once, not into each of those programs, and no chain's state holds its intermediate results.

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// stagesDensity reports whether chains with this configuration evaluate a bundle's density by a stagedDensity.
func (c Config) stagesDensity(b *bundle.Bundle) bool {
	hasRows := b.Surrogate != nil && b.Surrogate.Whole != nil && !b.HasBlackBox()
	return hasRows && c.Kernel.Traits().FitsMap && c.Gibbs == "" && c.StepPrecision != ""
}

// stagedDensity is a density in three stages: the programs of traceStages, and a pass between them. It is safe for
// concurrent use.
type stagedDensity struct {
	before, after *compiled.Func
	results       []tensor.Param // of before, for one lane
	position      tensor.Param
	lanes         int
	pass          pass.Pass

	mu   sync.Mutex // guards the field below
	idle []*stageSessions
}

// stageSessions is the memory of one evaluation.
type stageSessions struct {
	before, after engine.Session
	results       [][]byte // of before, for engines that don't show them in place
	rows          rowExchange
	logDensity    []byte
	gradient      []byte
}

// A need says what an evaluation sums over the rows.
type need int

const (
	exactGradient need = iota // and the value
	forceOnly                 // the log density then lacks the rows
	forceAndValue
)

// needAt returns the need at a trajectory's end, or else at a step before it.
func (c Config) needAt(end bool) need {
	switch {
	case c.StepPrecision != settings.StepsF32:
		return exactGradient
	case end:
		return forceAndValue
	}
	return forceOnly
}

// compileStages compiles the stagedDensity of the program's bundle.
func (p *Program) compileStages() (*stagedDensity, error) {
	before, after, err := traceStages(p.bundle)
	if err != nil {
		return nil, err
	}
	d := &stagedDensity{results: before.Out, position: before.In[stagePosition], lanes: p.lanes(), pass: p.pass}
	all := func(int) bool { return true }
	compile := p.compileFunc
	if p.resident != nil { // only the chains' starts are evaluated here
		compile = p.compileOnHost
	}
	err = concurrently([]func() error{
		func() (err error) {
			d.after, err = compile(after, all, engine.Options{})
			return err
		},
		func() (err error) {
			d.before, err = compile(before, all, engine.Options{})
			return err
		},
	})
	if err != nil {
		return nil, errors.Join(err, d.close())
	}
	return d, nil
}

// sessionBytes returns the memory of an evaluation's sessions; 0 if d is nil.
func (d *stagedDensity) sessionBytes() int64 {
	if d == nil {
		return 0
	}
	return d.before.SessionBytes() + d.after.SessionBytes()
}

// close frees the programs. d may be nil.
func (d *stagedDensity) close() (err error) {
	if d == nil {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, s := range d.idle {
		err = errors.Join(err, s.close())
	}
	d.idle = nil
	return errors.Join(err, d.before.Close(), d.after.Close())
}

func (s *stageSessions) close() error { return errors.Join(s.before.Close(), s.after.Close()) }

// take returns idle sessions, or new ones.
func (d *stagedDensity) take() (_ *stageSessions, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if n := len(d.idle); n > 0 {
		s := d.idle[n-1]
		d.idle = d.idle[:n-1]
		return s, nil
	}
	s := &stageSessions{
		logDensity: make([]byte, d.lanes*d.position.DType.Size()),
		gradient:   make([]byte, d.lanes*engine.SizeOf(d.position)),
	}
	s.rows.init(d.results[0], d.lanes)
	for _, p := range d.results {
		s.results = append(s.results, make([]byte, d.lanes*engine.SizeOf(p)))
	}
	if s.before, err = d.before.NewSession(); err != nil {
		return nil, err
	}
	if s.after, err = d.after.NewSession(); err != nil {
		return nil, errors.Join(err, s.before.Close())
	}
	return s, nil
}

// at evaluates the listed lanes of positions, f[D, lanes], and calls use with the log densities, f[lanes], and their
// gradients, f[D, lanes]. Those are meaningless in other lanes, and use must not retain them.
func (d *stagedDensity) at(ctx context.Context, positions []byte, lanes []int, n need, use func(logDensity, gradient []byte) error) error {
	s, err := d.take()
	if err != nil {
		return err
	}
	if err := s.evaluate(ctx, d.pass, positions, lanes, n); err != nil {
		return errors.Join(err, s.close())
	}
	defer func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.idle = append(d.idle, s)
	}()
	logDensity, err := engine.Look(s.after, 0, s.logDensity)
	if err != nil {
		return err
	}
	gradient, err := engine.Look(s.after, 1, s.gradient)
	if err != nil {
		return err
	}
	return use(logDensity, gradient)
}

func (s *stageSessions) evaluate(ctx context.Context, rows pass.Pass, positions []byte, lanes []int, n need) error {
	if err := errors.Join(s.before.Put(stagePosition, positions), s.after.Put(stagePosition, positions)); err != nil {
		return err
	}
	if err := s.before.Run(); err != nil {
		return err
	}
	for i, buffer := range s.results[1:] {
		saved, err := engine.Look(s.before, 1+i, buffer)
		if err != nil {
			return err
		}
		if err := s.after.Put(stageSaved+i, saved); err != nil {
			return err
		}
	}
	values, err := engine.Look(s.before, 0, s.results[0])
	if err != nil {
		return err
	}
	sums, err := n.sums(ctx, rows, s.rows.read(values, lanes))
	if err != nil {
		return err
	}
	s.rows.write(sums, lanes)
	if err := errors.Join(s.after.Put(stageSum, s.rows.sum), s.after.Put(stageSlope, s.rows.slope)); err != nil {
		return err
	}
	return s.after.Run()
}

// sums makes the passes.
func (n need) sums(ctx context.Context, rows pass.Pass, values [][]float64) ([]pass.Sum, error) {
	if n == exactGradient {
		return rows.Sums(ctx, pass.Gradient, values)
	}
	sums, err := rows.Sums(ctx, pass.Force, values)
	if err != nil || n == forceOnly {
		return sums, err
	}
	exact, err := rows.Sums(ctx, pass.Value, values)
	for i, sum := range exact {
		sums[i].Value = sum.Value
	}
	return sums, err
}

// serveStaged answers the requests of a session, which hold positions.
func (a *responder) serveStaged(s engine.Session, positions []byte) error {
	d := a.p.staged
	n, err := a.holdBackEnds(s)
	if err != nil {
		return err
	}
	if a.lanes == d.lanes {
		return d.at(context.Background(), positions, a.requesting, n, func(logDensity, gradient []byte) error {
			return errors.Join(s.Put(a.at.answer, logDensity), s.Put(a.at.slope, gradient))
		})
	}
	// The session of Adopt has a single chain.
	size := d.position.DType.Size()
	all := make([]byte, d.lanes*len(positions))
	for lane := range d.lanes {
		scatterLane(all, positions, lane, d.lanes, size)
	}
	return d.at(context.Background(), all, a.requesting, n, func(logDensity, gradient []byte) error {
		own := make([]byte, len(positions))
		gatherLane(own, gradient, 0, d.lanes, size)
		return errors.Join(s.Put(a.at.answer, logDensity[:size]), s.Put(a.at.slope, own))
	})
}

// holdBackEnds returns what the requests need. Chains fall out of step when one retries a trajectory. Those at the end of
// theirs then keep their requests open until the others arrive, so that one pass in 64 bits still serves all.
func (a *responder) holdBackEnds(s engine.Session) (need, error) {
	cfg := &a.p.cfg
	if a.at.left < 0 || cfg.StepPrecision != settings.StepsF32 {
		return cfg.needAt(true), nil
	}
	if err := s.Get(a.at.left, a.left); err != nil {
		return 0, err
	}
	isAtEnd := func(lane int) bool { return integer(tensor.I32, a.left[4*lane:]) <= 1 }
	allAtEnd := !slices.ContainsFunc(a.requesting, func(lane int) bool { return !isAtEnd(lane) })
	if !allAtEnd {
		a.requesting = slices.DeleteFunc(a.requesting, isAtEnd)
	}
	return cfg.needAt(allAtEnd), nil
}
