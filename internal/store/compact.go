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
// last, so a copy made in that order is not recognised as a run until it is complete. Damaged draws are an error.
func (r *Reader) Compact(dir string, opts Options) (names []string, err error) {
	return r.compaction([]Phase{Warmup, Sampling}).write(dir, opts)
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
	c, err := r.extraction(e)
	if err != nil {
		return nil, err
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

// compaction rewrites the draws that count as segments, sorted by chain, phase and draw.
type compaction struct {
	r      *Reader
	run    Run // the description of the copy
	phases []Phase
	cols   []int               // of r, in the order of the new schema
	flaws  map[drawFile][]flaw // of each file that has been read; guarded by r.mu
}

// drawFile identifies a segment or, if table is not "", a table.
type drawFile struct {
	table   string
	segment int
}

// compaction returns the compaction of all columns.
func (r *Reader) compaction(phases []Phase) *compaction {
	c := &compaction{r: r, run: *r.run, phases: phases, flaws: map[drawFile][]flaw{}}
	for col := range r.cols {
		c.cols = append(c.cols, col)
	}
	return c
}

// extraction returns the compaction of an excerpt.
func (r *Reader) extraction(e Excerpt) (*compaction, error) {
	c := r.compaction(nil)
	if !e.Inputs {
		c.run.Files = nil
	}
	sites, known := r.run.Schema.named(e.Sites)
	if !known || len(e.Phases) == 0 {
		return c, nil
	}
	columns, err := r.Selected(Selection{Sites: sites, Stats: e.Stats})
	if err != nil {
		return nil, err
	}
	c.phases, c.cols, c.run.Schema = e.Phases, nil, Schema{SampleStats: e.Stats}
	if e.Stats {
		c.run.Schema.Stats = r.run.Schema.Stats
	}
	for _, a := range columns {
		c.cols = append(c.cols, a.col)
		if a.col >= r.run.Schema.siteColumn(0) {
			c.run.Schema.Sites = append(c.run.Schema.Sites, a.site)
		}
	}
	return c, nil
}

// write writes the directory, and returns the names of its files.
func (c *compaction) write(dir string, opts Options) (names []string, err error) {
	if c.r.ledger != nil {
		if c.run.Counts, err = c.r.Counts(); err != nil {
			return nil, err
		}
	}
	w, err := Create(dir, c.run, c.r.copies(c.run.Files), false, opts)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, w.Close()) }()
	for _, f := range c.run.Files {
		names = append(names, f.Name)
	}
	for _, runs := range c.divide(w.opts.BufferBytes) {
		name := segmentName(w.segment)
		if err := atomicFile(w.fsys, filepath.Join(dir, name), func(out io.Writer) error { return c.segment(out, runs) }); err != nil {
			return nil, fmt.Errorf("compact %s: %w", c.r.dir, err)
		}
		w.segment++
		names = append(names, name)
	}
	if err := w.Update(func(n *Run) { n.State, n.Error = c.run.State, c.run.Error }); err != nil {
		return nil, err
	}
	return append(names, runFile), nil
}

// divide returns the draws of each segment of about the given size, up to the chains' common prefix.
func (c *compaction) divide(bytes int) (segments [][]rowRun) {
	most := max(1, bytes/max(1, c.run.Schema.RowBytes()))
	lengths := [phases]int{Sampling: c.r.Len(Sampling), Warmup: c.r.Len(Warmup)}
	room := 0
	for chain := range c.run.Settings.Chains {
		for _, phase := range c.phases {
			for first := 0; first < lengths[phase]; {
				if room == 0 {
					segments, room = append(segments, nil), most
				}
				n := min(room, lengths[phase]-first)
				last := &segments[len(segments)-1]
				*last = append(*last, rowRun{chain, phase, int64(first), n})
				first, room = first+n, room-n
			}
		}
	}
	return segments
}

// segment writes one of the segments that divide returns.
func (c *compaction) segment(out io.Writer, runs []rowRun) error {
	schema, err := c.run.Schema.arrowSchema()
	if err != nil {
		return err
	}
	batches := make([]rows, len(runs))
	for i, run := range runs {
		if batches[i], err = c.read(run); err != nil {
			return err
		}
	}
	return writeSegment(out, schema, c.run.Schema.columns(), batches)
}

// read returns a range of a chain's draws.
func (c *compaction) read(run rowRun) (rows, error) {
	out := rows{chain: run.chain, chains: 1, phase: run.phase, first: run.first}
	for _, col := range c.cols {
		out.cols = append(out.cols, make([]byte, 0, run.n*c.r.cols[col].bytes))
	}
	c.r.mu.Lock()
	defer c.r.mu.Unlock()
	err := c.r.along(run.phase, run.chain, int(run.first), int(run.first)+run.n, func(b *extent, row, n int) error {
		if err := c.verify(b, row, n); err != nil {
			return err
		}
		for i, col := range c.cols {
			v, err := c.r.whole(b, col)
			if err != nil {
				return err
			}
			done := out.cols[i][:out.n*c.r.cols[col].bytes] // without what a failed call has added
			out.cols[i] = v.appendRaw(done, c.r.cols[col].width, row, n)
		}
		out.n += n
		return nil
	})
	return out, err
}

// verify returns an error if some rows of an extent are damaged. Their copy gets new checksums, which would hide that.
func (c *compaction) verify(b *extent, row, n int) error {
	file := drawFile{segment: b.segment}
	if b.table != nil {
		file = drawFile{table: b.table.path}
	}
	flaws, checked := c.flaws[file]
	if !checked {
		if b.table != nil {
			flaws = c.r.checkTable(b.table)
		} else {
			flaws = c.r.checkSegment(b.segment)
		}
		c.flaws[file] = flaws
	}
	first := b.row + row
	for _, f := range flaws {
		overlaps := f.rows.n > 0 && f.rows.first < first+n && first-f.rows.first < f.rows.n
		if f.segment == b.segment && overlaps {
			return fmt.Errorf("%s has damaged draws (%s): restore it from a copy", filepath.Join(c.r.dir, b.name()), f.reason)
		}
	}
	return nil
}
