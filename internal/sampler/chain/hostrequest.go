package chain

import (
	"context"
	"errors"

	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// requestLayout locates a kernels.HostRequest among a program's parameters and results.
type requestLayout struct {
	open   int // result; -1 if all lanes always request
	values int // result
	answer int // parameter: the sum over the rows; -1 if there is none
	slope  int // parameter: its gradient; -1 if it is not needed
}

// externalRows reports whether the rows are outside the programs, so that every evaluation of the density needs a
// request.
func (l *layout) externalRows() bool { return l.open >= 0 && l.answer < 0 }

// runRequests returns the request layout of the run program.
func (l *layout) runRequests() requestLayout {
	q := requestLayout{l.open, l.values, -1, -1}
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
	p                           *Program
	at                          requestLayout
	lanes                       int
	open, values, answer, slope []byte
	positions                   [][]float64
	requesting                  []int // lanes with an open request
}

func (a *responder) init(p *Program, lanes int, at requestLayout) {
	l := p.layout
	if a.p, a.at, a.lanes = p, at, lanes; l.open < 0 {
		return
	}
	size := l.size(l.values)
	a.open, a.values, a.answer = make([]byte, a.lanes), make([]byte, a.lanes*size), make([]byte, a.lanes*l.params[l.values].DType.Size())
	if l.answer >= 0 {
		a.answer = make([]byte, a.lanes*l.size(l.answer))
	}
	if at.slope >= 0 {
		a.slope = make([]byte, a.lanes*size)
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
	clear(a.open)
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
	a.requesting, a.positions = a.requesting[:0], a.positions[:0]
	for lane, open := range a.open {
		if open != 0 {
			a.requesting = append(a.requesting, lane)
		}
	}
	if len(a.requesting) == 0 {
		return false, nil
	}
	if err := s.Get(a.at.values, a.values); err != nil {
		return false, err
	}
	l := a.p.layout
	if l.answer >= 0 { // the other lanes keep their responses
		if err := s.Get(l.answer, a.answer); err != nil {
			return false, err
		}
	}
	dtype, one := l.params[l.values].DType, make([]byte, l.size(l.values))
	for _, lane := range a.requesting {
		gatherLane(one, a.values, lane, a.lanes, dtype.Size())
		a.positions = append(a.positions, engine.ArrayOf(dtype, l.params[l.values].Shape, one).Float64s())
	}
	if a.p.replicas != nil {
		return true, a.moveReplicas(s)
	}
	order := pass.Value
	if a.at.slope >= 0 {
		order = pass.Gradient
	}
	sums, err := a.p.pass.Sums(context.Background(), order, a.positions)
	if err != nil {
		return false, err
	}
	return true, a.put(s, sums)
}

// put writes the responses of the requesting lanes to a session.
func (a *responder) put(s engine.Session, sums []pass.Sum) error {
	l := a.p.layout
	values := l.params[l.values]
	size := values.DType.Size()
	for i, lane := range a.requesting {
		copy(a.answer[lane*size:], floatBytes(values.DType, sums[i].Value))
		if a.at.slope >= 0 {
			scatterLane(a.slope, engine.Bytes(tensor.ArrayOf(values.DType, values.Shape, sums[i].Gradient)), lane, a.lanes, size)
		}
	}
	if a.at.slope < 0 {
		return s.Put(a.at.answer, a.answer)
	}
	return errors.Join(s.Put(a.at.answer, a.answer), s.Put(a.at.slope, a.slope))
}
