package chain

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/pkg/kernels"
)

// fetchLayout locates the fields of kernels.Fetch and kernels.ResidentRows in layout.params.
type fetchLayout struct {
	open, index, ahead int // open is -1 if the kernel fetches nothing
	held               int // indices of the rows in rows
	rows, fresh        []int
}

// fetcher serves one thread's requests for rows of data. It prefetches the next rows while the chains move.
type fetcher struct {
	p           *Program
	table       shards.Picker
	lanes       int
	open        []byte
	index, next []byte     // i32, all lanes
	fresh       [][]byte   // rows, all lanes
	prefetches  []prefetch // per lane
}

// prefetch is a read of rows in the background.
type prefetch struct {
	rows []int
	data [][]byte
	done chan error // nil if no read is in progress
}

func (f *fetcher) init(p *Program) {
	l := &p.layout.fetch
	if l.open < 0 {
		return
	}
	size := func(param int) int { return p.lanes() * p.layout.size(param) }
	f.p, f.lanes, f.table = p, p.lanes(), p.cfg.Rows.(shards.Picker) // checked by Compile
	f.open, f.index, f.next = make([]byte, size(l.open)), make([]byte, size(l.index)), make([]byte, size(l.ahead))
	f.prefetches = make([]prefetch, f.lanes)
	for _, param := range l.fresh {
		f.fresh = append(f.fresh, make([]byte, size(param)))
	}
}

// restore loads each chain's resident rows into its lane of a session. Empty lanes get the first chain's.
func (f *fetcher) restore(s engine.Session, chains []*Chain) error {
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
		if err := f.read(decodeInts(c.part(l.held)), l.rows, held, lane); err != nil {
			return err
		}
		if err := f.read(decodeInts(c.part(l.index)), l.fresh, f.fresh, lane); err != nil {
			return err
		}
	}
	return errors.Join(f.put(s, l.rows, held), f.put(s, l.fresh, f.fresh))
}

// read reads rows into one lane of the arrays all.
func (f *fetcher) read(rows []int, params []int, all [][]byte, lane int) error {
	if len(params) == 0 { // a fit keeps no rows
		return nil
	}
	data := f.allocate(params)
	if err := f.table.Pick(context.Background(), rows, data); err != nil {
		return fmt.Errorf("rows of the subsample: %w", err)
	}
	f.place(data, params, all, lane)
	return nil
}

// allocate allocates one lane of each of the given parameters.
func (f *fetcher) allocate(params []int) [][]byte {
	out := make([][]byte, len(params))
	for i, param := range params {
		out[i] = make([]byte, f.p.layout.size(param))
	}
	return out
}

func (f *fetcher) place(data [][]byte, params []int, all [][]byte, lane int) {
	for i, param := range params {
		scatterLane(all[i], data[i], lane, f.lanes, f.p.layout.params[param].DType.Size())
	}
}

func (f *fetcher) put(s engine.Session, params []int, all [][]byte) error {
	for i, param := range params {
		if err := s.Put(kernels.ControlInputs+param, all[i]); err != nil {
			return err
		}
	}
	return nil
}

// reply gives the requesting lanes their rows, and starts to prefetch their next ones.
func (f *fetcher) reply(s engine.Session) error {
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

// answer puts a lane's requested rows into fresh, using the prefetched ones if they match.
func (f *fetcher) answer(lane int) error {
	l, x := &f.p.layout.fetch, &f.prefetches[lane]
	one := make([]byte, len(f.index)/f.lanes)
	gatherLane(one, f.index, lane, f.lanes, 4)
	rows := decodeInts(one)
	err := x.wait()
	if err == nil && slices.Equal(x.rows, rows) {
		f.place(x.data, l.fresh, f.fresh, lane)
	} else if err := f.read(rows, l.fresh, f.fresh, lane); err != nil {
		return err
	}
	gatherLane(one, f.next, lane, f.lanes, 4)
	x.rows = decodeInts(one)
	if x.data == nil {
		x.data = f.allocate(l.fresh)
	}
	done := make(chan error, 1)
	x.done = done
	go func() { done <- Guard(func() error { return f.table.Pick(context.Background(), x.rows, x.data) }) }()
	return nil
}

// wait waits for the read to finish. After an error the rows are unusable.
func (x *prefetch) wait() error {
	if x.done == nil {
		return nil
	}
	err := <-x.done
	x.done = nil
	return err
}

// close waits for all reads in progress.
func (f *fetcher) close() {
	for i := range f.prefetches {
		f.prefetches[i].wait() // the rows are no longer needed
	}
}

// decodeInts decodes an i32 array.
func decodeInts(b []byte) []int {
	out := make([]int, len(b)/4)
	for i := range out {
		out[i] = int(int32(binary.LittleEndian.Uint32(b[4*i:])))
	}
	return out
}
