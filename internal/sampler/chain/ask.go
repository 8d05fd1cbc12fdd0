package chain

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/sampler/mapreduce"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// ShardRows is the most rows that are summed at a time.
const ShardRows = shards.Size

// NewPass returns what sums over the rows that a bundle's log density lacks. They stand in a table, or in columns where that is nil. So
// many threads share them; 0 is one a core.
func NewPass(eng engine.Engine, s *bundle.Surrogate, columns []dataset.Column, table shards.Table, threads int) (*mapreduce.Holder, error) {
	named := func(names []string) (out []dataset.Column, err error) {
		for _, name := range names {
			i := slices.IndexFunc(columns, func(c dataset.Column) bool { return c.Name == name })
			if i < 0 {
				return nil, fmt.Errorf("the rows take a column %q, and there is none", name)
			}
			out = append(out, columns[i])
		}
		return out, nil
	}
	shared, err := named(s.Shared)
	if err != nil {
		return nil, err
	}
	program := &mapreduce.Program{Density: s.Sum, Shared: shared, Columns: s.Columns}
	if s.Whole != nil {
		program.Often = mapreduce.Gradient
	}
	if table != nil {
		program.Columns = nil
		for _, c := range table.Columns() {
			program.Columns = append(program.Columns, c.Name)
		}
		return mapreduce.Local(eng, program, table, threads)
	}
	rows, err := named(s.Columns)
	if err != nil {
		return nil, err
	}
	if table, err = shards.Of(rows); err != nil {
		return nil, err
	}
	return mapreduce.Local(eng, program, table, threads)
}

// questions are where a program has kernels.Question, in each of its lanes.
type questions struct {
	open   int // result; -1: all lanes ask
	values int // result
	answer int // parameter: what the rows add; -1: there is none
	slope  int // parameter: the gradient of that; -1: nobody wants it
}

// asksAlways reports whether each evaluation of the density is a question: rows are outside of the programs.
func (l *layout) asksAlways() bool { return l.open >= 0 && l.answer < 0 }

// inRun returns the questions of the run program.
func (l *layout) inRun() questions {
	q := questions{l.open, l.values, -1, -1}
	if l.answer >= 0 {
		q.answer = kernels.ControlInputs + l.answer
	} else if l.asksAlways() {
		q.answer = kernels.ControlInputs + len(l.params)
		q.slope = q.answer + 1
	}
	return q
}

// answering is memory for what a program asks.
type answering struct {
	p                           *Program
	at                          questions
	lanes                       int
	open, values, answer, slope []byte
	positions                   [][]float64
	asking                      []int // lanes
}

func (a *answering) init(p *Program, lanes int, at questions) {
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

// reply answers the questions of the run program that are open in a session.
func (a *answering) reply(s engine.Session) error {
	l := a.p.layout
	if l.open < 0 {
		return nil
	}
	asked, err := a.ask(s)
	if err != nil || !asked {
		return err
	}
	clear(a.open)
	return s.Put(kernels.ControlInputs+l.open, a.open)
}

// ask answers the questions that are open in a session, if there are any: all lanes share one pass over the rows.
func (a *answering) ask(s engine.Session) (bool, error) {
	for i := range a.open {
		a.open[i] = 1
	}
	if a.at.open >= 0 {
		if err := s.Get(a.at.open, a.open); err != nil {
			return false, err
		}
	}
	a.asking, a.positions = a.asking[:0], a.positions[:0]
	for lane, open := range a.open {
		if open != 0 {
			a.asking = append(a.asking, lane)
		}
	}
	if len(a.asking) == 0 {
		return false, nil
	}
	if err := s.Get(a.at.values, a.values); err != nil {
		return false, err
	}
	l := a.p.layout
	if l.answer >= 0 { // the others keep theirs
		if err := s.Get(l.answer, a.answer); err != nil {
			return false, err
		}
	}
	dtype, one := l.params[l.values].DType, make([]byte, l.size(l.values))
	for _, lane := range a.asking {
		collect(one, a.values, lane, a.lanes, dtype.Size())
		a.positions = append(a.positions, engine.ArrayOf(dtype, l.params[l.values].Shape, one).Float64s())
	}
	if a.p.replicas != nil {
		return true, a.moveReplicas(s)
	}
	order := mapreduce.Value
	if a.at.slope >= 0 {
		order = mapreduce.Gradient
	}
	sums, err := a.p.pass.Sums(context.Background(), order, a.positions)
	if err != nil {
		return false, err
	}
	return true, a.put(s, sums)
}

// put gives a session the answers of the lanes that ask.
func (a *answering) put(s engine.Session, sums []mapreduce.Sum) error {
	l := a.p.layout
	values := l.params[l.values]
	size := values.DType.Size()
	for i, lane := range a.asking {
		copy(a.answer[lane*size:], floatBytes(values.DType, sums[i].Value))
		if a.at.slope >= 0 {
			spread(a.slope, engine.Bytes(tensor.ArrayOf(values.DType, values.Shape, sums[i].Gradient)), lane, a.lanes, size)
		}
	}
	if a.at.slope < 0 {
		return s.Put(a.at.answer, a.answer)
	}
	return errors.Join(s.Put(a.at.answer, a.answer), s.Put(a.at.slope, a.slope))
}
