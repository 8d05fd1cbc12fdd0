package pass

// This file keeps a run's table on its devices from one stage to the next.

import (
	"context"
	"sync"
)

// A Residence lets the passes of one run share a table on the devices, and the programs that sum it. The table is then
// uploaded once, although the fit of a map, the chains and the checks each have a holder of their own. Within a run, one
// program and number of rows mean the same table. The zero value is empty. It is safe for concurrent use.
type Residence struct {
	mu      sync.Mutex // guards the fields below
	table   *deviceTable
	digest  string // of its program
	holders int
}

type residenceKey struct{}

// Attach returns a context whose stages use r.
func (r *Residence) Attach(ctx context.Context) context.Context {
	return context.WithValue(ctx, residenceKey{}, r)
}

// ResidenceOf returns the residence that is attached to a context, or nil. ctx may be nil.
func ResidenceOf(ctx context.Context) *Residence {
	if ctx == nil {
		return nil
	}
	r, _ := ctx.Value(residenceKey{}).(*Residence)
	return r
}

// enter returns the table of a program for one more holder, who must leave. It returns nil if r is, or if another table is
// in use.
func (r *Residence) enter(p *Program, rows int, open func() (*deviceTable, error)) (_ *deviceTable, err error) {
	if r == nil {
		return nil, nil
	}
	digest := p.AnyRows.Digest()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.table == nil || r.digest != digest || r.table.rows != rows {
		if r.holders > 0 {
			return nil, nil
		}
		if err := r.vacate(); err != nil {
			return nil, err
		}
		if r.table, err = open(); err != nil {
			return nil, err
		}
		r.digest = digest
	}
	r.holders++
	return r.table, nil
}

func (r *Residence) leave() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.holders--
}

// Vacate frees the devices' memory. No pass may be under way. A later one uploads the table again.
func (r *Residence) Vacate() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.vacate()
}

func (r *Residence) vacate() error {
	if r.table == nil {
		return nil
	}
	return r.table.free()
}
