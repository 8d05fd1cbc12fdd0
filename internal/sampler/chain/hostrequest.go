package chain

import (
	"context"
	"errors"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// requestLayout locates a kernels.HostRequest among a program's parameters and results.
type requestLayout struct {
	open   int // result; -1 if all lanes always request
	values int // result
	answer int // parameter: the sum over the rows; -1 if there is none
	slope  int // parameter: its gradient; -1 if it is not needed
	left   int // result: the steps that remain of a trajectory; -1 if every request needs the exact density
}

// externalRows reports whether the rows are outside the programs, so that every evaluation of the density needs a
// request.
func (l *layout) externalRows() bool { return l.open >= 0 && l.answer < 0 }

// runRequests returns the request layout of the run program.
func (l *layout) runRequests() requestLayout {
	q := requestLayout{open: l.open, values: l.values, answer: -1, slope: -1, left: l.left}
	if l.answer >= 0 {
		q.answer = kernels.ControlInputs + l.answer
	} else if l.externalRows() {
		q.answer = kernels.ControlInputs + len(l.params)
		q.slope = q.answer + 1
	}
	return q
}

// responder serves a program's host requests, and holds the buffers for them.
type responder struct {
	p                          *Program
	at                         requestLayout
	lanes                      int
	open, values, answer, left []byte
	rows                       rowExchange // unused with a stagedDensity
	requesting                 []int       // lanes with an open request
}

func (a *responder) init(p *Program, lanes int, at requestLayout) {
	l := p.layout
	if a.p, a.at, a.lanes = p, at, lanes; l.open < 0 {
		return
	}
	a.open = make([]byte, lanes)
	a.values = make([]byte, lanes*l.size(l.values))
	a.left = make([]byte, lanes*tensor.I32.Size())
	if l.answer >= 0 {
		a.answer = make([]byte, lanes*l.size(l.answer))
	}
	if l.left < 0 {
		a.rows.init(l.params[l.values], lanes)
	}
}

// reply serves the run program's open requests and marks them as answered.
func (a *responder) reply(s engine.Session) error {
	l := a.p.layout
	if l.open < 0 {
		return nil
	}
	asked, err := a.serve(s)
	if err != nil || !asked {
		return err
	}
	for _, lane := range a.requesting {
		a.open[lane] = 0
	}
	return s.Put(kernels.ControlInputs+l.open, a.open)
}

// serve answers a session's open requests and reports whether there were any. All lanes share one pass over the rows.
func (a *responder) serve(s engine.Session) (bool, error) {
	for i := range a.open {
		a.open[i] = 1
	}
	if a.at.open >= 0 {
		if err := s.Get(a.at.open, a.open); err != nil {
			return false, err
		}
	}
	a.requesting = a.requesting[:0]
	for lane, open := range a.open {
		if open != 0 {
			a.requesting = append(a.requesting, lane)
		}
	}
	if len(a.requesting) == 0 {
		return false, nil
	}
	values, err := engine.Look(s, a.at.values, a.values)
	if err != nil {
		return false, err
	}
	if a.p.staged != nil {
		return true, a.serveStaged(s, values)
	}
	positions := a.rows.read(values, a.requesting)
	if l := a.p.layout; l.answer >= 0 { // the other lanes keep their responses
		if err := s.Get(l.answer, a.answer); err != nil {
			return false, err
		}
	}
	if a.p.replicas != nil {
		return true, a.moveReplicas(s, positions)
	}
	return true, a.sumRows(s, positions)
}

// sumRows makes the pass for the requesting lanes, and writes their responses to a session.
func (a *responder) sumRows(s engine.Session, positions [][]float64) error {
	order := pass.Value
	if a.at.slope >= 0 {
		order = pass.Gradient
	}
	sums, err := a.p.pass.Sums(context.Background(), order, positions)
	if err != nil {
		return err
	}
	copy(a.rows.sum, a.answer)
	a.rows.write(sums, a.requesting)
	if a.at.slope < 0 {
		return s.Put(a.at.answer, a.rows.sum)
	}
	return errors.Join(s.Put(a.at.answer, a.rows.sum), s.Put(a.at.slope, a.rows.slope))
}
