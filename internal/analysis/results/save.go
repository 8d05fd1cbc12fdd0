package results

import (
	"crypto/sha256"
	"errors"
	"fmt"

	"github.com/drey-sampler/drey/internal/store"
)

// Save writes the draws to a new run directory, without copies of the model or the data.
func (m *Memory) Save(dir string) (err error) {
	run := m.run
	run.Files = nil
	w, err := store.CreateBlocks(dir, run, nil, run.Settings.Chains, false, store.Options{})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, w.Close()) }()
	ledger := store.Ledger{Draws: uint64(m.Len(store.Sampling)), Heads: make([]store.Head, run.Settings.Chains)}
	var blocks []store.Block
	for c := range ledger.Heads { // each chain is a pack of its own
		head := &ledger.Heads[c]
		for _, phase := range []store.Phase{store.Warmup, store.Sampling} {
			for _, p := range m.parts[phase][c].chunks {
				digest := sha256.Sum256(fmt.Append(nil, c, head.Blocks)) // only has to tell the blocks apart
				blocks = append(blocks, store.Block{
					Pack: uint32(c), Index: head.Blocks, Previous: head.Digest, Digest: digest,
					Chain: c, Chains: 1, Phase: phase, First: int64(p.first), Draws: p.n, Columns: p.columns,
				})
				*head = store.Head{Blocks: head.Blocks + 1, Digest: digest}
			}
		}
	}
	if err := w.Write(blocks); err != nil {
		return err
	}
	return errors.Join(w.SetLedger(ledger), w.Update(func(r *store.Run) { r.State = run.State }))
}
