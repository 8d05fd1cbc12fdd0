package chain

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/kernels"
)

// fetchLayout says where the parts of kernels.Fetch and kernels.Held lie in layout.params.
type fetchLayout struct {
	open, index, ahead int // open is -1 for a kernel that fetches nothing
	held               int // numbers of the rows in rows
	rows, fresh        []int
}

// fetching is a thread's memory for rows of the data that kernels ask for. While chains move it reads those that they will ask for next.
type fetching struct {
	p           *Program
	table       shards.Picker
	lanes       int
	open        []byte
	index, next []byte   // i32 of all lanes
	fresh       [][]byte // rows of all lanes
	coming      []coming // by lane
}

// coming are rows that are being read.
type coming struct {
	rows []int
	data [][]byte
	done chan error // nil: nothing is
}

func (f *fetching) init(p *Program) {
	l := &p.layout.fetch
	if l.open < 0 {
		return
	}
	size := func(param int) int { return p.lanes() * p.layout.size(param) }
	f.p, f.lanes, f.table = p, p.lanes(), p.cfg.Rows.(shards.Picker) // Compile has seen to it
	f.open, f.index, f.next = make([]byte, size(l.open)), make([]byte, size(l.index)), make([]byte, size(l.ahead))
	f.coming = make([]coming, f.lanes)
	for _, param := range l.fresh {
		f.fresh = append(f.fresh, make([]byte, size(param)))
	}
}

// restore reads the rows that the chains' states go by, a lane each, into a session. A lane without a chain has those of the first one.
func (f *fetching) restore(s engine.Session, chains []*Chain) error {
	if f.p == nil {
		return nil
	}
	l := &f.p.layout.fetch
	held := make([][]byte, len(l.rows))
	for i, param := range l.rows {
		held[i] = make([]byte, f.lanes*f.p.layout.size(param))
	}
	for lane := range f.lanes {
		c := first(chains)
		if lane < len(chains) && chains[lane] != nil {
			c = chains[lane]
		}
		if err := f.read(numbers(c.part(l.held)), l.rows, held, lane); err != nil {
			return err
		}
		if err := f.read(numbers(c.part(l.index)), l.fresh, f.fresh, lane); err != nil {
			return err
		}
	}
	return errors.Join(f.put(s, l.rows, held), f.put(s, l.fresh, f.fresh))
}

// read puts rows into a lane of arrays.
func (f *fetching) read(rows []int, params []int, all [][]byte, lane int) error {
	if len(params) == 0 { // a fit keeps none
		return nil
	}
	data := f.room(params)
	if err := f.table.Pick(context.Background(), rows, data); err != nil {
		return fmt.Errorf("rows of the subsample: %w", err)
	}
	f.place(data, params, all, lane)
	return nil
}

// room returns memory for one lane of arrays.
func (f *fetching) room(params []int) [][]byte {
	out := make([][]byte, len(params))
	for i, param := range params {
		out[i] = make([]byte, f.p.layout.size(param))
	}
	return out
}

func (f *fetching) place(data [][]byte, params []int, all [][]byte, lane int) {
	for i, param := range params {
		spread(all[i], data[i], lane, f.lanes, f.p.layout.params[param].DType.Size())
	}
}

func (f *fetching) put(s engine.Session, params []int, all [][]byte) error {
	for i, param := range params {
		if err := s.Put(kernels.ControlInputs+param, all[i]); err != nil {
			return err
		}
	}
	return nil
}

// reply gives the lanes of a session that ask for rows what they want, and begins to read what they will want then.
func (f *fetching) reply(s engine.Session) error {
	if f.p == nil {
		return nil
	}
	l := &f.p.layout.fetch
	if err := s.Get(l.open, f.open); err != nil {
		return err
	}
	if !slices.ContainsFunc(f.open, func(b byte) bool { return b != 0 }) {
		return nil
	}
	if err := errors.Join(s.Get(l.index, f.index), s.Get(l.ahead, f.next)); err != nil {
		return err
	}
	for lane, open := range f.open {
		if open == 0 {
			continue
		}
		if err := f.answer(lane); err != nil {
			return err
		}
	}
	clear(f.open)
	return errors.Join(f.put(s, l.fresh, f.fresh), s.Put(kernels.ControlInputs+l.open, f.open))
}

// answer puts a lane's rows into fresh: those that have been read meanwhile, if they are the ones.
func (f *fetching) answer(lane int) error {
	l, x := &f.p.layout.fetch, &f.coming[lane]
	one := make([]byte, len(f.index)/f.lanes)
	collect(one, f.index, lane, f.lanes, 4)
	rows := numbers(one)
	err := x.wait()
	if err == nil && slices.Equal(x.rows, rows) {
		f.place(x.data, l.fresh, f.fresh, lane)
	} else if err := f.read(rows, l.fresh, f.fresh, lane); err != nil {
		return err
	}
	collect(one, f.next, lane, f.lanes, 4)
	x.rows = numbers(one)
	if x.data == nil {
		x.data = f.room(l.fresh)
	}
	done := make(chan error, 1)
	x.done = done
	go func() { done <- Guard(func() error { return f.table.Pick(context.Background(), x.rows, x.data) }) }()
	return nil
}

// wait waits until the rows are there; an error means that they are not.
func (x *coming) wait() error {
	if x.done == nil {
		return nil
	}
	err := <-x.done
	x.done = nil
	return err
}

// close waits for all that is being read.
func (f *fetching) close() {
	for i := range f.coming {
		f.coming[i].wait() // nobody needs the rows
	}
}

// numbers returns the elements of an i32 array.
func numbers(b []byte) []int {
	out := make([]int, len(b)/4)
	for i := range out {
		out[i] = int(int32(binary.LittleEndian.Uint32(b[4*i:])))
	}
	return out
}
