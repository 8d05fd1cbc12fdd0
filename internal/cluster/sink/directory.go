package sink

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// directory is an open run directory.
type directory struct {
	blocks    Blocks
	manifest  *transport.Manifest
	columns   []transport.Column // the columns of blocks whose draws are stored, without data
	flushedAt time.Time          // when the ledger file was last written; guarded by Sink.mu

	mu     sync.Mutex  // held from reading the ledger until it is written, so it never goes backwards; guards the fields below
	state  store.State // as recorded in run.json
	closed bool        // the run has ended and the directory is closed
	pins   int         // pins that keep it open after the run ends
}

// errClosed means that the directory must be reopened.
var errClosed = errors.New("the directory is closed")

// flushLedger writes the ledger file. Once the run has ended it also records the outcome, closes the directory and
// returns true. In a group it writes only the locally stored prefix of the ledger, and a run ends only when all of it
// is stored locally.
func (d *directory) flushLedger(ctx context.Context, l View, run transport.RunID, group bool) (over bool, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		return true, errClosed
	}
	ledger, ending, err := l.Ledger(run)
	if err != nil {
		return false, err
	}
	here := ledger
	if group {
		here = d.localPrefix(l, run, ledger)
	}
	if err := d.blocks.SetLedger(here); err != nil {
		return false, err
	}
	if ending.State == "" {
		return false, d.resumed(ledger.Draws)
	}
	if n := lag(here, ledger); n > 0 {
		return false, transport.Errorf(transport.Unavailable, "sink", "run %s lacks blocks that are still to be fetched from the other coordinators: %d", run, n)
	}
	if err := d.end(ctx, l, run, ending, ledger.Draws); err != nil || d.pins > 0 {
		return false, err
	}
	d.closed = true
	return true, d.blocks.Close()
}

// pin opens a run's directory and keeps it open. The caller must unpin it and then flush the ledger.
func (s *Sink) pin(ctx context.Context, l View, run transport.RunID) (*directory, error) {
	for {
		d, err := s.open(ctx, l, run)
		if err != nil {
			return nil, err
		}
		d.mu.Lock()
		over := d.closed
		if !over {
			d.pins++
		}
		d.mu.Unlock()
		if !over {
			return d, nil
		}
		s.drop(run, d)
	}
}

func (d *directory) isClosed() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.closed
}

func (d *directory) unpin() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.pins--
}

// openDirectory opens a run's directory, or creates it from the manifest's description.
func openDirectory(cfg Config, run transport.RunID, m *transport.Manifest) (*directory, error) {
	open := cfg.Open
	if open == nil {
		open = cfg.openPath
	}
	w, err := open(run, m)
	if err != nil {
		return nil, err
	}
	r := w.Run()
	d := &directory{blocks: w, manifest: m, state: r.State, flushedAt: time.Now()}
	for _, c := range r.Schema.Columns() {
		d.columns = append(d.columns, transport.Column{Name: c.Name, DType: c.DType.Type(), Elements: uint32(c.Elements)})
	}
	return d, nil
}

// openPath opens or creates a run's directory at its path.
func (cfg *Config) openPath(run transport.RunID, m *transport.Manifest) (Blocks, error) {
	path, packs := cfg.Path(run), int(m.Packs())
	if store.Exists(path) {
		return store.OpenBlocks(path, packs, cfg.Files)
	}
	about, err := describe(m)
	if err != nil {
		return nil, err
	}
	about.Cluster = string(run)
	return store.CreateBlocks(path, about, nil, packs, unbegun(path), cfg.Files)
}

// unbegun reports whether a directory has no part of a run, but at most the lock and temporary files of a coordinator that
// was killed while it created it. One that has lost its run.json and still has draws must not be replaced.
func unbegun(path string) bool {
	entries, err := os.ReadDir(path)
	return err == nil && !slices.ContainsFunc(entries, func(e os.DirEntry) bool { return store.IsRunFile(e.Name()) })
}

// Check returns an error of kind Invalid unless a run directory can be created from a manifest.
func Check(m *transport.Manifest) error {
	_, err := describe(m)
	return err
}

// describe returns the run description in a manifest.
func describe(m *transport.Manifest) (store.Run, error) {
	r, err := store.ParseDescription(m.About)
	if err != nil {
		return r, transport.Errorf(transport.Invalid, "sink", "the run's description: %w", err)
	}
	if _, err := inputsOf(&r, m); err != nil {
		return r, err
	}
	r.Files, r.State = nil, store.Running // input files are listed once they have been copied
	if r.Settings.Chains != int(m.Chains) {
		return r, transport.Errorf(transport.Invalid, "sink", "the run's description has %d chains, its manifest %d", r.Settings.Chains, m.Chains)
	}
	if err := r.Validate(); err != nil {
		return r, transport.Errorf(transport.Invalid, "sink", "the run's description: %w", err)
	}
	return r, nil
}

// block converts a block to the store's format. An error means that it does not match the run, whatever its digest.
func (d *directory) block(b *transport.Block, c *transport.Content) (store.Block, error) {
	if uint32(b.Lease.Pack) >= d.manifest.Packs() {
		return store.Block{}, fmt.Errorf("the run has %d packs", d.manifest.Packs())
	}
	first, chains := d.manifest.Pack(b.Lease.Pack)
	if c.Chain != first || c.Chains != chains {
		return store.Block{}, fmt.Errorf("it is of chains %d to %d, the pack has %d to %d", c.Chain, c.Chain+c.Chains-1, first, first+chains-1)
	}
	out := store.Block{
		Pack: uint32(b.Lease.Pack), Index: b.Index, Previous: b.Previous, Digest: b.Digest, Chain: int(first), Chains: int(chains),
		Phase: store.Sampling, First: int64(c.First), Draws: int(c.Draws), Leapfrogs: b.Leapfrogs, Divergences: b.Divergences,
	}
	if c.Warmup {
		out.Phase = store.Warmup
	}
	if kept := !c.Warmup || d.manifest.Save; kept != (len(c.Columns) > 0) {
		return store.Block{}, fmt.Errorf("it has %d columns, and whether draws are kept is %v", len(c.Columns), kept)
	}
	if len(c.Columns) > 0 && len(c.Columns) != len(d.columns) {
		return store.Block{}, fmt.Errorf("it has %d columns, want %d", len(c.Columns), len(d.columns))
	}
	for i, col := range c.Columns {
		want := &d.columns[i]
		if col.Name != want.Name && "site:"+col.Name != want.Name || col.DType != want.DType || col.Elements != want.Elements {
			return store.Block{}, fmt.Errorf("column %d is %s with %d elements, want %s with %d", i, col.Name, col.Elements, want.Name, want.Elements)
		}
		out.Columns = append(out.Columns, col.Data)
	}
	end := *c
	end.Columns = nil
	var err error
	out.State, err = transport.Encode(&end)
	return out, err
}

// end records the outcome of a run with the given target of draws per chain. The caller holds mu.
func (d *directory) end(ctx context.Context, l View, id transport.RunID, e Ending, draws uint64) error {
	recorded := d.blocks.Run().Seconds
	if d.state == e.State && recorded == withChains(recorded, e) { // otherwise it was extended and has ended again
		return nil
	}
	counts, err := d.blocks.Counts()
	if err != nil {
		return err
	}
	if e.Warmup != nil {
		e.Warmup.Modes = l.WarmupModes(ctx, id)
	}
	err = d.blocks.Update(func(run *store.Run) {
		run.State, run.Error, run.Counts, run.Warmup, run.MadeBy = e.State, e.Error, counts, e.Warmup, e.MadeBy
		run.Seconds = withChains(run.Seconds, e)
		run.StoppedAfter = e.StoppedAfter
		recordEngine(run, e.Classes)
		run.Settings.Draws = max(run.Settings.Draws, int(draws)) // it may have been extended
	})
	if err == nil {
		d.state = e.State
	}
	return err
}

// resumed records that a run that had ended is active again. The caller holds mu.
func (d *directory) resumed(draws uint64) error {
	if d.state == store.Running {
		return nil
	}
	err := d.blocks.Update(func(run *store.Run) {
		run.State, run.Error, run.StoppedAfter, run.Settings.Draws = store.Running, "", "", max(run.Settings.Draws, int(draws))
	})
	if err == nil {
		d.state = store.Running
	}
	return err
}
