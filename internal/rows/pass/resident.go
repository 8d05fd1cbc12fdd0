package pass

// This file lets other programs sum a table that is one block, so that nothing crosses to the host for a pass.

import (
	"context"
	"errors"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Resident is a table that each device can hold whole. It is safe for concurrent use.
type Resident struct{ blocks *blocks }

// Resident returns the holder's table, or nil unless a device can hold it whole.
func (l *Holder) Resident() *Resident {
	if l.blocks == nil || l.blocks.height() < l.blocks.rows {
		return nil
	}
	return &Resident{l.blocks}
}

// Params describes the table's arrays.
func (r *Resident) Params() []tensor.Param { return r.blocks.programs.arrays(r.blocks.rowsOf(0)) }

// Program returns (values f[P], arrays…) → the parts of a Sum that an order has. For Force the values and the result are f32.
func (r *Resident) Program(order Order) (*tensor.Func, error) {
	return r.blocks.programs.trace(order, r.blocks.rowsOf(0))
}

// Lend makes the table's arrays the parameters of a session on a device, from first on. They are uploaded unless that device
// has them. The session holds them until it is closed, also if the holder lets them go first.
func (r *Resident) Lend(ctx context.Context, s engine.Session, device, first int) error {
	b := r.blocks
	x, err := b.borrow(ctx, place{device: device % b.devices})
	if err != nil {
		return err
	}
	return errors.Join(x.block.lend(s, first), b.giveBack(x))
}
