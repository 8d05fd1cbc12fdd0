package results

import (
	"errors"

	"github.com/drey-sampler/drey/internal/store"
)

// Load reads a sampler's run directory into memory, after which the directory is no longer needed.
func Load(dir string) (_ Draws, err error) {
	r, err := store.OpenWhole(dir)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	m := NewMemory(*r.Run())
	m.Limit(r.Len(store.Sampling))
	for _, phase := range []store.Phase{store.Warmup, store.Sampling} {
		if r.Len(phase) == 0 {
			continue
		}
		if err := m.load(r, phase); err != nil {
			return nil, err
		}
	}
	return m, nil
}

// load adds the draws of a phase that all chains have, as one block.
func (m *Memory) load(r *store.Reader, phase store.Phase) error {
	b := store.Block{Phase: phase, Chains: m.run.Settings.Chains, Draws: r.Len(phase)}
	statistics := len(m.sites) - len(m.run.Schema.Sites)
	for i, site := range m.sites {
		read := r.Draws
		if i < statistics {
			read = r.Stat
		}
		a, err := read(site.Name, phase)
		if err != nil {
			return err
		}
		column := make([]byte, 0, b.Chains*b.Draws*m.widths[i])
		for chain := range b.Chains {
			if column, err = a.AppendRaw(column, chain, 0, b.Draws); err != nil {
				return err
			}
		}
		b.Columns = append(b.Columns, column)
	}
	m.Add(&b)
	return nil
}
