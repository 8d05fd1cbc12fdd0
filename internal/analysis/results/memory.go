package results

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sort"

	"github.com/drey-sampler/drey/internal/numeric/scalar"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/store"
)

// Memory holds a run's draws in memory. Each chain may have one writer at a time, and reading must wait until writing
// has finished.
type Memory struct {
	run    store.Run
	limit  int          // visible post-warmup draws per chain
	sites  []store.Site // statistics, then sites
	types  []scalar.Type
	widths []int           // bytes of each in a row
	parts  [2][]chainDraws // by phase, then chain
}

// chainDraws holds the draws of one chain in one phase, as consecutive chunks.
type chainDraws struct {
	chunks []chunk
	n      int // draws
}

// chunk holds consecutive draws by column, little-endian, as in a segment before compression.
type chunk struct {
	first, n int
	columns  [][]byte
}

// add appends a chunk of n draws.
func (p *chainDraws) add(n int, columns [][]byte) {
	p.chunks = append(p.chunks, chunk{p.n, n, columns})
	p.n += n
}

// find returns the chunk that holds a draw.
func (p *chainDraws) find(draw int) *chunk {
	return &p.chunks[sort.Search(len(p.chunks), func(i int) bool { return p.chunks[i].first > draw })-1]
}

// NewMemory returns an empty Memory for a run.
func NewMemory(run store.Run) *Memory {
	m := &Memory{run: run, limit: run.Settings.Draws}
	m.sites = append(run.Schema.StatSites(), run.Schema.Sites...)
	for i := range m.sites {
		t := m.sites[i].DType.Type()
		m.types, m.widths = append(m.types, t), append(m.widths, m.sites[i].Size()*t.Size())
	}
	for phase := range m.parts {
		m.parts[phase] = make([]chainDraws, run.Settings.Chains)
	}
	return m
}

// Append adds a batch of predictive draws, which have no statistics, to its chain.
func (m *Memory) Append(b *chain.Batch) error {
	columns := make([][]byte, len(b.Values))
	for i, v := range b.Values {
		columns[i] = bytes.Clone(v[:b.Len*m.widths[i]])
	}
	m.parts[store.Sampling][b.Chain].add(b.Len, columns)
	return nil
}

// Add appends a block to its chains, and takes ownership of its columns.
func (m *Memory) Add(b *store.Block) {
	for c := range b.Chains {
		p := &m.parts[b.Phase][b.Chain+c]
		columns := make([][]byte, len(b.Columns))
		for i, col := range b.Columns {
			n := b.Draws * m.widths[i]
			columns[i] = col[c*n : (c+1)*n]
		}
		p.add(b.Draws, columns)
	}
}

// Limit hides post-warmup draws beyond the given number. The initial limit is Settings.Draws.
func (m *Memory) Limit(draws int) { m.limit = draws }

// Run implements Draws. The description may be changed.
func (m *Memory) Run() *store.Run { return &m.run }

// Close implements Draws.
func (m *Memory) Close() error { return nil }

func (m *Memory) lengths(phase store.Phase) (lo, hi int) {
	lo = math.MaxInt
	for i := range m.parts[phase] {
		n := m.parts[phase][i].n
		if phase == store.Sampling {
			n = min(n, m.limit)
		}
		lo, hi = min(lo, n), max(hi, n)
	}
	return lo, hi
}

// Len implements Draws.
func (m *Memory) Len(phase store.Phase) int {
	lo, _ := m.lengths(phase)
	return lo
}

// Damage implements Draws.
func (m *Memory) Damage() error { return nil }

// Notice implements Draws.
func (m *Memory) Notice(phase store.Phase) string {
	lo, hi := m.lengths(phase)
	if lo == hi {
		return ""
	}
	return fmt.Sprintf("the chains have %d to %d %s draws: what comes after draw %d of each is left out", lo, hi, phase, lo)
}

// Site implements Draws.
func (m *Memory) Site(name string, phase store.Phase) (Array, error) {
	for i := len(m.sites) - len(m.run.Schema.Sites); i < len(m.sites); i++ {
		if m.sites[i].Name == name {
			return &memoryArray{m, phase, i}, nil
		}
	}
	return nil, fmt.Errorf("the run has no site %q", name)
}

// Stat implements Draws.
func (m *Memory) Stat(name string, phase store.Phase) (Array, error) {
	for i, s := range m.sites[:len(m.sites)-len(m.run.Schema.Sites)] {
		if s.Name == name {
			return &memoryArray{m, phase, i}, nil
		}
	}
	return nil, fmt.Errorf("there is no sample statistic %q", name)
}

// Elements implements Draws.
func (m *Memory) Elements(ctx context.Context, phase store.Phase, draws int, wanted []store.Element) ([][][]float64, error) {
	out := make([][][]float64, len(wanted))
	for i, e := range wanted {
		a, err := m.Site(e.Site, phase)
		if err := errors.Join(err, ctx.Err()); err != nil {
			return nil, err
		}
		if out[i], err = a.Element(e.Index); err != nil {
			return nil, err
		}
		for c := range out[i] {
			out[i][c] = out[i][c][:draws]
		}
	}
	return out, nil
}

// memoryArray is column i of a memory.
type memoryArray struct {
	m     *Memory
	phase store.Phase
	i     int
}

func (a *memoryArray) Site() store.Site { return a.m.sites[a.i] }

func (a *memoryArray) Shape() []int {
	return slices.Concat([]int{len(a.m.parts[a.phase]), a.m.Len(a.phase)}, a.m.sites[a.i].Shape)
}

func (a *memoryArray) At(index ...int) float64 {
	shape := a.Shape()
	if len(index) != len(shape) {
		panic(fmt.Sprintf("results: At of %s with %d indices for shape %v", a.Site().Name, len(index), shape))
	}
	element := 0
	for k, i := range index {
		if i < 0 || i >= shape[k] {
			panic(fmt.Sprintf("results: At of %s: index %v is outside shape %v", a.Site().Name, index, shape))
		}
		if k >= 2 {
			element = element*shape[k] + i
		}
	}
	return a.element(index[0], index[1], element)
}

func (a *memoryArray) element(chain, draw, element int) float64 {
	p := a.m.parts[a.phase][chain].find(draw)
	return a.of(p, draw-p.first, element)
}

// of returns one element of a row of a chunk.
func (a *memoryArray) of(p *chunk, row, element int) float64 {
	t := a.m.types[a.i]
	return t.Float(p.columns[a.i][row*a.m.widths[a.i]+element*t.Size():])
}

func (a *memoryArray) Element(element int) ([][]float64, error) {
	out := make([][]float64, len(a.m.parts[a.phase]))
	n := a.m.Len(a.phase)
	for c := range out {
		out[c] = make([]float64, 0, n)
		for i := range a.m.parts[a.phase][c].chunks {
			p := &a.m.parts[a.phase][c].chunks[i]
			if t, at := a.m.types[a.i], len(out[c]); min(p.n, n-at) > 0 {
				out[c] = out[c][:min(at+p.n, n)]
				t.Floats(out[c][at:], p.columns[a.i][element*t.Size():], a.m.widths[a.i])
			}
		}
	}
	return out, nil
}

func (a *memoryArray) Draw(dst []float64, chain, draw int) error {
	p := a.m.parts[a.phase][chain].find(draw)
	for i := range dst {
		dst[i] = a.of(p, draw-p.first, i)
	}
	return nil
}
