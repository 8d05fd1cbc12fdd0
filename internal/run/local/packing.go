package local

// This file records how a run's packs were fitted into a device. That depends on the memory that was free, and changes the
// rounding of the draws, so a resumed run starts from the record.

import (
	"fmt"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/store"
)

// storedPacking returns the run's packing, or the zero value if it has none.
func (r *session) storedPacking() chain.Packing {
	if s := r.blocks.Run().Packing; s != nil {
		return chain.Packing{Batch: s.Chains, Tiles: s.Tiles}
	}
	return chain.Packing{}
}

// recordPacking stores the packing with which the worker is about to make draws.
func (r *session) recordPacking(s chain.Packing) error {
	s.Batch = max(1, s.Batch)
	was := r.storedPacking()
	if s == was {
		return nil
	}
	if notify := r.plan.Config.Notice; notify != nil && r.plan.Config.Stored && was.Batch > 0 {
		notify(fmt.Sprintf("Note: the existing draws were made with %s, for which the device now has too little free memory. "+
			"Further draws round differently from those of an uninterrupted run.", was))
	}
	if err := r.blocks.Update(func(run *store.Run) { run.Packing = &store.Packing{Chains: s.Batch, Tiles: s.Tiles} }); err != nil {
		return fmt.Errorf("record the packing: %w", err)
	}
	return nil
}
