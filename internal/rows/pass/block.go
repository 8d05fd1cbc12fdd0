package pass

// This file holds one block of a table on a device.

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// place names a block on a device.
type place struct{ index, device int }

// block is the shared data and some rows on a device. Its arrays never change, and any session there may borrow them.
type block struct {
	place
	arrays int           // their number
	owner  engine.Keeper // has set them aside

	sessions map[*blockExecutable]engine.Session // of passes, which take turns
}

// upload copies a block to its device, in pieces, so that the host needs no room for all of it.
func (b *blocks) upload(ctx context.Context, at place) (_ *block, err error) {
	rows := b.rowsOf(at.index)
	pieces := (rows + b.pieceRows - 1) / b.pieceRows
	fill := blockFill{rows: rows, pieceRows: (rows + pieces - 1) / pieces}
	exe, err := b.programs.filling(fill)
	if err != nil {
		return nil, err
	}
	s, err := engine.NewSessionOn(exe, at.device)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, s.Close())
		}
	}()
	owner, ok := s.(engine.Keeper)
	if !ok {
		return nil, fmt.Errorf("the engine %s can't share arrays among its sessions", b.programs.engine.Name())
	}
	shared := b.programs.program.Shared
	for i, c := range shared {
		if err := s.Put(i, c.Bytes); err != nil {
			return nil, err
		}
	}
	if err := b.fill(ctx, s, at.index*b.height(), fill); err != nil {
		return nil, err
	}
	x := &block{place: at, arrays: len(shared) + len(b.loader.columns), owner: owner, sessions: map[*blockExecutable]engine.Session{}}
	return x, owner.Keep(Range{Until: x.arrays}.List())
}

// fill writes the table's rows from first on to a session of blockPrograms.filling.
func (b *blocks) fill(ctx context.Context, s engine.Session, first int, v blockFill) error {
	shared := len(b.programs.program.Shared)
	var piece [][]byte
	for _, p := range b.programs.arrays(v.pieceRows)[shared:] {
		piece = append(piece, make([]byte, engine.SizeOf(p)))
	}
	put := func(param, from int) error {
		err := b.readRows(ctx, piece, first+from, v.pieceRows)
		for i := 0; i < len(piece) && err == nil; i++ {
			err = s.Put(param+i, piece[i])
		}
		return err
	}
	if v.pieceRows == v.rows {
		return put(shared, 0)
	}
	firstParam := shared + len(piece)
	for next := 0; next < v.rows; next += v.pieceRows {
		from := min(next, v.rows-v.pieceRows) // the last piece repeats a few rows of the one before
		start := engine.Bytes(&tensor.Array{DType: tensor.I32, Bits: []uint64{uint64(from)}})
		if err := errors.Join(s.Put(firstParam, start), put(firstParam+1, from)); err != nil {
			return err
		}
		if err := s.Run(); err != nil {
			return err
		}
	}
	return nil
}

// readRows fills columns with count rows of the table, from the row first on.
func (b *blocks) readRows(ctx context.Context, columns [][]byte, first, count int) error {
	list := Range{From: first / shards.Size, Until: (first+count-1)/shards.Size + 1}.List()
	return concurrent.For(b.threads, len(list), func(_, i int) error {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		x, err := b.loader.read(ctx, list[i])
		if err != nil {
			return err
		}
		defer x.release()
		offset := list[i]*shards.Size - first
		for k, column := range x.columns {
			size := len(columns[k]) / count
			copy(columns[k][max(0, offset)*size:], column[max(0, -offset)*size:])
		}
		return nil
	})
}

// lend makes the block's arrays the parameters of a session on its device, from first on.
func (x *block) lend(s engine.Session, first int) error {
	borrower, ok := s.(engine.Keeper)
	if !ok {
		return errors.New("the session can't borrow the rows on its device")
	}
	for i := range x.arrays {
		if err := borrower.Borrow(first+i, x.owner.Lend(i)); err != nil {
			return err
		}
	}
	return nil
}

// sum writes the block's sums at a group of positions to the start of sums.
func (x *block) sum(f *blockExecutable, group, sums []byte, float tensor.DType) error {
	s := x.sessions[f]
	if s == nil {
		var err error
		if s, err = engine.NewSessionOn(f.Executable, x.device); err != nil {
			return err
		}
		if err := x.lend(s, paramValues+1); err != nil {
			return errors.Join(err, s.Close())
		}
		x.sessions[f] = s
	}
	err := s.Put(paramValues, group)
	if err == nil {
		err = s.Run()
	}
	if err != nil {
		delete(x.sessions, f)
		return errors.Join(err, s.Close())
	}
	var buffer []byte
	for i, p := range f.out {
		part := sums[:tensor.NumElements(p.Shape)*float.Size()]
		sums = sums[len(part):]
		if p.DType == float {
			err = errors.Join(err, s.Get(i, part))
			continue
		}
		buffer = slices.Grow(buffer[:0], engine.SizeOf(p))[:engine.SizeOf(p)]
		err = errors.Join(err, s.Get(i, buffer))
		copyFloats(part, float, buffer, p.DType)
	}
	return err
}

// close frees the block, and what passes have derived from it.
func (x *block) close() (err error) {
	for _, s := range x.sessions {
		err = errors.Join(err, s.Close())
	}
	return errors.Join(err, x.owner.Close())
}
