package store

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
)

// Compact writes a self-contained copy of a finished run to the new directory dir. The copy has large segments and the
// run's inputs, but no uncommitted draws and no state to resume from. Compact returns the file names with run.json
// last, so a copy made in that order is not recognised as a run until it is complete.
func (r *Reader) Compact(dir string, opts Options) (names []string, err error) {
	c := compaction{r: r, run: *r.run, phases: []Phase{Warmup, Sampling}}
	for col := range r.cols {
		c.cols = append(c.cols, col)
	}
	return c.write(dir, opts)
}

// Excerpt selects part of a run.
type Excerpt struct {
	Phases []Phase  // phases whose draws to include
	Sites  []string // site or element names; nil means all non-auxiliary sites
	Stats  bool     // include sample statistics
	Inputs bool     // include the copies of inputs
}

// Extract is like Compact for part of a run. If e selects no phase or names an unknown site, it writes no draws but
// describes all sites, so that the caller can see what is available.
func (r *Reader) Extract(dir string, e Excerpt, opts Options) ([]string, error) {
	c := compaction{r: r, run: *r.run}
	if !e.Inputs {
		c.run.Files = nil
	}
	sites, known := r.run.Schema.named(e.Sites)
	if !known || len(e.Phases) == 0 {
		return c.write(dir, opts)
	}
	columns, err := r.Selected(Selection{Sites: sites, Stats: e.Stats})
	if err != nil {
		return nil, err
	}
	c.phases, c.run.Schema = e.Phases, Schema{SampleStats: e.Stats}
	if e.Stats {
		c.run.Schema.Stats = r.run.Schema.Stats
	}
	for _, a := range columns {
		c.cols = append(c.cols, a.col)
		if a.col >= r.run.Schema.siteColumn(0) {
			c.run.Schema.Sites = append(c.run.Schema.Sites, a.site)
		}
	}
	return c.write(dir, opts)
}

// named resolves site or element names to site names in schema order. known is false if any name is unknown.
func (s *Schema) named(names []string) (sites []string, known bool) {
	found := map[string]bool{}
	for _, site := range s.Sites {
		for _, name := range names {
			if name == site.Name || strings.HasPrefix(name, site.Name+"[") && (slices.Contains(FlatNames(site), name) || slices.Contains(Labels(site), name)) {
				found[name], sites = true, append(sites, site.Name)
			}
		}
	}
	return slices.Compact(sites), !slices.ContainsFunc(names, func(name string) bool { return !found[name] })
}

// compaction is a run being written to another directory.
type compaction struct {
	r       *Reader
	run     Run // the description written to the copy
	phases  []Phase
	cols    []int // of r, in the order of the new schema
	w       *Writer
	batches []rows
	held    int // their size in bytes
}

// write writes the directory, and returns the names of its files.
func (c *compaction) write(dir string, opts Options) (names []string, err error) {
	if c.r.ledger != nil {
		if c.run.Counts, err = c.r.Counts(); err != nil {
			return nil, err
		}
	}
	if c.w, err = Create(dir, c.run, c.r.copies(c.run.Files), false, opts); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, c.w.Close()) }()
	for chain := range c.run.Settings.Chains {
		for _, phase := range c.phases {
			if err := c.add(chain, phase); err != nil {
				return nil, err
			}
		}
	}
	if err := c.flush(); err != nil {
		return nil, err
	}
	if err := c.w.Update(func(n *Run) { n.State, n.Error = c.run.State, c.run.Error }); err != nil {
		return nil, err
	}
	for _, f := range c.run.Files {
		names = append(names, f.Name)
	}
	for i := range c.w.segment {
		names = append(names, segmentName(i))
	}
	return append(names, runFile), nil
}

// add appends a chain's draws, up to the common prefix.
func (c *compaction) add(chain int, phase Phase) error {
	c.r.mu.Lock()
	defer c.r.mu.Unlock()
	return c.r.along(phase, chain, 0, c.r.Len(phase), func(b *extent, row, n int) error {
		out := rows{chain: chain, chains: 1, phase: phase, first: b.first + int64(row-b.at(chain)), n: n}
		for _, col := range c.cols {
			v, err := c.r.whole(b, col)
			if err != nil {
				return err
			}
			out.cols = append(out.cols, v.appendRaw(nil, c.r.cols[col].width, row, n))
		}
		c.batches = append(c.batches, out)
		if c.held += n * c.run.Schema.RowBytes(); c.held >= c.w.opts.BufferBytes {
			return c.flush()
		}
		return nil
	})
}

// flush writes a segment. Neighbouring draws of a chain become one batch.
func (c *compaction) flush() error {
	if len(c.batches) == 0 {
		return nil
	}
	var joined []rows
	for _, b := range c.batches {
		if k := len(joined) - 1; k >= 0 && joined[k].chain == b.chain && joined[k].phase == b.phase {
			joined[k].n += b.n
			for i := range b.cols {
				joined[k].cols[i] = append(joined[k].cols[i], b.cols[i]...)
			}
			continue
		}
		joined = append(joined, b)
	}
	path := filepath.Join(c.w.dir, segmentName(c.w.segment))
	err := atomicFile(c.w.fsys, path, func(out io.Writer) error { return writeSegment(out, c.w.schema, c.w.cols, joined) })
	if err != nil {
		return fmt.Errorf("compact %s: %w", c.r.dir, err)
	}
	c.w.segment++
	c.batches, c.held = nil, 0
	return nil
}
